/* SPDX-License-Identifier: BSD-3-Clause
 *
 * mosquitto_filter makes the filter language available on the command line, with the same engine as the broker. This
 * file reads the command line. */
#include "cli/cli.h"

#include "config/settings.h"
#include "util/hex.h"
#include "util/parse_number.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>

static const struct command {
    const char *name;
    size_t max_arguments; /* at least one is needed */
    enum cli_exit (*run)(const struct cli *cli);
} commands[] = {
    {"check", 1, command_check},        {"explain", 1, command_explain},
    {"grep", SIZE_MAX, command_grep},   {"match", SIZE_MAX, command_match},
    {"rules", SIZE_MAX, command_rules}, {"split", 1, command_split},
};

/* clang-format off */
static const char usage[] =
    "usage: mosquitto_filter check   [OPTIONS] EXPRESSION\n"
    "       mosquitto_filter explain [OPTIONS] EXPRESSION\n"
    "       mosquitto_filter match   [OPTIONS] EXPRESSION [--payload TEXT] [NAME=VALUE...]\n"
    "       mosquitto_filter match   [OPTIONS] --jsonl\n"
    "       mosquitto_filter grep    [OPTIONS] EXPRESSION [FILE...]\n"
    "       mosquitto_filter split   [OPTIONS] SUBSCRIPTION\n"
    "       mosquitto_filter rules   FILE [--topic TOPIC [--user NAME] [--client ID]\n"
    "                                [--write] [--payload TEXT] [NAME=VALUE...]]\n"
    "       mosquitto_filter rules   FILE --subscribe TOPIC [--user NAME] [--client ID]\n";

static const char help[] =
    "\n"
    "EXPRESSION is what follows the '?' of a subscription: .temperature>25 reads a JSON payload,\n"
    "location=roomA a User Property. With a prefix it is sql:.amount > 100 AND region = 'BEIJING'\n"
    "or tag:PAID||SHIPPED. Options stand before it: every:1m, changed:.state, get:.temperature.\n"
    "The manual has more: man 7 mosquitto-subscription-filter, or filters.md, options.md and rules.md\n"
    "in /usr/share/doc/mosquitto-subscription-filter/docs.\n"
    "\n"
    "  check    say whether an expression is valid, and where it is not\n"
    "  explain  show how it is read: its program, and the fields that it reads\n"
    "  match    say whether a message with this payload and these User Properties would be\n"
    "           delivered, and why\n"
    "  grep     print the lines that a subscriber would get, of JSON lines or of the output of\n"
    "           mosquitto_sub -v or mosquitto_sub -V 5 -F %j\n"
    "  split    show the parts of a whole subscription string\n"
    "  rules    check a config_file of the plugin as the broker does; with --topic say whether its\n"
    "           rules let a client read such a message, or with --write publish it, and which rule\n"
    "           decides; with --subscribe say which filter a client gets that subscribes there\n"
    "\n"
    "  --subscription            EXPRESSION is a whole subscription string: topic?expression\n"
    "  --tag-key NAME            the property that carries the tag (TAGS)\n"
    "  --strict-integers         RocketMQ's rule for integer literals\n"
    "  --dialects LIST           the dialects that may be used (kv,sql,tag)\n"
    "  --max-expression-bytes N  longer expressions are refused (4096)\n"
    "  --max-payload-bytes N     longer payloads are not read (65536)\n"
    "  --per-topic               per: never joins topics\n"
    "  --format sparkplug        grep, match: decode Sparkplug B\n"
    "  -v, --invert-match        grep: print the lines that are held back\n"
    "  -c, --count               grep: print only the number of lines\n"
    "  -H, -h                    grep: always, or never, print the names of files\n"
    "  --plain                   grep: each line is a payload, whatever it looks like\n"
    "  --payload TEXT            match, rules: the payload of the message\n"
    "  --payload-hex DIGITS      the same for a binary payload\n"
    "  --attr NAME=VALUE         match, rules: a system attribute of the message, as in --attr qos=1:\n"
    "                            topic, qos, retain, payload_bytes, content_type or response_topic\n"
    "  --jsonl                   match: read lines of JSON from standard input, each with the members\n"
    "                            expr and perhaps payload, props (a list of [name, value]) and attrs\n"
    "                            ({\"$qos\": 1}); answer each with match, nomatch or invalid\n"
    "  --help, --version         show this text, or the version, and do nothing else\n"
    "\n"
    "Exit status: 0 valid, match, allowed, or all lines answered; 1 invalid, no match, or denied;\n"
    "2 match and grep: invalid filter, rules: invalid file; 64 wrong usage; 65 a bad line of input;\n"
    "71 out of memory; 74 reading or writing failed.\n";
/* clang-format on */

/* ---- options ---- */

static bool set_dialects(struct cli *cli, const char *list) {
    if (!settings_read_dialects(list, &cli->options.dialects)) {
        complain("--dialects: '%s' is not a list of kv, sql and tag, separated by commas", list);
        return false;
    }
    return true;
}

static bool set_max_expression_bytes(struct cli *cli, const char *text) {
    uint64_t number;
    if (!parse_number(text, UINT32_MAX, &number) || number == 0) {
        complain("--max-expression-bytes: '%s' is not a number of bytes", text);
        return false;
    }
    cli->options.max_expression_bytes = (size_t)number;
    return true;
}

static bool set_max_payload_bytes(struct cli *cli, const char *text) {
    enum { MQTT_MAX_BYTES = 268435455 };
    uint64_t number;
    if (!parse_number(text, MQTT_MAX_BYTES, &number)) {
        complain("--max-payload-bytes: '%s' is not a number from 0 to %d", text, MQTT_MAX_BYTES);
        return false;
    }
    cli->max_payload_bytes = (size_t)number;
    return true;
}

static bool set_format(struct cli *cli, const char *name) {
    if (!sf_text_is_word((struct sf_text){name, strlen(name)}, FORMAT_SPARKPLUG)) {
        complain("--format: '%s' is unknown; the only one is " FORMAT_SPARKPLUG
                 ", and JSON needs none",
                 name);
        return false;
    }
    cli->format = &format_all_topics;
    return true;
}

/* Decoded in place. Spaces and line breaks, as xxd -p and od write them, are left out. */
static bool set_payload_hex(struct cli *cli, char *digits) {
    size_t n = 0;
    for (const char *at = digits; *at != '\0'; at++) {
        if (!sf_is_space(*at)) {
            digits[n++] = *at;
        }
    }
    if (!hex_decode((struct sf_text){digits, n}, digits)) {
        complain("--payload-hex: pairs of hexadecimal digits are expected, as mosquitto_sub -F %%x "
                 "prints them");
        return false;
    }
    cli->has_attributes = true;
    cli->payload = (struct sf_text){digits, n / 2};
    return true;
}

/* `name` has no $. False: there is no such attribute. */
static bool take_attribute(struct cli *cli, const char *name, size_t bytes, const char *value) {
    cli->has_attributes = true;
    if (sf_text_is_word((struct sf_text){name, bytes}, "payload")) {
        cli->payload = (struct sf_text){value, strlen(value)};
        return true;
    }
    for (size_t i = 0; i < N_ATTRIBUTES; i++) {
        const char *candidate = attributes[i].name + 1;
        if (strlen(candidate) == bytes && memcmp(candidate, name, bytes) == 0) {
            cli->attributes[i] = value;
            return true;
        }
    }
    return false;
}

/* Take NAME=VALUE. NAME can have a $, but shells like to expand it. */
static bool set_attribute(struct cli *cli, const char *text) {
    const char *name = text[0] == '$' ? text + 1 : text;
    size_t bytes = strcspn(name, "=");
    if (name[bytes] == '=' && take_attribute(cli, name, bytes, name + bytes + 1)) {
        return true;
    }
    complain("--attr: '%s' is not topic=…, qos=…, retain=…, payload_bytes=…, content_type=… or "
             "response_topic=…",
             text);
    return false;
}

/* Long options that have no letter. */
enum {
    OPTION_SUBSCRIPTION = 256,
    OPTION_TAG_KEY,
    OPTION_STRICT_INTEGERS,
    OPTION_DIALECTS,
    OPTION_MAX_EXPRESSION_BYTES,
    OPTION_MAX_PAYLOAD_BYTES,
    OPTION_PER_TOPIC,
    OPTION_FORMAT,
    OPTION_PLAIN,
    OPTION_PAYLOAD,
    OPTION_PAYLOAD_HEX,
    OPTION_ATTR,
    OPTION_JSONL,
    OPTION_TOPIC,
    OPTION_USER,
    OPTION_CLIENT,
    OPTION_WRITE,
    OPTION_SUBSCRIBE,
    OPTION_HELP,
    OPTION_VERSION,
};

static const struct option long_options[] = {
    {"subscription", no_argument, NULL, OPTION_SUBSCRIPTION},
    {"tag-key", required_argument, NULL, OPTION_TAG_KEY},
    {"strict-integers", no_argument, NULL, OPTION_STRICT_INTEGERS},
    {"dialects", required_argument, NULL, OPTION_DIALECTS},
    {"max-expression-bytes", required_argument, NULL, OPTION_MAX_EXPRESSION_BYTES},
    {"payload", required_argument, NULL, OPTION_PAYLOAD},
    {"payload-hex", required_argument, NULL, OPTION_PAYLOAD_HEX},
    {"max-payload-bytes", required_argument, NULL, OPTION_MAX_PAYLOAD_BYTES},
    {"per-topic", no_argument, NULL, OPTION_PER_TOPIC},
    {"format", required_argument, NULL, OPTION_FORMAT},
    {"plain", no_argument, NULL, OPTION_PLAIN},
    {"invert-match", no_argument, NULL, 'v'},
    {"count", no_argument, NULL, 'c'},
    {"with-filename", no_argument, NULL, 'H'},
    {"no-filename", no_argument, NULL, 'h'},
    {"attr", required_argument, NULL, OPTION_ATTR},
    {"jsonl", no_argument, NULL, OPTION_JSONL},
    {"topic", required_argument, NULL, OPTION_TOPIC},
    {"user", required_argument, NULL, OPTION_USER},
    {"client", required_argument, NULL, OPTION_CLIENT},
    {"write", no_argument, NULL, OPTION_WRITE},
    {"subscribe", required_argument, NULL, OPTION_SUBSCRIBE},
    {"help", no_argument, NULL, OPTION_HELP},
    {"version", no_argument, NULL, OPTION_VERSION},
    {NULL, 0, NULL, 0},
};

static bool set_tag_key(struct cli *cli, const char *name) {
    if (name[0] == '\0') {
        complain("--tag-key: the name is empty");
        return false;
    }
    cli->options.tag_key = name;
    return true;
}

/* Take one option. False: an error was reported. */
static bool take_option(struct cli *cli, int option, char *argument) {
    switch (option) {
    case OPTION_SUBSCRIPTION:
        cli->subscription = true;
        return true;
    case OPTION_TAG_KEY:
        return set_tag_key(cli, argument);
    case OPTION_STRICT_INTEGERS:
        cli->options.strict_integers = true;
        return true;
    case OPTION_DIALECTS:
        return set_dialects(cli, argument);
    case OPTION_MAX_EXPRESSION_BYTES:
        return set_max_expression_bytes(cli, argument);
    case OPTION_PAYLOAD:
        return take_attribute(cli, "payload", strlen("payload"), argument);
    case OPTION_PAYLOAD_HEX:
        return set_payload_hex(cli, argument);
    case OPTION_MAX_PAYLOAD_BYTES:
        return set_max_payload_bytes(cli, argument);
    case OPTION_PER_TOPIC:
        cli->per_topic = true;
        return true;
    case OPTION_FORMAT:
        return set_format(cli, argument);
    case OPTION_PLAIN:
        cli->plain = true;
        return true;
    case 'v':
        cli->invert = true;
        return true;
    case 'c':
        cli->count = true;
        return true;
    case 'H':
    case 'h':
        cli->file_names = option == 'H' ? NAMES_ALWAYS : NAMES_NEVER;
        return true;
    case OPTION_ATTR:
        return set_attribute(cli, argument);
    case OPTION_JSONL:
        cli->jsonl = true;
        return true;
    case OPTION_TOPIC:
        cli->topic = argument;
        return take_attribute(cli, "topic", strlen("topic"), argument);
    case OPTION_USER:
        cli->username = argument;
        return true;
    case OPTION_CLIENT:
        cli->clientid = argument;
        return true;
    case OPTION_WRITE:
        cli->is_write = true;
        return true;
    case OPTION_SUBSCRIBE:
        cli->subscribe = argument;
        return true;
    default:
        return false; /* getopt_long has reported the error */
    }
}

/* ---- commands ---- */

static const struct command *find_command(const char *name) {
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        if (strcmp(commands[i].name, name) == 0) {
            return &commands[i];
        }
    }
    return NULL;
}

/* Find out what is wrong with the command line. NULL: nothing. */
static const char *find_misuse(const struct cli *cli, const struct command *command) {
    bool is_match = command->run == command_match;
    if (cli->jsonl && !is_match) {
        return "--jsonl works with match only";
    }
    bool is_grep = command->run == command_grep;
    if ((cli->invert || cli->count || cli->plain || cli->file_names != NAMES_IF_SEVERAL) &&
        !is_grep) {
        return "-v, -c, -H, -h and --plain work with grep only";
    }
    if (cli->format && !is_grep && (!is_match || cli->jsonl)) {
        return "--format works with grep, and with match without --jsonl; rules reads \"formats\" "
               "in its file";
    }
    bool is_rules = command->run == command_rules;
    if (cli->has_attributes && !is_match && !is_rules) {
        return "--payload and --attr work with match and rules only";
    }
    if ((cli->topic || cli->username || cli->clientid || cli->is_write || cli->subscribe) &&
        !is_rules) {
        return "--topic, --subscribe, --user, --client and --write work with rules only";
    }
    bool has_message = cli->n_arguments > 1 || cli->has_attributes || cli->is_write;
    if (is_rules && has_message && cli->subscribe) {
        return "--subscribe takes no message: leave out --topic, --write, --payload, --attr and "
               "NAME=VALUE";
    }
    if (is_rules && has_message && !cli->topic) {
        return "--topic is missing";
    }
    if (cli->jsonl) {
        return cli->n_arguments > 0 || cli->subscription || cli->has_attributes
                   ? "--jsonl reads expression, properties and attributes from standard input"
                   : NULL;
    }
    if (cli->n_arguments == 0) {
        return is_rules ? "a file is missing" : "an expression is missing";
    }
    return cli->n_arguments > command->max_arguments
               ? "too many arguments; an expression with blanks needs quotes"
               : NULL;
}

static enum cli_exit run_command(struct cli *cli) {
    if (cli->n_arguments == 0) {
        complain("a command is missing");
        return CLI_USAGE;
    }
    const struct command *command = find_command(cli->arguments[0]);
    if (!command) {
        complain("unknown command '%s'", cli->arguments[0]);
        return CLI_USAGE;
    }
    cli->arguments++;
    cli->n_arguments--;
    const char *misuse = find_misuse(cli, command);
    if (misuse) {
        complain("%s: %s", command->name, misuse);
        return CLI_USAGE;
    }
    return command->run(cli);
}

/* Parse the options, which can be anywhere, and run the command. */
static enum cli_exit run(int argc, char **argv) {
    struct cli cli = {.options = SF_OPTIONS_INIT, .max_payload_bytes = SF_MAX_PAYLOAD_BYTES};
    for (int option; (option = getopt_long(argc, argv, "vcHh", long_options, NULL)) != -1;) {
        if (option == OPTION_HELP) {
            printf("%s%s", usage, help);
            return CLI_OK;
        }
        if (option == OPTION_VERSION) {
            printf("mosquitto_filter %s\n", sf_version());
            return CLI_OK;
        }
        if (!take_option(&cli, option, optarg)) {
            return CLI_USAGE;
        }
    }
    cli.arguments = argv + optind;
    cli.n_arguments = (size_t)(argc - optind);
    return run_command(&cli);
}

int main(int argc, char **argv) {
    text_init();
    /* write each line at once, also into a pipe */
    setvbuf(stdout, NULL, _IOLBF, BUFSIZ);
    enum cli_exit result = run(argc, argv);
    if (result == CLI_USAGE) {
        fprintf(stderr, "%sTry mosquitto_filter --help for more.\n", usage);
    }
    /* An answer that was not written is an error. */
    if (fflush(stdout) != 0 || ferror(stdout)) {
        perror("mosquitto_filter: standard output");
        return CLI_IO;
    }
    return (int)result;
}
