/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Prints the lines of its input that satisfy a filter, without a broker. If subfilter is installed, leave out the first two
 * lines.
 *
 *     export PKG_CONFIG_PATH=build/meson-uninstalled
 *     export LD_LIBRARY_PATH=build/filter
 *     pkg-config --cflags --libs subfilter | xargs cc examples/lines.c -o lines
 *     printf '{"temp":21}\n{"temp":26.5}\n' | ./lines '.temp>25'
 */
#include <stdio.h>
#include <string.h>
#include <subfilter.h>

int main(int argc, char **argv) {
    const char *expression = argc == 2 ? argv[1] : "";
    struct sf_schema *schema = sf_schema_new();
    struct sf_message *message = schema == NULL ? NULL : sf_message_new(schema);
    struct sf_filter *filter = NULL;
    struct sf_error error;
    if (message == NULL) {
        return 1;
    }
    if (sf_compile(schema, NULL, expression, strlen(expression), &filter, &error) != SF_OK) {
        fprintf(stderr, "lines: %s\n", error.text);
        return 1;
    }
    for (char line[65536]; fgets(line, sizeof line, stdin) != NULL;) {
        if (sf_eval_payload(filter, message, line, strlen(line)) == SF_TRUE) {
            fputs(line, stdout);
        }
    }
    sf_filter_unref(filter);
    sf_message_free(message);
    sf_schema_free(schema);
    return 0;
}
