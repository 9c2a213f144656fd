/* SPDX-License-Identifier: BSD-3-Clause */
#include "cli/log/table/log_cells.h"

#include "filter/base/like.h"
#include "filter/base/number.h"

static void skip(struct sf_text *text, size_t bytes) {
    text->data += bytes;
    text->bytes -= bytes;
}

static void skip_spaces(struct sf_text *text) {
    while (sf_text_starts_with(*text, " ")) {
        skip(text, 1);
    }
}

/* Remove the separator that ends a cell. */
static enum cell_end take_end(struct cells *cells) {
    skip_spaces(&cells->rest);
    if (cells->rest.bytes == 0) {
        return AT_ROW_END;
    }
    if (cells->rest.data[0] != cells->syntax->separator) {
        return STRAY_TEXT;
    }
    skip(&cells->rest, 1);
    return AT_SEPARATOR;
}

/* Remove the inside of a quoted cell and its closing quote. False: it has none, and nothing is left. */
static bool take_inside(struct sf_text *rest) {
    for (const char *quote; (quote = memchr(rest->data, '"', rest->bytes));) {
        skip(rest, (size_t)(quote - rest->data) + 1);
        if (!sf_text_starts_with(*rest, "\"")) {
            return true;
        }
        skip(rest, 1);
    }
    skip(rest, rest->bytes);
    return false;
}

/* Whether a text in quotes has doubled quotes, or is JSON that goes on in the next line. Then a CSV writer made it. */
static bool is_escaped(struct sf_text text) {
    const struct sf_text inside = {text.data + 1, text.bytes > 1 ? text.bytes - 2 : 0};
    const bool is_open_json = text.bytes > 1 && (text.data[1] == '{' || text.data[1] == '[') &&
                              (text.bytes == 2 || sf_text_has(text, '\n'));
    return is_open_json || sf_has(inside, "\"\"");
}

/* Whether the quote at the start of the rest of a row is only text. */
static bool is_text(struct cells cells) {
    const struct sf_text text = cells.rest;
    if (cells.syntax->quoting != QUOTES_LENIENT) {
        return cells.syntax->quoting == QUOTES_KEPT && !is_escaped(text);
    }
    skip(&cells.rest, 1);
    if (!take_inside(&cells.rest)) {
        return !sf_text_has(text, '\n') && !sf_text_has(text, '{') && !is_escaped(text);
    }
    /* "{"t":1}" was meant as a quoted cell. */
    return take_end(&cells) == STRAY_TEXT && text.data[text.bytes - 1] != '"' &&
           !sf_text_has(text, '\n');
}

struct cells cells_of(const struct cell_syntax *syntax, struct sf_text row) {
    while (row.bytes > 0 && row.data[row.bytes - 1] == '\r') { /* as in CR CR LF */
        row.bytes--;
    }
    return (struct cells){syntax, row, 0, AT_SEPARATOR};
}

static void take_quoted(struct cells *cells, struct cell *cell) {
    const char *start = cells->rest.data;
    skip(&cells->rest, 1);
    cell->is_quoted = true;
    if (!take_inside(&cells->rest)) {
        cell->raw = cell->inner = (struct sf_text){start, 0};
        cells->end = IN_QUOTES;
        return;
    }
    cell->raw = (struct sf_text){start, (size_t)(cells->rest.data - start)};
    cell->inner = (struct sf_text){start + 1, cell->raw.bytes - 2};
    cells->end = take_end(cells);
}

bool cells_next(struct cells *cells, struct cell *cell_out) {
    if (cells->end != AT_SEPARATOR) {
        return false;
    }
    const struct cell_syntax *syntax = cells->syntax;
    const struct sf_text with_spaces = cells->rest;
    const bool takes_rest = cells->n_taken == syntax->rest_column;
    *cell_out = (struct cell){.column = cells->n_taken++};
    skip_spaces(&cells->rest);
    if (sf_text_starts_with(cells->rest, "\"") && !(takes_rest && is_text(*cells))) {
        take_quoted(cells, cell_out);
        return true;
    }
    struct sf_text text = syntax->is_padded ? cells->rest : with_spaces;
    cells->rest = text;
    text = takes_rest ? text : sf_text_before(text, syntax->separator);
    cell_out->raw = cell_out->inner = text;
    skip(&cells->rest, text.bytes);
    cells->end = take_end(cells);
    return true;
}

struct sf_text cells_at(const struct cell_syntax *syntax, struct sf_text row, size_t column) {
    struct cells cells = cells_of(syntax, row);
    for (struct cell cell; cells_next(&cells, &cell);) {
        if (cell.column == column) {
            return sf_text_trim(cell.inner);
        }
    }
    return (struct sf_text){"", 0};
}

size_t cells_find_open(const struct cell_syntax *syntax, struct sf_text line, size_t open_column) {
    if (!sf_text_has(line, '"')) {
        return open_column;
    }
    struct cell_syntax strict = *syntax; /* only the next line shows that a quote is text */
    strict.quoting = syntax->quoting == QUOTES_LENIENT ? QUOTES_STRICT : syntax->quoting;
    struct cells cells = cells_of(&strict, line);
    if (open_column != NO_COLUMN) {
        cells.n_taken = open_column + 1;
        cells.end = take_inside(&cells.rest) ? take_end(&cells) : IN_QUOTES;
    }
    for (struct cell cell; cells_next(&cells, &cell);) {
    }
    return cells.end == IN_QUOTES ? cells.n_taken - 1 : NO_COLUMN;
}

bool cells_are_empty(const struct cell_syntax *syntax, struct sf_text row) {
    while (row.bytes > 0 && row.data[0] != '\n' &&
           (row.data[0] == syntax->separator || sf_is_space(row.data[0]) || row.data[0] == '"')) {
        skip(&row, 1);
    }
    return row.bytes == 0;
}

void cell_decode(const struct cell *cell, struct sf_buffer *out) {
    struct sf_text rest = cell->inner;
    for (const char *quote; cell->is_quoted && (quote = memchr(rest.data, '"', rest.bytes));) {
        sf_buffer_add(out, rest.data, (size_t)(quote - rest.data) + 1);
        skip(&rest, (size_t)(quote - rest.data) + 2);
    }
    sf_buffer_add(out, rest.data, rest.bytes);
}

size_t cell_end_of_groups(struct sf_text text, char mark) {
    const size_t sign = sf_text_starts_with(text, "-"), n = sf_count_digits(text, sign);
    size_t at = sign + n;
    while (at < text.bytes && text.data[at] == mark && sf_count_digits(text, at + 1) == 3) {
        at += strlen(".000");
    }
    return n >= 1 && n <= 3 && text.data[sign] != '0' && at > sign + n ? at : 0;
}

bool cell_has_both_marks(struct sf_text text, char decimal) {
    const size_t end = cell_end_of_groups(text, decimal == ',' ? '.' : ',');
    return end > 0 && end + 1 < text.bytes && text.data[end] == decimal &&
           end + 1 + sf_count_digits(text, end + 1) == text.bytes;
}
