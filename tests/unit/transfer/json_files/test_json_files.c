/* The JSON files that people have. Inputs and outputs use ' in place of ". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "transfer/rows.h"

#include <fnmatch.h>

#define A     "{'id':{'S':'a'}}"
#define B     "{'id':{'S':'b'}}"
#define PUT_A "[{'PutRequest':{'Item':" A "}}]"
#define PUT_B "[{'PutRequest':{'Item':" B "}}]"
#define MODEL                                                                                      \
    "{'ModelName':'m','DataModel':[{'TableName':'one','TableData':[" A                             \
    "],'TableFacets':[{'FacetName':'f','TableData':[" B "]}]}"
/* The rest of one message, in a pattern. */
#define REST  "*([!\n])\n"
#define PLAIN "note 1: reading plain JSON" REST

static const struct transfer_rows_config DETECT = {.format = TRANSFER_FORMAT_ANY};

static void replace_bytes(struct tc_buf *b, uint8_t from, uint8_t to) {
    for (size_t i = 0; i < b->len; i++)
        if (b->data[i] == from)
            b->data[i] = to;
}

static void append_note(void *out, uint64_t line, const char *text) {
    tc_buf_printf(out, "note %d: %s\n", (int)line, text);
}

static void append_record(struct tc_buf *out, const struct transfer_record *r) {
    tc_buf_append_str(out, r->item.len > 0 ? "" : "delete ");
    json_item_write(out, r->item.len > 0 ? r->item : r->keys);
    if (r->condition.len == 0)
        return;
    tc_buf_append_slice(out, r->condition);
    json_item_write(out, r->names);
    json_item_write(out, r->values);
}

/* `wanted` is a shell pattern for the items, notes and errors. */
static void check_file(struct transfer_rows_config config, const char *text, const char *wanted) {
    const struct transfer_attribute attributes[] = {
        {TC_SLICE_LIT("id"), ITEM_S, TRANSFER_KEY_HASH, false},
        {TC_SLICE_LIT("raw"), ITEM_B, TRANSFER_KEY_NONE, false},
    };
    struct tc_buf in = {0}, out = {0};
    struct transfer_memory m;
    struct transfer_row row;
    config.csv = (struct transfer_csv_config){
        .attributes = attributes, .attribute_count = 2, .note = append_note, .user = &out};
    tc_buf_append_str(&in, text);
    replace_bytes(&in, '\'', '"');
    transfer_memory_init(&m, tc_buf_slice(&in));
    struct transfer_rows *rows = transfer_rows_new(&m.source, &config);
    for (tc_err err = TC_OK; err == TC_OK || transfer_rows_can_continue(err);) {
        err = transfer_rows_next(rows, &row);
        const char *kind = transfer_rows_can_continue(err) ? "bad" : "fatal";
        if (err == TC_OK)
            append_record(&out, &row.record);
        else if (err != TC_EEND)
            tc_buf_printf(&out, "%s %d: %s\n",
                          config.conditions && row.malformed ? "malformed" : kind, (int)row.line,
                          transfer_rows_why(rows));
    }
    replace_bytes(&out, '"', '\'');
    tc_buf_append_u8(&out, 0);
    if (fnmatch(wanted, (const char *)out.data, FNM_EXTMATCH) != 0)
        fail_msg("%.300s\ngave\n%s\ninstead of\n%s", text, (const char *)out.data, wanted);
    transfer_rows_free(rows);
    tc_buf_deinit(&in);
    tc_buf_deinit(&out);
}

static void plain_json_keeps_exact_values(void **state) {
    (void)state;
    check_file(
        DETECT, "{'id':'a','n':9007199254740993.000000000000000001,'raw':'AA=='}",
        PLAIN
        "{'id':{'S':'a'},'n':{'N':'9007199254740993.000000000000000001'},'raw':{'B':'AA=='}}");
    check_file(DETECT, "{'id':'a','n':1e999}\n{'id':'a','n':NaN}\n{'id':'a','id':'b'}\n{'x':1}",
               "bad 1: *overflow*bad 2: *NaN*bad 3: *Duplicate*bad 4: *Missing the key id*");
    check_file(DETECT, "[{'id':'a'},7,null,{'Item':{'id':'b'}}]",
               PLAIN A "bad 1" REST "bad 1" REST B);
    check_file(DETECT, "{'data':[{'id':'a'}]}", "bad 1: *inside 'data'*");
}

static void mixed_notations_are_not_guessed(void **state) {
    (void)state;
    const struct transfer_rows_config typed = {.format = TRANSFER_FORMAT_JSON};
    const struct transfer_rows_config plain = {.format = TRANSFER_FORMAT_JSON, .plain_json = true};
    check_file(DETECT, "{'id':'a','x':[{'N':'1'}]}", "bad 1: *'x' looks like DynamoDB JSON*");
    check_file(plain, "{'id':'a','x':{'N':'1'}}", "{'id':{'S':'a'},'x':{'M':{'N':{'S':'1'}}}}");
    check_file(DETECT, "{'id':'a','x':{'S':3}}",
               PLAIN "{'id':{'S':'a'},'x':{'M':{'S':{'N':'3'}}}}");
    check_file(DETECT, "{'id':{'S':'a'},'x':1}", "bad 1: *'x' is not DynamoDB JSON*");
    check_file(DETECT, "{'id':{'S':'a'},'x':{'S':'1','XL':'2'}}", "bad 1: *'x' is not DynamoDB*");
    check_file(DETECT, "{'id':{'B':null,'S':'a'}}", A);
    check_file(typed, "{'id':'a'}", "bad 1: *--format json*");
    check_file(plain, A, "bad 1: *--format dynamodb-json*");
}

static void attributes_may_have_the_names_of_wrappers(void **state) {
    (void)state;
    check_file(DETECT, "{'Items':[{'id':'b'}],'id':'a'}",
               PLAIN "{'Items':{'L':\\[{'M':" B "}]},'id':{'S':'a'}}");
    check_file(DETECT, "{'Item':{'id':'b'},'id':'a'}", PLAIN "{'Item':{'M':" B "},'id':{'S':'a'}}");
    check_file(DETECT, "{'Keys':{'S':'k'},'id':{'S':'a'}}", "{'Keys':{'S':'k'},'id':{'S':'a'}}");
}

static void partial_scans_are_reported(void **state) {
    (void)state;
    check_file(DETECT, "{'Items':[" A "],\n'NextToken':'x'}", A "note 2: *only part of a scan*");
    check_file(DETECT, "{'LastEvaluatedKey':" A ",'Items':[" A "]}", A "note 1: *only part*");
    check_file(DETECT, "[{'Items':[" A "],'NextToken':'x'},{'Items':[" B "],'NextToken':null}]",
               A B);
    check_file(DETECT, "{'Items':[" A "],'Count':2}", A "note 1: *Count is 2\n");
    check_file(DETECT, "{'Items':[" A "],'Count':1,'ScannedCount':9}", A "note 1: *filtered*");
}

static void tables_are_never_merged(void **state) {
    (void)state;
    struct transfer_rows_config config = DETECT;
    const char *both = "{'RequestItems':{'one':" PUT_A ",'two':" PUT_B "}}";
    check_file(config, "{'one':[{'DeleteRequest':{'Key':" A "}}]}", "note 1" REST "delete " A);
    check_file(config, both, "fatal 1: *one and two*--source-table*");
    check_file(config, "{'one':" PUT_A "}\n{'two':" PUT_B "}", "note 1" REST A "fatal 2" REST);
    check_file(config, MODEL "]}", "note 1" REST A B);
    check_file(config, MODEL ",{'TableName':'two'}]}", "fatal 1: *one and two*");
    config.target_table = "two";
    check_file(config, both, "note 1: skipping the rows of table one\n" B);
    check_file(config, MODEL ",{'TableData':[" B "],'TableName':'two'}]}", "note 1" REST B);
    config.source_table = "one";
    check_file(config, both, A "note 1: skipping the rows of table two\n");
    check_file(config, "{'two':" PUT_B "}", "note 1" REST "fatal 1: *named one*");
    check_file(config, A, "fatal 1: *named one*");
}

static void every_truncation_is_reported(void **state) {
    (void)state;
    char files[][256] = {"[" A ",\n" B "]", "{'Items':[" A "],'Count':1}", "{'one':" PUT_A "}",
                         MODEL "]}"};
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        for (size_t len = strlen(files[i]) - 1; len > 0; len--) {
            files[i][len] = 0;
            check_file(DETECT, files[i], "*@(bad|fatal) [12]: *");
        }
    }
}

static void a_damaged_row_spares_the_others(void **state) {
    (void)state;
    check_file(DETECT, "[\n {\n  'x':'a,\n  'l':[\n   " A "\n  ]\n },\n " B "\n]", "bad 2" REST B);
    check_file(DETECT, A "\n{'id':'\x81'}\n\n" B, A "bad 2" REST B);
    check_file(DETECT, "[\n{\n'Item':\n" A "\n}\n]\xef\xbb\xbf" B, A B);
    check_file(DETECT, "id\3{'s':'a'}\nrest\n \nid\3{'s':'b'}\n", A "bad 2" REST B);
}

static void titles_are_recognized(void **state) {
    (void)state;
    check_file(DETECT, "// my items\n" A, "fatal *remove any title, comment*");
    check_file(DETECT, "[Draft]\nid\na\n", "note *" A);
}

static void values_may_be_longer_than_the_lookahead(void **state) {
    (void)state;
    struct tc_buf text = {0};
    const int blanks = 3 * TRANSFER_PART_BYTES_MAX / 2;
    tc_buf_printf(&text, "{'Items':[{%*s'id':{'S':'a'}}],'$metadata':[%*s]}" B "\n{}", blanks, "",
                  blanks, "");
    tc_buf_append_u8(&text, 0);
    check_file(DETECT, (const char *)text.data, A B "bad 2" REST);
    tc_buf_deinit(&text);
}

static void bulk_puts_have_conditions(void **state) {
    (void)state;
    const struct transfer_rows_config bulk = {.format = TRANSFER_FORMAT_JSON, .conditions = true};
    const char *line = "{'Item':" A ",'ConditionExpression':'#v<:v','ExpressionAttributeNames':{'#"
                       "v':'v'},'ExpressionAttributeValues':{':v':{'N':'1'}}}";
    check_file(bulk, line, A "#v<:v{'#v':{'S':'v'}}{':v':{'N':'1'}}");
    check_file(DETECT, line, "bad 1: unexpected member 'ConditionExpression'*");
    check_file(bulk, "{'Item':{'id':1}}\n{'Item':{'id':1},'x':1}\n" A "\n{'Item':",
               "bad 1" REST "malformed 2" REST "malformed 3" REST "malformed 4" REST);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plain_json_keeps_exact_values),
        cmocka_unit_test(mixed_notations_are_not_guessed),
        cmocka_unit_test(attributes_may_have_the_names_of_wrappers),
        cmocka_unit_test(partial_scans_are_reported),
        cmocka_unit_test(tables_are_never_merged),
        cmocka_unit_test(every_truncation_is_reported),
        cmocka_unit_test(a_damaged_row_spares_the_others),
        cmocka_unit_test(titles_are_recognized),
        cmocka_unit_test(values_may_be_longer_than_the_lookahead),
        cmocka_unit_test(bulk_puts_have_conditions),
    };
    return cmocka_run_group_tests_name("transfer JSON files", tests, NULL, NULL);
}
