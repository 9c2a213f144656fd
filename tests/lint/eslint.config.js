// SPDX-License-Identifier: BSD-3-Clause
//
// For scripts/lint: the script of the page in web/, and the programs that use MQTT.js. Mistakes only:
// Prettier owns the layout.
'use strict';

// prettier-ignore
const mistakes = [
    'array-callback-return', 'constructor-super', 'for-direction', 'getter-return', 'no-async-promise-executor',
    'no-class-assign', 'no-compare-neg-zero', 'no-cond-assign', 'no-const-assign', 'no-constant-binary-expression',
    'no-constant-condition', 'no-debugger', 'no-delete-var', 'no-dupe-args', 'no-dupe-class-members',
    'no-dupe-else-if', 'no-dupe-keys', 'no-duplicate-case', 'no-empty-character-class', 'no-empty-pattern',
    'no-ex-assign', 'no-fallthrough', 'no-func-assign', 'no-global-assign', 'no-implied-eval', 'no-import-assign',
    'no-invalid-regexp', 'no-irregular-whitespace', 'no-loss-of-precision', 'no-misleading-character-class',
    'no-new-native-nonconstructor', 'no-obj-calls', 'no-octal', 'no-prototype-builtins', 'no-redeclare',
    'no-self-assign', 'no-self-compare', 'no-setter-return', 'no-shadow-restricted-names', 'no-sparse-arrays',
    'no-this-before-super', 'no-undef', 'no-unexpected-multiline', 'no-unmodified-loop-condition', 'no-unreachable',
    'no-unreachable-loop', 'no-unsafe-finally', 'no-unsafe-negation', 'no-unsafe-optional-chaining',
    'no-unused-private-class-members', 'no-unused-vars', 'no-useless-backreference',
    'no-var', 'no-with', 'prefer-const', 'require-yield', 'use-isnan', 'valid-typeof',
];

// prettier-ignore
const globals = [
    'TextDecoder', 'TextEncoder', 'URL', 'URLSearchParams', 'clearInterval', 'clearTimeout', 'performance',
    'setInterval', 'setTimeout',
    // only in a browser
    'Blob', 'Node', 'WebSocket', 'document', 'fetch', 'getSelection', 'history', 'innerHeight', 'location',
    'onhashchange', 'open', 'window',
    // only in Node.js
    'module', 'process', 'require',
];

module.exports = [
    {
        ignores: ['web/vendor/'],
    },
    {
        languageOptions: {
            ecmaVersion: 2022,
            sourceType: 'script',
            globals: Object.fromEntries(globals.map((name) => [name, 'writable'])),
        },
        rules: Object.fromEntries(mistakes.map((rule) => [rule, 'error'])),
    },
    {
        files: ['examples/*/*', 'bench/lib/*'],
        languageOptions: {globals: {Buffer: 'readonly', __dirname: 'readonly', console: 'readonly'}},
    },
    {
        files: ['examples/dashboard/*'],
        languageOptions: {globals: {FormData: 'readonly'}},
    },
    {
        // These scripts use each other's names, which tsc checks.
        files: ['web/js/*'],
        rules: {'no-undef': 'off', 'no-unused-vars': 'off', 'no-unmodified-loop-condition': 'off'},
    },
];
