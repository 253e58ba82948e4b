#include "transfer/rows.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/name_text.h"
#include "core/item/item_fits.h"
#include "core/key/key.h"
#include "transfer/format/ion_source.h"
#include "transfer/format/json_row.h"
#include "transfer/format/objects.h"
#include "transfer/ion/ion.h"

#include <ctype.h>
#include <stdio.h>

#define INVALID "One or more parameter values were invalid: "

struct transfer_rows {
    struct transfer_rows_config config;
    struct transfer_source *unpacked;
    struct transfer_sniffed bytes;
    struct transfer_text text;
    /* Reads a row in the file's format. NULL until that format is known. */
    tc_err (*next)(struct transfer_rows *r, struct transfer_row *ret);
    struct transfer_csv *csv;
    struct transfer_objects *objects;
    struct transfer_json_row json;
    struct tc_buf hive_object;
    struct transfer_decoded ion_text;
    struct transfer_ion *ion;
    bool has_json_below; /* the file is read as CSV, but a later line looks like JSON or Ion */
    bool has_rows;
    tc_err ended;
    const char *why;
    char own_why[TRANSFER_WHY_BYTES];
};

struct transfer_rows *transfer_rows_new(struct transfer_source *from,
                                        const struct transfer_rows_config *config) {
    struct transfer_rows *r = tc_calloc(1, sizeof *r);
    r->config = *config;
    r->unpacked = transfer_unpack_new(from, config->codec);
    r->why = "";
    transfer_text_init(&r->text, &r->bytes.source, 0);
    transfer_text_set_encoding(&r->text, config->encoding, config->csv.note, config->csv.user);
    r->json.dialect = config->format == TRANSFER_FORMAT_ANY ? TRANSFER_DIALECT_ANY
                      : config->plain_json                  ? TRANSFER_DIALECT_PLAIN
                                                            : TRANSFER_DIALECT_TYPED;
    r->json.attributes = config->csv.attributes;
    r->json.attribute_count = config->csv.attribute_count;
    for (size_t i = 0; i < config->csv.attribute_count; i++)
        if (config->csv.attributes[i].key == TRANSFER_KEY_HASH)
            r->json.partition_key = config->csv.attributes[i].name;
    return r;
}

void transfer_rows_free(struct transfer_rows *r) {
    if (r == NULL)
        return;
    transfer_csv_free(r->csv);
    transfer_ion_free(r->ion);
    transfer_objects_free(r->objects);
    transfer_json_row_deinit(&r->json);
    tc_buf_deinit(&r->hive_object);
    transfer_text_deinit(&r->text);
    transfer_unpack_free(r->unpacked);
    free(r);
}

const char *transfer_rows_why(const struct transfer_rows *r) {
    return r->why;
}

bool transfer_rows_is_partial(const struct transfer_rows *r) {
    return r->objects != NULL && transfer_objects_is_partial(r->objects);
}

/* ---- item validation */

static const char *type_name(enum item_type type) {
    return type == ITEM_N ? "N" : type == ITEM_B ? "B" : "S";
}

static tc_err check_attribute(struct tc_slice item, const struct transfer_attribute *a, char *why) {
    struct item_value v;
    const bool range = a->key == TRANSFER_KEY_RANGE;
    if (!item_get(item, a->name, &v)) {
        if (a->key == TRANSFER_KEY_NONE)
            return TC_OK;
        (void)snprintf(why, TRANSFER_WHY_BYTES, INVALID "Missing the key %.255s in the item",
                       tc_name_text(a->name).text);
        return TC_EINVAL;
    }
    if (v.type != a->type) {
        (void)snprintf(why, TRANSFER_WHY_BYTES,
                       INVALID "Type mismatch for key %.255s expected: %s actual: %s",
                       tc_name_text(a->name).text, type_name(a->type), item_type_name(v.type));
        return TC_EINVAL;
    }
    if (a->is_filter && a->key == TRANSFER_KEY_NONE)
        return TC_OK;
    tc_err err = range || a->key == TRANSFER_KEY_NONE ? key_range_check(v) : key_hash_check(v);
    if (err == TC_EINVAL)
        (void)snprintf(why, TRANSFER_WHY_BYTES,
                       "One or more parameter values are not valid. The AttributeValue for a key "
                       "attribute cannot contain an empty %s value. Key: %.255s",
                       v.type == ITEM_B ? "binary" : "string", tc_name_text(a->name).text);
    /* The size limit of an index key depends on its role in the index, so the writer checks it. */
    if (err == TC_ELIMIT && a->key == TRANSFER_KEY_NONE)
        return TC_OK;
    if (err == TC_ELIMIT)
        (void)snprintf(why, TRANSFER_WHY_BYTES,
                       INVALID "Size of %s has exceeded the maximum size limit of %d bytes",
                       range ? "rangekey" : "hashkey",
                       range ? (int)KEY_RANGE_BYTES_MAX : (int)KEY_HASH_BYTES_MAX);
    return err == TC_OK ? TC_OK : TC_EINVAL;
}

tc_err transfer_item_check(struct tc_slice item, const struct transfer_attribute *attributes,
                           size_t count, char *why) {
    for (size_t i = 0; i < count; i++)
        TC_TRY(check_attribute(item, &attributes[i], why));
    if (item_fits(item))
        return TC_OK;
    (void)snprintf(why, TRANSFER_WHY_BYTES, "Item size has exceeded the maximum allowed size");
    return TC_EINVAL;
}

static tc_err check_record(struct transfer_rows *r, const struct transfer_record *record) {
    const struct transfer_csv_config *c = &r->config.csv;
    struct tc_slice images[] = {record->item, record->keys, record->old};
    r->why = r->own_why;
    for (size_t i = 0; i < 3; i++)
        if (images[i].len > 0)
            TC_TRY(transfer_item_check(images[i], c->attributes, c->attribute_count, r->own_why));
    return TC_OK;
}

/* ---- rows */

static void report_note(const struct transfer_rows *r, uint64_t line, const char *text) {
    if (r->config.csv.note)
        r->config.csv.note(r->config.csv.user, line, text);
}

static struct tc_slice skip_blanks(struct tc_slice text) {
    while (text.len > 0 && isspace(text.data[0]))
        text = tc_slice_from(text, 1);
    return text;
}

static tc_err next_csv(struct transfer_rows *r, struct transfer_row *ret) {
    const tc_err err = transfer_csv_next(r->csv, &ret->record.item, &ret->line);
    r->why = transfer_csv_why(r->csv);
    if (err == TC_ETYPE && r->has_json_below)
        r->why = "the file starts with text that is neither JSON nor a CSV header with the table's "
                 "key; remove any title, comment or code fence above the data";
    return err;
}

static tc_err next_json(struct transfer_rows *r, struct transfer_row *ret) {
    struct tc_slice object;
    tc_err err = transfer_objects_next(r->objects, &object, &ret->line);
    if (err != TC_OK) {
        r->why = transfer_objects_why(r->objects);
        ret->malformed = err == TC_EINVAL;
        return err;
    }
    r->why = r->json.json.why;
    if (r->config.conditions) {
        err = transfer_json_read_put(&r->json.json, object, &ret->record);
        ret->malformed = err == TC_ECORRUPT;
        return ret->malformed ? TC_EINVAL : err;
    }
    const bool reported = r->json.detected_plain;
    TC_TRY(transfer_json_row_read(&r->json, object, &ret->record));
    if (r->json.detected_plain && !reported)
        report_note(r, ret->line, "reading plain JSON, which has no sets or binary values");
    return TC_OK;
}

static tc_err next_hive(struct transfer_rows *r, struct transfer_row *ret) {
    struct transfer_line line = {0};
    r->why = r->text.why;
    while (skip_blanks(line.text).len == 0) {
        const tc_err err = transfer_text_next(&r->text, &line);
        ret->line = line.number;
        if (err != TC_OK)
            return err;
    }
    tc_buf_clear(&r->hive_object);
    r->why = "the line is not an item of a Hive dump; expected NAME ^C VALUE, separated by ^B";
    TC_TRY(transfer_dialect_from_hive(line.text, &r->hive_object));
    r->why = r->json.json.why;
    return transfer_json_row_read(&r->json, tc_buf_slice(&r->hive_object), &ret->record);
}

static tc_err reject_hive_columns(struct transfer_rows *r, struct transfer_row *ret) {
    ret->line = 1;
    r->why = "the file has Hive columns separated by ^A, which have no names or types; export the "
             "table without a column mapping, or as CSV";
    return TC_ETYPE;
}

static tc_err next_ion(struct transfer_rows *r, struct transfer_row *ret) {
    struct transfer_ion_row row = {0};
    const tc_err err = transfer_ion_next(r->ion, &row);
    r->why = transfer_ion_why(r->ion);
    *ret = (struct transfer_row){.record = row.record, .line = row.line};
    ret->record.condition = row.condition.expression;
    ret->record.names = row.condition.names;
    ret->record.values = row.condition.values;
    return err;
}

/* ---- choosing the format */

static void start_ion(struct transfer_rows *r, struct transfer_source *from) {
    r->ion = transfer_ion_new(from, r->config.conditions ? TRANSFER_ION_BULK : TRANSFER_ION_IMPORT);
    r->next = next_ion;
}

static void start_json(struct transfer_rows *r) {
    const struct transfer_objects_config config = {.partition_key = r->json.partition_key,
                                                   .source_table = r->config.source_table,
                                                   .target_table = r->config.target_table,
                                                   .rows_only = r->config.conditions,
                                                   .note = r->config.csv.note,
                                                   .user = r->config.csv.user};
    r->text.split_lines = true;
    r->objects = transfer_objects_new(&r->text, &config);
    r->next = next_json;
}

static tc_err reject_unexpected_ion(struct transfer_rows *r, struct transfer_row *ret) {
    ret->line = 1;
    r->why = "the file is Amazon Ion; specify that format";
    return TC_ETYPE;
}

static bool first_line_has(struct tc_slice head, const char *text) {
    return tc_slice_contains(tc_slice_cut(&head, '\n'), tc_slice_str(text));
}

/* A bracket before a capital letter starts a title, such as [Draft]. */
static bool starts_like_json(struct tc_slice text) {
    return text.len > 0 && (text.data[0] == '{' ||
                            (text.data[0] == '[' && (text.len == 1 || !isupper(text.data[1]))));
}

static bool has_json_line(struct tc_slice head) {
    while (head.len > 0) {
        const struct tc_slice line = skip_blanks(tc_slice_cut(&head, '\n'));
        if (starts_like_json(line) || tc_slice_has_prefix(line, TC_SLICE_LIT("$ion_1_0")))
            return true;
    }
    return false;
}

static void start_reading(struct transfer_rows *r) {
    const enum transfer_format format = r->config.format;
    const bool detect = format == TRANSFER_FORMAT_ANY;
    const bool binary = transfer_sniffed_init(&r->bytes, r->unpacked);
    const struct tc_slice head = binary ? TC_SLICE_EMPTY : transfer_text_head(&r->text);
    const bool is_ion = binary || (head.len > 0 && transfer_ion_detect(head));
    /* Only where earlier releases accepted Windows-1252, which excludes Ion and bulk puts. */
    r->text.accept_western = !is_ion && format != TRANSFER_FORMAT_ION && !r->config.conditions;
    if (format == TRANSFER_FORMAT_ION || (detect && is_ion)) {
        transfer_decoded_init(&r->ion_text, &r->text);
        start_ion(r, binary ? &r->bytes.source : &r->ion_text.source);
    } else if (is_ion) {
        r->next = reject_unexpected_ion;
    } else if (format == TRANSFER_FORMAT_JSON || (detect && starts_like_json(head))) {
        start_json(r);
    } else if (detect && first_line_has(head, "\x03{")) {
        r->next = next_hive;
    } else if (detect && first_line_has(head, "\x01")) {
        r->next = reject_hive_columns;
    } else {
        r->has_json_below = detect && has_json_line(head);
        r->csv = transfer_csv_new(&r->text, &r->config.csv);
        r->next = next_csv;
    }
}

static bool lacks_source_table(const struct transfer_rows *r) {
    return r->config.source_table != NULL &&
           (r->objects == NULL || !transfer_objects_has_table(r->objects));
}

tc_err transfer_rows_next(struct transfer_rows *r, struct transfer_row *ret_row) {
    *ret_row = (struct transfer_row){0};
    if (r->ended != TC_OK)
        return r->ended;
    if (r->next == NULL)
        start_reading(r);
    tc_err err = r->next(r, ret_row);
    if ((err == TC_OK || err == TC_EEND) && lacks_source_table(r)) {
        (void)snprintf(
            r->own_why, sizeof r->own_why,
            "the file is not a request or model with a table named %s; check --source-table",
            r->config.source_table);
        r->why = r->own_why;
        err = TC_ETYPE;
    }
    if (err == TC_EEND && !r->has_rows)
        report_note(r, 0, "the file has no rows");
    r->has_rows = true;
    if (err != TC_OK && !transfer_rows_can_continue(err))
        r->ended = err;
    return err == TC_OK ? check_record(r, &ret_row->record) : err;
}
