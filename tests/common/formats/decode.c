/* SPDX-License-Identifier: BSD-3-Clause
 *
 * For peer/compare.js: reads lines of "TOPIC HEX", and prints for each its JSON or the reason why there is none. */
#include "common/formats/formats.h"
#include "common/util/hex.h"

#include <stdio.h>
#include <stdlib.h>

int main(void) {
    struct formats formats;
    formats_init(&formats, 1 << 20, 0);
    formats.topics = &format_all_topics;
    char *line = NULL;
    for (size_t capacity = 0; getline(&line, &capacity, stdin) > 0;) {
        char *hex = line + strcspn(line, " ");
        *hex++ = '\0';
        const size_t bytes = strlen(hex) / 2;
        if (!hex_decode((struct sf_text){hex, 2 * bytes}, hex)) {
            abort();
        }
        const struct format_input input = {&formats, line, {hex, bytes}};
        const struct sf_decoded got = formats_decode_with(&input, formats_learn(&input), NULL);
        printf("%.*s%s\n", (int)got.json.bytes, got.json.data, got.reason == NULL ? "" : got.reason);
    }
    free(line);
    formats_deinit(&formats);
    return 0;
}
