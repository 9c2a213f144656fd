/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/formats/sparkplug_value.h"

enum { MAX_COLUMNS = 256 };

static const struct {
    enum sparkplug_value_field field;
    uint8_t bytes; /* of a number */
    bool is_signed;
} types[TYPE_OTHER + 1] = {
    [TYPE_INT8] = {VALUE_INT, 1, true},   [TYPE_INT16] = {VALUE_INT, 2, true}, [TYPE_INT32] = {VALUE_INT, 4, true},
    [TYPE_INT64] = {VALUE_LONG, 8, true}, [TYPE_UINT8] = {VALUE_INT, 1},       [TYPE_UINT16] = {VALUE_INT, 2},
    [TYPE_UINT32] = {VALUE_INT, 4}, /* many encoders use VALUE_LONG */
    [TYPE_UINT64] = {VALUE_LONG, 8},      [TYPE_FLOAT] = {VALUE_FLOAT, 4},     [TYPE_DOUBLE] = {VALUE_DOUBLE, 8},
    [TYPE_BOOLEAN] = {VALUE_BOOLEAN},     [TYPE_STRING] = {VALUE_STRING},      [TYPE_DATETIME] = {VALUE_LONG, 8},
    [TYPE_TEXT] = {VALUE_STRING},         [TYPE_UUID] = {VALUE_STRING},        [TYPE_DATASET] = {VALUE_DATASET},
    [TYPE_BYTES] = {VALUE_BYTES},         [TYPE_FILE] = {VALUE_BYTES},
};

static bool is_integer(enum sparkplug_type type) {
    return types[type].field == VALUE_INT || types[type].field == VALUE_LONG;
}

static bool is_array(enum sparkplug_type type) {
    return type >= TYPE_FIRST_ARRAY && type <= TYPE_LAST_ARRAY;
}

static void refuse_type(struct json_writer *out, enum sparkplug_type type) {
    fault_set(&out->fault, "%s",
              type == TYPE_UNKNOWN ? "the type of a metric is not known; ask the node for a rebirth"
                                   : "the value of a metric does not fit its type");
}

/* ---- numbers ---- */

/* Extend the sign of a number that is `bytes` wide. A number that does not fit stays as it is: cut to 16 bits, 65546
 * would pass a rule as 10. */
static uint64_t extend_sign(uint64_t bits, unsigned bytes) {
    const unsigned sign = 8 * bytes - 1;
    return bits >> sign == 1 ? bits | UINT64_MAX << sign : bits;
}

/* A signed value as 64 bits. An Int8 of -23 comes as 233 or as 4294967273, depending on the encoder. */
static uint64_t signed_bits(const struct pb_field *value, enum sparkplug_type type) {
    const uint64_t bits = extend_sign(value->bits, types[type].bytes);
    return value->number == VALUE_INT ? extend_sign(bits, 4) : bits;
}

static bool is_in_range(const struct pb_field *value, enum sparkplug_type type) {
    const uint64_t half = UINT64_C(1) << (8 * types[type].bytes - 1);
    const uint64_t above_least = types[type].is_signed ? signed_bits(value, type) + half : value->bits;
    return above_least / 2 < half;
}

static void write_integer(struct json_writer *out, const struct pb_field *value, enum sparkplug_type type) {
    if (!is_integer(type)) {
        refuse_type(out, type);
    } else if (types[type].is_signed) {
        writer_add_signed(out, (int64_t)signed_bits(value, type));
    } else {
        writer_add_unsigned(out, value->bits);
    }
}

/* ---- arrays ---- */

/* A count of four bytes, then the bits, highest first. */
static void write_booleans(struct json_writer *out, struct sf_text rest) {
    const char *start = rest.data;
    const uint64_t n = rest.bytes < 4 ? UINT32_MAX : pb_little_endian(pb_take(&rest, 4));
    if ((n + 7) / 8 > rest.bytes) {
        fault_set_damaged(&out->fault, start);
    }
    for (size_t i = 0; i < n && !out->fault.is_set; i++) {
        writer_next(out, ((uint8_t)rest.data[i / 8] & 0x80 >> i % 8) != 0 ? "true" : "false");
    }
}

/* Numbers are little-endian, and strings end with a NUL. */
static void write_elements(struct json_writer *out, struct sf_text rest, enum sparkplug_type type) {
    while (rest.bytes > 0 && !out->fault.is_set) {
        const size_t bytes = type == TYPE_STRING ? strnlen(rest.data, rest.bytes) + 1 : types[type].bytes;
        if (bytes > rest.bytes) {
            fault_set_damaged(&out->fault, rest.data);
            return;
        }
        struct pb_field element = {.number = types[type].field, .content = pb_take(&rest, bytes)};
        if (type == TYPE_STRING) {
            element.content.bytes--;
        } else {
            element.bits = pb_little_endian(element.content);
        }
        writer_next(out, "");
        sparkplug_write_value(out, &element, type, false);
    }
}

static void write_array(struct json_writer *out, struct sf_text content, enum sparkplug_type element) {
    writer_add(out, "[");
    if (element == TYPE_BOOLEAN) {
        write_booleans(out, content);
    } else {
        write_elements(out, content, element);
    }
    writer_add(out, "]");
}

static void write_bytes(struct json_writer *out, struct sf_text content, enum sparkplug_type type) {
    if (is_array(type)) {
        write_array(out, content, type - TYPE_FIRST_ARRAY + TYPE_INT8);
    } else if (types[type].field == VALUE_BYTES) {
        writer_add_base64(out, content);
    } else {
        refuse_type(out, type);
    }
}

/* ---- datasets ---- */

enum { DATASET_COLUMNS = 2, DATASET_TYPES = 3, DATASET_ROWS = 4, ROW_CELLS = 1, CELL_INT = 1 };

struct columns {
    size_t n_names;
    size_t n_types;
    struct sf_text names[MAX_COLUMNS];
    enum sparkplug_type types[MAX_COLUMNS];
};

static bool has_room(size_t n_columns, struct fault *fault) {
    if (n_columns == MAX_COLUMNS) {
        fault_set(fault, "a dataset has more than %d columns", MAX_COLUMNS);
    }
    return !fault->is_set;
}

/* Append the column types in one field of a dataset: a single varint, or several that are packed. */
static void read_types(struct sf_text rest, struct columns *columns, struct fault *fault) {
    while (rest.bytes > 0 && has_room(columns->n_types, fault)) {
        uint64_t number;
        if (!pb_take_varint(&rest, &number)) {
            fault_set_damaged(fault, rest.data);
        }
        columns->types[columns->n_types++] = sparkplug_type_of(number);
    }
}

static void read_columns(struct sf_text dataset, struct columns *columns, struct fault *fault) {
    static const struct pb_schema schema = {{[DATASET_COLUMNS] = PB_BYTES, [DATASET_TYPES] = PB_VARINT | PB_BYTES}};
    columns->n_names = 0;
    columns->n_types = 0;
    for (struct pb_field field; pb_next(&dataset, &schema, &field, fault);) {
        if (field.number == DATASET_TYPES) {
            read_types(field.content, columns, fault);
        } else if (has_room(columns->n_names, fault)) {
            columns->names[columns->n_names++] = field.content;
        }
    }
}

/* A cell has the scalar fields of a metric, in the same order but under other numbers. */
static struct pb_field read_cell(struct sf_text cell, struct fault *fault) {
    static const struct pb_schema schema = {
        {[CELL_INT] = PB_VARINT, PB_VARINT, PB_FIXED32, PB_FIXED64, PB_VARINT, PB_BYTES}};
    struct pb_field value, second;
    if (!pb_next(&cell, &schema, &value, fault)) {
        return (struct pb_field){.number = VALUE_NONE};
    }
    if (pb_next(&cell, &schema, &second, fault)) {
        fault_set(fault, "a cell of a dataset has two values");
    }
    value.number += VALUE_INT - CELL_INT;
    return value;
}

static void write_row(struct json_writer *out, struct sf_text row, const struct columns *columns, bool is_command) {
    static const struct pb_schema schema = {{[ROW_CELLS] = PB_BYTES}};
    size_t n = 0;
    writer_next(out, "{");
    for (struct pb_field cell; pb_next(&row, &schema, &cell, &out->fault); n++) {
        if (n < columns->n_names && n < columns->n_types) {
            const struct pb_field value = read_cell(cell.content, &out->fault);
            writer_add_key(out, columns->names[n]);
            sparkplug_write_value(out, &value, columns->types[n], is_command);
        }
    }
    if (n != columns->n_names || n != columns->n_types) {
        fault_set(&out->fault, "a row of a dataset does not fit its columns");
    }
    writer_add(out, "}");
}

/* Not inline: `columns` would enlarge the stack frame for every other value. */
__attribute__((noinline)) static void write_dataset(struct json_writer *out, struct sf_text dataset, bool is_command) {
    static const struct pb_schema schema = {{[DATASET_ROWS] = PB_BYTES}};
    struct columns columns;
    read_columns(dataset, &columns, &out->fault);
    writer_add(out, "[");
    for (struct pb_field row; pb_next(&dataset, &schema, &row, &out->fault);) {
        write_row(out, row.content, &columns, is_command);
    }
    writer_add(out, "]");
}

/* ---- any value ---- */

static bool fits_type(const struct pb_field *value, enum sparkplug_type type) {
    if (value->number == VALUE_NONE || value->number == VALUE_EXTENSION ||
        (value->number == VALUE_BOOLEAN && value->bits > 1)) {
        return false;
    }
    const bool is_in_its_field = type == TYPE_UNKNOWN || value->number == types[type].field ||
                                 (value->number == VALUE_LONG && type == TYPE_UINT32) ||
                                 (value->number == VALUE_BYTES && is_array(type));
    return is_in_its_field && (!is_integer(type) || is_in_range(value, type));
}

void sparkplug_write_value(struct json_writer *out, const struct pb_field *value, enum sparkplug_type type,
                           bool is_command) {
    if (is_command && !fits_type(value, type)) {
        refuse_type(out, TYPE_OTHER);
    }
    switch (value->number) {
    case VALUE_INT:
    case VALUE_LONG:
        write_integer(out, value, type);
        break;
    case VALUE_FLOAT:
        writer_add_real(out, pb_as_float((uint32_t)value->bits), true);
        break;
    case VALUE_DOUBLE:
        writer_add_real(out, pb_as_double(value->bits), false);
        break;
    case VALUE_BOOLEAN:
        writer_add(out, value->bits != 0 ? "true" : "false");
        break;
    case VALUE_STRING:
        writer_add_string(out, value->content);
        break;
    case VALUE_BYTES:
        write_bytes(out, value->content, type);
        break;
    case VALUE_DATASET:
        write_dataset(out, value->content, is_command);
        break;
    default:
        writer_add(out, "null");
    }
}

/* ---- values that no filter reads ---- */

uint64_t sparkplug_most_value_bytes(const struct pb_field *value, enum sparkplug_type type) {
    uint64_t n_elements = 0;
    switch (value->number) {
    case VALUE_STRING:
        return writer_most_string_bytes(value->content);
    case VALUE_FLOAT:
    case VALUE_DOUBLE:
    case VALUE_BOOLEAN:
        break;
    case VALUE_INT:
    case VALUE_LONG:
        if (!is_integer(type)) {
            return 0;
        }
        break;
    case VALUE_BYTES:
        if (types[type].field != VALUE_BYTES) {
            const size_t width = is_array(type) ? types[type - TYPE_FIRST_ARRAY + TYPE_INT8].bytes : 0;
            if (width == 0 || value->content.bytes % width != 0) {
                return 0;
            }
            n_elements = value->content.bytes / width;
        }
        break;
    default:
        return 0;
    }
    return 2 * (uint64_t)value->content.bytes + (1 + n_elements) * REAL_EXTRA_BYTES;
}
