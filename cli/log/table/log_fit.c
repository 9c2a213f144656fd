/* SPDX-License-Identifier: BSD-3-Clause */
#include "cli/log/table/log_fit.h"

#include "cli/log/base/log_prefix.h"
#include "filter/base/like.h"
#include "filter/base/number.h"

/* ---- texts ---- */

/* The text before the first space or separator. */
static struct sf_text first_word(struct sf_text text) {
    size_t n = 0;
    while (n < text.bytes && !strchr(" " TABLE_SEPARATORS, text.data[n])) {
        n++;
    }
    return (struct sf_text){text.data, n};
}

/* Whether a text begins with a topic of several levels. 1/2/26 is a date. */
static bool begins_with_levels(struct sf_text text) {
    return sf_text_has(first_word(text), '/') && !sf_is_digit(text.data[0]);
}

/* Whether a separator has cut JSON apart, as in {"t":1 */
static bool has_open_bracket(struct sf_text text) {
    ptrdiff_t depth = 0;
    for (size_t i = 0; i < text.bytes; i++) {
        depth += text.data[i] == '{' || text.data[i] == '[';
        depth -= text.data[i] == '}' || text.data[i] == ']';
    }
    return depth > 0;
}

/* Whether words are one name, as in Received At or Central European Time, and not a topic and a payload. */
static bool is_a_name(struct sf_text words) {
    const size_t second = first_word(words).bytes + 1;
    return second < words.bytes && sf_is_capital(words.data[0]) &&
           sf_is_capital(words.data[second]) && !begins_with_levels(words);
}

static bool has_given_separator(struct sf_text text, const struct log_options *options) {
    return options->separator && sf_has(text, options->separator);
}

/* Whether --separator has a space that follows only the first cell: lamp, id,time,payload */
static bool is_padded_once(const struct log_header *header, const struct log_options *options) {
    struct cells cells = cells_of(&header->syntax, header->line);
    struct cell cell;
    return header->syntax.is_padded && has_given_separator(header->line, options) &&
           strchr(options->separator, ' ') && cells_next(&cells, &cell) &&
           cells_next(&cells, &cell) && cells.end == AT_SEPARATOR &&
           !sf_text_starts_with(cells.rest, " ");
}

bool log_fit_is_surely_a_message(struct sf_text line) {
    const char *end = line.data + line.bytes;
    if (line.bytes > 2 && end[-1] == end[-2] && strchr(TABLE_SEPARATORS, end[-1])) {
        return false; /* a spreadsheet has filled the row of a caption */
    }
    return log_prefix_read(line).bytes > 0 || sf_text_has(first_word(line), '/') ||
           sf_text_has(line, '{') || sf_text_starts_with(line, "[") || sf_text_is_number(line);
}

/* Whether a first cell with a space is a title all the same: Received At, created at, or time (s). */
static bool is_long_title(const struct log_header *header, struct sf_text first) {
    return header->rank >= HEADER_LIKELY && log_header_has(header, ROLE_TOPIC) &&
           (is_a_name(first) || sf_ends_with(first, sf_text_of(" at")) ||
            log_header_names_a_time(first_word(first)));
}

bool log_fit_is_like_a_comma_topic(const struct log_header *header) {
    const struct log_header titled = log_header_read(header->line); /* without guessed roles */
    return titled.rank == HEADER_KNOWN && titled.column_of[ROLE_PAYLOAD] == 0 &&
           titled.syntax.separator == ',' && !titled.syntax.is_padded &&
           !log_header_has_time(header) && !sf_text_has(titled.line, '"') &&
           sf_text_has(cells_at(&titled.syntax, titled.line, 1), ' ');
}

bool log_fit_is_like_a_message(const struct log_header *header, const struct log_options *options) {
    if (sf_text_starts_with(header->line, "#") || sf_text_starts_with(header->line, "\"")) {
        return false;
    }
    const struct sf_text first = cells_at(&header->syntax, header->line, 0);
    if (!options->separator) {
        return sf_text_has(first, ' ') ? !is_long_title(header, first)
                                       : log_fit_is_like_a_comma_topic(header);
    }
    /* time;data and topic;value can be messages. With three titles, as in time;topic;value, assume a header. */
    const bool names_columns = header->rank >= HEADER_LIKELY &&
                               (header->n_titles > 2 || !header->is_guessed[ROLE_PAYLOAD]);
    return has_given_separator(names_columns ? first : header->line, options) ||
           is_padded_once(header, options);
}

/* ---- the first cell, where other forms have their time and topic ---- */

static struct sf_text time_cell(const struct log_header *header, struct sf_text row) {
    const enum column_role role = log_header_has(header, ROLE_TIME) ? ROLE_TIME : ROLE_DATE;
    return cells_at(&header->syntax, row, header->column_of[role]);
}

static bool has_stamp(const struct log_header *header, struct sf_text row) {
    const struct sf_text cell = time_cell(header, row);
    struct log_time time;
    return log_time_read_prefix(cell, &time) > 0 || sf_text_has(cell, ':');
}

/* The time at the start of the row has the separator in it: 08:00:00,123 a/b 5, or Jan 5, 2026 08:00:00,a/b,5. */
static enum log_fit fit_divided_time(const struct log_header *header, struct sf_text row,
                                     const struct log_prefix *prefix) {
    const enum column_role first_role = log_header_role_of(header, 0);
    if (header->column_of[ROLE_TIME] == 1 && first_role != ROLE_TOPIC &&
        first_role != ROLE_PAYLOAD) {
        return FIT_ROW; /* 2026-01-05,08:00:00 */
    }
    /* In 08:00:00,230 V the second cell only looks like milliseconds. */
    const struct sf_text rest = sf_text_from(row, prefix->bytes), word = first_word(rest);
    const bool is_unit = log_time_is_stamp(cells_at(&header->syntax, row, 0)) &&
                         sf_text_equal(prefix->separator, sf_text_of(" ")) &&
                         !strchr("0123456789+-{[\"", rest.data[0]) &&
                         !sf_text_starts_with(sf_text_from(rest, word.bytes), " ");
    if (!is_unit) {
        return FIT_FOREIGN;
    }
    return header->rank == HEADER_CERTAIN ? FIT_ROW : FIT_UNCLEAR;
}

/* Whether the text after a time is a topic and a payload. A cell can have "p. m." or a zone there. */
static bool is_topic_and_payload(struct sf_text text) {
    const struct sf_text word = first_word(text);
    const bool is_half_of_day = sf_text_is_word(word, "am") || sf_text_is_word(word, "a.") ||
                                sf_text_is_word(word, "pm") || sf_text_is_word(word, "p.");
    const bool is_zone =
        text.data[0] == '(' || is_a_name(text) ||
        (word.bytes > 1 && sf_is_capital(text.data[0]) && sf_is_capital(text.data[1]));
    return word.bytes < text.bytes && (begins_with_levels(text) || (!is_half_of_day && !is_zone));
}

static enum log_fit fit_time(const struct log_header *header, struct sf_text row,
                             struct sf_text first) {
    const struct log_prefix prefix = log_prefix_read(first);
    if (prefix.bytes > 0) { /* something follows the time in its cell */
        const struct sf_text rest = sf_text_from(first, prefix.bytes);
        const bool is_fraction = sf_text_equal(prefix.separator, sf_text_of(",")) &&
                                 sf_number_parse(rest).kind == SF_NUMBER_INTEGER;
        const bool has_separator =
            sf_text_trim(prefix.separator).bytes > 0 || sf_text_has(prefix.separator, '\t');
        if ((has_separator && !is_fraction) || is_topic_and_payload(rest) ||
            log_begins_json(rest)) {
            return FIT_FOREIGN;
        }
    }
    const bool is_clock = sf_text_has(first, ':'); /* a count may be a serial number */
    if (header->column_of[ROLE_TOPIC] == 0 && is_clock) {
        return FIT_FOREIGN;
    }
    const struct sf_text named = time_cell(header, row);
    const bool has_named_time =
        is_clock ? has_stamp(header, row) : log_has_digit(named) && !begins_with_levels(named);
    return log_header_has_time(header) && !has_named_time ? FIT_UNCLEAR : FIT_ROW;
}

static enum log_fit fit_no_time(const struct log_header *header, struct sf_text row,
                                struct sf_text first, const struct log_options *options) {
    const bool has_space = sf_text_has(first, ' ');
    const bool has_comma_topic = log_fit_is_like_a_comma_topic(header);
    if (has_comma_topic && sf_text_equal(first, first_word(header->line))) {
        return FIT_FOREIGN;
    }
    if (has_space && !has_comma_topic && log_fit_is_like_a_message(header, options)) {
        /* Both lines read as messages: fields id,time,payload above lamp 1,2,3. */
        const bool names_topic =
            log_header_has(header, ROLE_TOPIC) && header->rank >= HEADER_LIKELY;
        const bool has_time_in_payload =
            log_prefix_read(sf_text_from(row, first_word(row).bytes + 1)).bytes > 0;
        if (begins_with_levels(header->line) || has_time_in_payload ||
            (!names_topic && !has_stamp(header, row))) {
            return FIT_UNCLEAR;
        }
    }
    if (has_space && begins_with_levels(first) && header->rank < HEADER_LIKELY &&
        !log_header_has_time(header)) {
        return FIT_UNCLEAR; /* a/b on,off */
    }
    if (has_given_separator(first, options) && !log_time_is_stamp(first)) {
        return FIT_UNCLEAR;
    }
    if (log_header_role_of(header, 0) > ROLE_TIME || first.bytes == 0 ||
        sf_is_digit(first.data[0]) || has_stamp(header, row)) {
        return FIT_ROW;
    }
    if (begins_with_levels(first)) {
        return FIT_FOREIGN;
    }
    return has_given_separator(row, options) ? FIT_UNCLEAR : FIT_DAMAGED;
}

static enum log_fit fit_start(const struct log_header *header, struct sf_text row,
                              const struct log_options *options) {
    struct cells cells = cells_of(&header->syntax, row);
    struct cell first;
    if (!cells_next(&cells, &first) || first.is_quoted) {
        return FIT_ROW;
    }
    if (cells.end == AT_ROW_END) {
        return log_fit_is_surely_a_message(row) ? FIT_FOREIGN : FIT_UNCLEAR;
    }
    const struct log_prefix prefix = log_prefix_read(row);
    if (prefix.bytes == 0) {
        return fit_no_time(header, row, sf_text_trim(first.raw), options);
    }
    if (prefix.bytes - prefix.separator.bytes > first.raw.bytes) {
        return fit_divided_time(header, row, &prefix);
    }
    return fit_time(header, row, sf_text_trim(first.raw));
}

/* ---- the other cells ---- */

/* The payload follows a time, but may begin with a topic that the header lacks: 08:00:00,a/b,5. */
static enum log_fit fit_only_payload(const struct log_header *header, struct sf_text payload) {
    const bool has_more = first_word(payload).bytes < payload.bytes;
    if (!has_more || log_begins_json(payload)) {
        return FIT_ROW;
    }
    if (header->rank == HEADER_CERTAIN) {
        return begins_with_levels(payload) ? FIT_UNCLEAR : FIT_ROW;
    }
    if (sf_text_has(payload, header->syntax.separator) || begins_with_levels(payload)) {
        return FIT_FOREIGN;
    }
    return sf_is_letter(payload.data[0]) ? FIT_UNCLEAR : FIT_ROW; /* lamp ON, or 21.5 °C */
}

/* A cell without quotes. */
static enum log_fit fit_cell(const struct log_header *header, const struct cell *cell,
                             struct sf_text row) {
    const struct sf_text text = sf_text_trim(cell->raw);
    const enum column_role role = log_header_role_of(header, cell->column);
    if (cell->column == header->syntax.rest_column) {
        const bool follows_time = log_header_has(header, ROLE_TOPIC)
                                      ? cell->column == 1 && log_prefix_read(row).bytes > 0
                                      : log_header_role_of(header, cell->column - 1) <= ROLE_TIME;
        return follows_time ? fit_only_payload(header, text) : FIT_ROW;
    }
    if (has_open_bracket(text)) {
        const char last = sf_text_trim(row).data[sf_text_trim(row).bytes - 1];
        return role == ROLE_PAYLOAD && last != '}' && last != ']' ? FIT_DAMAGED : FIT_FOREIGN;
    }
    if (role == ROLE_TOPIC && sf_has(text, "{\"")) {
        return FIT_FOREIGN;
    }
    if (cell->column >= header->n_columns && text.bytes > 0) {
        return header->rank == HEADER_CERTAIN ? FIT_DAMAGED : FIT_UNCLEAR;
    }
    return FIT_ROW;
}

static enum log_fit fit_cells(const struct log_header *header, const struct line *line) {
    const struct sf_text row = line_content(line);
    struct cells cells = cells_of(&header->syntax, row);
    bool has_quotes = false;
    for (struct cell cell; cells_next(&cells, &cell);) {
        const enum log_fit fit = cell.is_quoted ? FIT_ROW : fit_cell(header, &cell, row);
        if (fit != FIT_ROW) {
            return fit;
        }
        has_quotes |= cell.is_quoted;
    }
    if (cells.end != AT_ROW_END) {
        return FIT_DAMAGED;
    }
    if (cells.n_taken >= log_header_n_needed(header, true)) {
        return FIT_ROW;
    }
    const bool is_cut_off = line->text[line->bytes - 1] != '\n';
    return has_quotes || is_cut_off ? FIT_DAMAGED : FIT_UNCLEAR;
}

enum log_fit log_fit_row(const struct log_header *header, const struct line *line,
                         const struct log_options *options) {
    const struct sf_text row = line_content(line);
    if (cells_are_empty(&header->syntax, row)) {
        return FIT_EMPTY;
    }
    const enum log_fit start = fit_start(header, row, options), rest = fit_cells(header, line);
    return rest > start ? rest : start;
}
