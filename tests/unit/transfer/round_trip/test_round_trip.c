/* Property: exporting and then importing gives identical items in every lossless format. An
 * argument sets the number of seeds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "transfer/export.h"
#include "transfer/find.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ITEMS_MAX = 40,
};

static uint64_t seeds = 100;
static struct tc_prng prng;

struct table {
    struct transfer_attribute key;
    struct tc_buf items[ITEMS_MAX];
    size_t count;
};

static unsigned below(size_t bound) {
    return (unsigned)tc_prng_below(&prng, bound);
}

/* ---- random items, built as DynamoDB JSON */

/* Append text that means something in one of the formats. */
static void random_text(struct tc_buf *out, unsigned pieces) {
    static const char *const PIECES[] = {
        "a",     "id",       "ID",     " ",     "\t",   "\r",   "\n",
        "\r\n",  "\"",       "'",      "'''",   ",",    ";",    "|",
        "\\",    "=",        "+",      "-",     "@",    ":S",   ":N",
        ":JSON", "{",        "[",      "}}",    "//",   "/*",   "::",
        "$0",    "$ion_1_0", "null",   "true",  "nan",  "Item", "Items",
        "Keys",  "S",        "sep=;",  "2.500", "007",  "é",    "表",
        "😀",    "\ufeff",   "\u2028", "\33$B", "\x1a", "\x7f", "{\"S\":\"\"}",
    };
    for (unsigned i = 0; i < pieces; i++)
        if (below(10) == 0)
            tc_buf_append_u8(out, (uint8_t)below(' '));
        else
            tc_buf_append_str(out, PIECES[below(sizeof PIECES / sizeof *PIECES)]);
}

static void random_scalar(struct tc_buf *json, enum item_type type, unsigned len_min) {
    struct tc_buf b = {0};
    if (type == ITEM_S) {
        random_text(&b, len_min + below(4));
    } else if (type == ITEM_B) {
        for (unsigned n = len_min + below(5); n > 0; n--)
            tc_buf_append_u8(&b, (uint8_t)below(256));
    } else {
        tc_buf_printf(&b, "%s%u.", below(2) ? "-" : "", below(10));
        for (unsigned n = below(below(2) ? 5 : 38); n > 0; n--)
            tc_buf_printf(&b, "%u", below(10));
        tc_buf_printf(&b, "e%d", below(2) ? 0 : (int)below(256) - 130);
    }
    (type == ITEM_B ? json_put_base64 : json_put_string)(json, tc_buf_slice(&b));
    tc_buf_deinit(&b);
}

static void random_value(struct tc_buf *json, unsigned depth) {
    const enum item_type type = (enum item_type)(1 + below(depth < 4 ? ITEM_BS : ITEM_NULL));
    tc_buf_printf(json, "{\"%s\":", item_type_name(type));
    if (type <= ITEM_B) {
        random_scalar(json, type, 0);
    } else if (type <= ITEM_NULL) {
        json_put_bool(json, type == ITEM_NULL || below(2));
    } else {
        tc_buf_append_str(json, type == ITEM_M ? "{" : "[");
        for (unsigned n = below(4) + (type >= ITEM_SS); n > 0; n--) {
            if (type == ITEM_M) {
                random_scalar(json, ITEM_S, 0);
                tc_buf_append_u8(json, ':');
            }
            if (type >= ITEM_SS)
                random_scalar(json, (enum item_type)(type - ITEM_SS + ITEM_S), 0);
            else
                random_value(json, depth + 1);
            tc_buf_append_str(json, n > 1 ? "," : "");
        }
        tc_buf_append_str(json, type == ITEM_M ? "}" : "]");
    }
    tc_buf_append_u8(json, '}');
}

/* Add the item unless it is invalid, as with a duplicate name. Frees `json`. */
static void add_item(struct table *t, struct tc_buf *json) {
    struct json_item j = {0};
    struct tc_arena arena = {0};
    struct json_diag diag;
    struct json_reader r = json_reader(tc_buf_slice(json), &arena, JSON_ITEM_DEPTH);
    if (json_item_read(&j, &r, &t->items[t->count], &diag) == TC_OK)
        t->count++;
    json_item_deinit(&j);
    tc_arena_deinit(&arena);
    tc_buf_deinit(json);
}

static void add_random_item(struct table *t) {
    struct tc_buf json = {0};
    tc_buf_append_u8(&json, '{');
    json_put_string(&json, t->key.name);
    tc_buf_printf(&json, ":{\"%s\":", item_type_name(t->key.type));
    random_scalar(&json, t->key.type, 1);
    tc_buf_append_u8(&json, '}');
    for (unsigned n = below(6); n > 0; n--) {
        tc_buf_append_u8(&json, ',');
        if (below(2)) /* a name that other items use with other types */
            tc_buf_printf(&json, "\"shared%u\"", n);
        else
            random_scalar(&json, ITEM_S, 1);
        tc_buf_append_u8(&json, ':');
        random_value(&json, 1);
    }
    tc_buf_append_u8(&json, '}');
    add_item(t, &json);
}

/* ---- the round trip */

static void export_table(const struct table *t, struct transfer_place *place,
                         enum transfer_format format) {
    const struct transfer_export_config config = {.place = place,
                                                  .folder = "",
                                                  .bucket_folder = "",
                                                  .id = "01700000000000-00000000",
                                                  .format = format,
                                                  .csv_style = TRANSFER_CSV_TYPED,
                                                  .codec =
                                                      (enum transfer_codec)below(TRANSFER_ZSTD + 1),
                                                  .level = 1,
                                                  .first_columns = &t->key.name,
                                                  .first_column_count = 1};
    struct transfer_summary summary = {.started_ms = 1, .ended_ms = 2, .at_ms = 1};
    struct transfer_export *e = transfer_export_new(&config);
    for (size_t i = 0; i < t->count; i++)
        transfer_export_add(e, &(struct transfer_record){.item = tc_buf_slice(&t->items[i])});
    assert_int_equal(transfer_export_finish(e, &summary), TC_OK);
    transfer_export_free(e);
}

/* Returns false after printing the first difference. */
static bool import_matches(const struct table *t, struct transfer_place *place) {
    const struct transfer_rows_config config = {
        .format = TRANSFER_FORMAT_ANY,
        .codec = TRANSFER_ANY,
        .csv = {.attributes = &t->key, .attribute_count = 1, .extended = true}};
    struct transfer_found found;
    struct transfer_row row;
    assert_int_equal(transfer_find(place, "", &found), TC_OK);
    assert_int_equal(found.count, 1);
    struct transfer_source *file = transfer_file_new(place, transfer_found_name(&found, 0), 0);
    struct transfer_rows *rows = transfer_rows_new(file, &config);
    size_t i = 0;
    while (i < t->count && transfer_rows_next(rows, &row) == TC_OK &&
           tc_slice_eq(row.record.item, tc_buf_slice(&t->items[i])))
        i++;
    const bool same = i == t->count && transfer_rows_next(rows, &row) == TC_EEND;
    if (!same)
        print_error("item %zu differs: %s\n", i, transfer_rows_why(rows));
    transfer_rows_free(rows);
    transfer_file_free(file);
    transfer_found_deinit(&found);
    return same;
}

static int remove_entry(const char *path, const struct stat *st, int flag, struct FTW *ftw) {
    (void)st, (void)flag, (void)ftw;
    return remove(path);
}

/* Frees the table's items. */
static void check_formats(struct table *t, uint64_t seed) {
    const enum transfer_format formats[] = {TRANSFER_FORMAT_CSV, TRANSFER_FORMAT_JSON,
                                            TRANSFER_FORMAT_ION};
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        char root[] = "/dev/shm/tercet-round-trip-XXXXXX"; /* exports sync every file */
        struct transfer_place *place;
        assert_non_null(mkdtemp(root));
        assert_int_equal(transfer_place_dir(root, false, &place), TC_OK);
        export_table(t, place, formats[i]);
        if (!import_matches(t, place))
            fail_msg("seed %llu, format %d; the export is in %s", (unsigned long long)seed,
                     (int)formats[i], root);
        transfer_place_free(place);
        assert_int_equal(nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
    }
    for (size_t i = 0; i < ITEMS_MAX; i++)
        tc_buf_deinit(&t->items[i]);
}

static void random_tables(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        struct tc_buf name = {0};
        prng = tc_prng(seed);
        random_text(&name, 1 + below(2));
        struct table t = {.key = {tc_buf_slice(&name), (enum item_type)(ITEM_S + below(3)),
                                  TRANSFER_KEY_HASH, false}};
        for (size_t count = below(ITEMS_MAX + 1); t.count < count;)
            add_random_item(&t);
        check_formats(&t, seed);
        tc_buf_deinit(&name);
    }
}

static void items_at_the_limits(void **state) {
    (void)state;
    static const struct {
        const char *start, *before, *middle, *after;
        unsigned repeats; /* of `before` and `after` */
    } SHAPES[] = {
        {"", "{\"L\":[", "{\"SS\":[\"\"]}", "]}", ITEM_DEPTH_MAX - 1},
        {"", "{\"M\":{\"a\":", "{\"NULL\":true}", "}}", ITEM_DEPTH_MAX - 1},
        {"{\"S\":\"", "\\n", "\"}", "", ITEM_BYTES_MAX - 4},
        {"{\"S\":\"", "\\u0000", "\"}", "", ITEM_BYTES_MAX - 4},
        {"{\"L\":[", "{\"N\":\"1e-130\"},", "{\"N\":\"0\"}]}", "", ITEM_BYTES_MAX / 3 - 4},
    };
    struct table t = {.key = {TC_SLICE_LIT("id"), ITEM_S, TRANSFER_KEY_HASH, false}};
    prng = tc_prng(0);
    for (size_t i = 0; i < sizeof SHAPES / sizeof *SHAPES; i++) {
        struct tc_buf json = {0};
        tc_buf_printf(&json, "{\"id\":{\"S\":\"%zu\"},\"v\":%s", i, SHAPES[i].start);
        for (unsigned n = 0; n < SHAPES[i].repeats; n++)
            tc_buf_append_str(&json, SHAPES[i].before);
        tc_buf_append_str(&json, SHAPES[i].middle);
        for (unsigned n = 0; n < SHAPES[i].repeats; n++)
            tc_buf_append_str(&json, SHAPES[i].after);
        tc_buf_append_u8(&json, '}');
        add_item(&t, &json);
        assert_int_equal(t.count, i + 1);
    }
    check_formats(&t, 0);
}

int main(int argc, char **argv) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_tables),
        cmocka_unit_test(items_at_the_limits),
    };
    if (argc > 1)
        seeds = strtoull(argv[1], NULL, 10);
    return cmocka_run_group_tests_name("transfer round trip", tests, NULL, NULL);
}
