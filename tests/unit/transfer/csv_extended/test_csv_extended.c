/* The rules that `tercet import` adds to DynamoDB's: no cell changes its meaning without a message.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/json/json_item.h"
#include "transfer/format/csv.h"

struct example {
    const char *file;
    const char *values;  /* attribute v of each row, without quotes; - if absent, ! if rejected */
    const char *message; /* part of a note or error; NULL if there must be none */
    struct transfer_csv_options options;
    bool import_table; /* read it as ImportTable does, with v as a number key of an index */
    bool named;        /* the caller names the columns id and v */
};

static void record_note(void *user, uint64_t line, const char *text) {
    tc_buf_printf(user, "%llu: %s\n", (unsigned long long)line, text);
}

static void append_value(struct tc_buf *out, struct tc_slice item) {
    struct tc_buf json = {0};
    struct item_value v;
    if (item_get(item, TC_SLICE_LIT("v"), &v))
        json_item_write_value(&json, v);
    else
        tc_buf_append_u8(out, '-');
    for (size_t i = 1; i + 1 < json.len; i++)
        if (json.data[i] != '"')
            tc_buf_append_u8(out, json.data[i]);
    tc_buf_deinit(&json);
}

static void check(struct example e) {
    const struct tc_slice names[] = {TC_SLICE_LIT("id"), TC_SLICE_LIT("v")};
    const struct transfer_attribute keys[] = {{names[0], ITEM_S, TRANSFER_KEY_HASH, false},
                                              {names[1], ITEM_N, TRANSFER_KEY_NONE, false}};
    struct tc_buf values = {0}, messages = {0};
    struct transfer_csv_config config = {.names = e.named ? names : NULL,
                                         .name_count = e.named ? 2 : 0,
                                         .attributes = keys,
                                         .attribute_count = e.import_table ? 2 : 1,
                                         .note = record_note,
                                         .user = &messages};
    struct transfer_memory m;
    struct transfer_text t;
    struct tc_slice item;
    uint64_t line;
    if (!e.import_table)
        assert_null(transfer_csv_extend(&config, &e.options));
    transfer_memory_init(&m, tc_slice_str(e.file));
    transfer_text_init(&t, &m.source, 0);
    struct transfer_csv *c = transfer_csv_new(&t, &config);
    for (tc_err err = TC_OK;
         err != TC_ETYPE && (err = transfer_csv_next(c, &item, &line)) != TC_EEND;) {
        tc_buf_printf(&values, "%s%s", values.len ? " " : "", err == TC_OK ? "" : "!");
        if (err == TC_OK)
            append_value(&values, item);
        else
            record_note(&messages, line, transfer_csv_why(c));
    }
    tc_buf_append_u8(&values, 0);
    tc_buf_append_u8(&messages, 0);
    if (strcmp((char *)values.data, e.values) != 0 ||
        (e.message ? !strstr((char *)messages.data, e.message) : messages.len > 1))
        fail_msg("%s\ngave %s\n%s", e.file, values.data, messages.data);
    transfer_csv_free(c);
    transfer_text_deinit(&t);
    tc_buf_deinit(&values);
    tc_buf_deinit(&messages);
}

#define CHECK(...) check((struct example){.file = __VA_ARGS__})

static void decimal_separators(void **state) {
    (void)state;
    CHECK("id:S;v:N\na;2.500\nb;980\nc;7,25", "N:2500 N:980 N:7.25",
          "2: v: \"2.500\" is read in the format 1.234,5");
    CHECK("id:S;v:N\na;2.500\nb;0.125", "N:2.5 N:0.125", "in the format 1,234.5");
    CHECK("id:S;v:N\na;2.500\nb;2,500", "! !", "2: v: \"2.500\" is ambiguous");
    CHECK("id:S;v:N\na;2.500\nb;1,5\nc;1.5", "! N:1.5 N:1.5", "ambiguous");
    CHECK("id:S;v:N;w:N\na;2.500;52.5163", "!", "ambiguous");
    CHECK("id:S\tv:N\tw:N\na\t2.500\t1,5", "!", "ambiguous");
    CHECK("id:S\tv:N\na\t2.500", "N:2.5", "\"2.500\" is read");
    CHECK("id:S,v:N\na,2.500\nb,.5\nc,+1.234e-2\nd,−3", "N:2.5 N:0.5 N:0.01234 N:-3");
    CHECK("id:S,v:N\na,\"2,500\"", "!", "ambiguous");
    CHECK("id:S,v:N\na,\"1,234,567.5\"\nb,1'234\nc,1\u00a0234", "N:1234567.5 N:1234 N:1234");
    CHECK("id:S,v:N\na,1 23\na,1.2.3\na,(5)\na,5-\na,NaN\na,5 kg\na,1e\na,-", "! ! ! ! ! ! ! !",
          "not a valid number");
    CHECK("id:S;v:N\na;2.500\nb;2.5", "N:2500 !", "with --decimal comma", {.decimal = "comma"});
    CHECK("id:S;v:N\na;2.500\nb;2,5", "N:2.5 !", "with --decimal point", {.decimal = "point"});
}

static void a_late_contradiction_is_an_error(void **state) {
    (void)state;
    struct tc_buf file = {0};
    tc_buf_append_str(&file, "id:S|v:N\na|2.500");
    memset(tc_buf_extend(&file, 2000), '\n', 2000);
    tc_buf_append(&file, "b|7,25", sizeof "b|7,25");
    CHECK((const char *)file.data, "N:2.5 !", "2002: v: \"7,25\" contradicts");
    tc_buf_deinit(&file);
}

static void doubtful_cells_are_reported(void **state) {
    (void)state;
    CHECK("id,v\n1.23457E+15,x", "S:x", "2: id: \"1.23457E+15\" looks like a long number");
    CHECK("id:S;v:N\na;1,2E+11", "N:120000000000", "rounded");
    CHECK("id:S,v:N\n007,1.5E+03", "N:1500");
    CHECK("id:S,v:N\na,007", "N:7", "leading zeros");
    CHECK("id,v\na,#N/A", "S:#N/A", "error value");
    CHECK("id,v\na,=\"01\"", "S:=\\01\\", "formula");
    CHECK("id,v\na ,x", "S:x", "whitespace");
    CHECK("id,v\na,1\nTOTAL:,1", "S:1 S:1", "3: id: \"TOTAL:\" looks like the label");
    CHECK("id,v\na,\"x\nb,5\"", "S:x\\nb,5", "stray quote");
}

static void rows_and_headers(void **state) {
    (void)state;
    CHECK("id,v,w\na,Smith, J,\nb,Lee,", "! S:Lee", "2: the row has 4 cells");
    CHECK("id,v\na,x,\nb,y,", "S:x S:y", "more cells than the header");
    CHECK("id,v,\na,x,\n , ,\n\"\",\"\"\n\" \",", "S:x -");
    CHECK("id,v\na,x\n\xef\xbb\xbfid,v\nb,y", "S:x S:y", "3: skipping each line");
    CHECK("id,v\nv,id", "S:id", "another header");
    CHECK("id,v\na\",\"x\nb\",\"y\nc,z", "! ! S:z", "2: the row continues");
    CHECK("id,v\n\ufeff\"id\",\"v\"\n\ufeffb,y", "S:y", "invisible byte-order mark");
    CHECK("```csv\nid,v\na,x\n```", "S:x", "2: using this line as the header");
    CHECK("ID,v\na,1", "N:1", "is imported as", {.types = "V:N"});
    CHECK("sep=^\nid^v\na^x", "S:x");
    CHECK("\tid\n0\ta", "-", "separated by tabs");
    CHECK("id, \"v\"\na, x", "S:x", "ignoring the space");
    CHECK("ID,v\na,x", "S:x", "\"ID\" is imported as \"id\"");
    CHECK("title\nid,v,v \na,x,y", "!", "2: two columns are named \"v\"");
    CHECK("id,\xe8\xec\xff\na,x", "!", "--encoding");
    CHECK("sep=;\nid;v\na;x", "S:x", "2: skipping each line", .named = true);
    CHECK("\na;1,5\nb;2", "S:1,5 S:2", "separated by ;", .named = true);
    CHECK("a;1,5", "!", "--separator", .named = true);
}

static void types(void **state) {
    (void)state;
    CHECK("id:S,v:N,v:JSON\na,1,\nb,,{\"NULL\":true}\nc,,{\"S\":\"\"}\nd,,", "N:1 NULL:true S: -");
    CHECK("id:S,v:N,v:S\na,1,x", "!", "two columns of the same attribute");
    CHECK("id:S,v:JSON\na,[1]\nb,{\"SS\":[]}\nc,{\"N\":\"1\"}x", "! ! !", "DynamoDB JSON");
    CHECK("id,v\na,TRUE\nb,0\nc,maybe", "BOOL:true BOOL:false !", "neither", {.types = "v:BOOL"});
    CHECK("id,v\na,1", "S:1", "--types names the column \"w\"", {.types = "w:N"});
    CHECK("id,v:N\na,1", "-", "give the key column a type");
    CHECK("id:S,v:int\na,1", "-", "the types are");
    const struct transfer_csv_options bad[] = {
        {.types = "a:N,b"}, {.decimal = "dot"}, {.apostrophes = ""}};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_non_null(transfer_csv_extend(&(struct transfer_csv_config){0}, &bad[i]));
}

static void apostrophes(void **state) {
    (void)state;
    CHECK("id:S,v\na,'=1\nb,''=1\nc,'x", "S:=1 S:'=1 S:'x");
    CHECK("\"id\",\"v\"\na,'=1", "S:=1", "--apostrophes keep");
    CHECK("\"id\",\"v\"\na,\"' =1\"", "S: =1", "--apostrophes keep");
    CHECK("\"id\",\"v\"\n\"a\",\"'=1\"", "S:'=1", "--apostrophes remove");
    CHECK("id,v\na,'=1", "S:'=1", "--apostrophes remove"); /* as earlier releases exported it */
    CHECK("id,v\na,'=1", "S:=1", NULL, {.apostrophes = "remove"});
    CHECK("id:S,v\na,'=1", "S:'=1", NULL, {.apostrophes = "keep"});
}

static void import_table_keeps_the_rules_of_dynamodb(void **state) {
    (void)state;
    CHECK("id;v\na;2.500\nb;7,25\nid;v", "N:2.5 ! !", "not a valid number", .import_table = true);
    CHECK("id,v:N\na,1", "-", .import_table = true);
    CHECK("id:S,v\na,1", "!", "found no header", .import_table = true);
}

static tc_err read_then_fail(struct transfer_source *s, uint8_t *to, size_t cap, size_t *ret_len) {
    static const uint8_t START[] = {'i', 'd', '\n', '"', '\n'};
    static bool started;
    (void)s;
    if (started)
        return TC_EIO;
    started = true;
    memset(to, 'x', cap);
    memcpy(to, START, sizeof START);
    *ret_len = cap;
    return TC_OK;
}

/* A resumed import would skip the row if it had been reported as invalid. */
static void a_read_error_is_not_an_unclosed_quote(void **state) {
    (void)state;
    struct transfer_source source = {.read = read_then_fail};
    struct transfer_text t;
    struct tc_slice item;
    uint64_t line;
    transfer_text_init(&t, &source, 0);
    struct transfer_csv *c = transfer_csv_new(&t, &(struct transfer_csv_config){0});
    assert_int_equal(transfer_csv_next(c, &item, &line), TC_EIO);
    transfer_csv_free(c);
    transfer_text_deinit(&t);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decimal_separators),
        cmocka_unit_test(a_late_contradiction_is_an_error),
        cmocka_unit_test(doubtful_cells_are_reported),
        cmocka_unit_test(rows_and_headers),
        cmocka_unit_test(types),
        cmocka_unit_test(apostrophes),
        cmocka_unit_test(import_table_keeps_the_rules_of_dynamodb),
        cmocka_unit_test(a_read_error_is_not_an_unclosed_quote),
    };
    return cmocka_run_group_tests_name("transfer csv extended", tests, NULL, NULL);
}
