/* Event patterns, and the meaning of responses. JSON is written with single quotes here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "stream/trigger/event.h"
#include "stream/trigger/filter.h"

static struct tc_arena arena;

static struct tc_slice json(const char *text) {
    char *copy = tc_arena_calloc(&arena, strlen(text) + 1, 1);
    for (size_t i = 0; text[i]; i++)
        copy[i] = text[i] == '\'' ? '"' : text[i];
    return tc_slice_str(copy);
}

static void patterns_match(void **state) {
    (void)state;
    static const char *const rows[][3] = {
        /* pattern, a record that matches, and one that does not */
        {"{'a':['x','y']}", "{'a':'\\u0079'}", "{'a':'xy'}"},
        {"{'a':['x'],'b':{'c':[true]}}", "{'b':{'c':true},'a':'x'}", "{'a':'x','b':{'c':'true'}}"},
        {"{'a':[null]}", "{'a':null}", "{}"},
        {"{'a':['']}", "{'a':''}", "{}"},
        {"{'a':[5]}", "{'a':5.0}", "{'a':'5'}"},
        {"{'a':[{'prefix':'ab'}]}", "{'a':'abc'}", "{'a':'a'}"},
        {"{'a':[{'suffix':'bc'}]}", "{'a':'abc'}", "{'a':'aBc'}"},
        {"{'a':[{'suffix':{'equals-ignore-case':'bc'}}]}", "{'a':'aBc'}", "{'a':'bca'}"},
        {"{'a':[{'equals-ignore-case':'Ab'}]}", "{'a':'aB'}", "{'a':'abc'}"},
        {"{'a':[{'anything-but':'x'}]}", "{'a':'y'}", "{}"},
        {"{'a':[{'anything-but':['x','y']}]}", "{'a':'z'}", "{'a':'y'}"},
        {"{'a':[{'anything-but':{'prefix':['x','y']}}]}", "{'a':'zy'}", "{'a':'yz'}"},
        {"{'a':[{'numeric':['>',-1,'<=',10]}]}", "{'a':10}", "{'a':-1}"},
        {"{'N':[{'numeric':['=',1e2]}]}", "{'N':'100'}", "{'N':'100.00000000000000000001'}"},
        {"{'a':[{'exists':true}]}", "{'a':null}", "{'a':{'b':1}}"},
        {"{'a':{'b':[{'exists':false}]}}", "{}", "{'a':{'b':1}}"},
        {"{'c':[3],'$or':[{'a':[1]},{'b':[2]}]}", "{'b':2,'c':3}", "{'a':2,'c':3}"},
        {"{'SS':['y']}", "{'SS':['x','y']}", "{'SS':[]}"},
        {"{'L':{'a':[1],'b':[2]}}", "{'L':[{},{'a':1,'b':2}]}", "{'L':[{'a':1},{'b':2}]}"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_slice pattern = json(rows[i][0]);
        if (trigger_filter_check(pattern) || !trigger_filter_matches(pattern, json(rows[i][1])) ||
            trigger_filter_matches(pattern, json(rows[i][2])))
            fail_msg("%s", rows[i][0]);
    }
}

static void invalid_patterns_are_rejected(void **state) {
    (void)state;
    static const char *const rows[] = {
        "",
        "{}",
        "[1]",
        "{'a':[1]} x",
        "{'a':1}",
        "{'a':[]}",
        "{'a':[[1]]}",
        "{'a':[{}]}",
        "{'a':[1],'b':[1,{'regex':'x'}]}",
        "{'a':[{'prefix':1}]}",
        "{'a':[{'prefix':'a','suffix':'b'}]}",
        "{'a':[{'exists':'true'}]}",
        "{'a':[{'numeric':['>']}]}",
        "{'a':[{'numeric':['>','1']}]}",
        "{'a':[{'anything-but':[]}]}",
        "{'a':[{'anything-but':{'exists':true}}]}",
        "{'$or':{'a':[1]}}",
        "{'$or':[1]}",
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (trigger_filter_check(json(rows[i])) == NULL)
            fail_msg("%s", rows[i]);
}

static void patterns_name_only_fields_of_records(void **state) {
    (void)state;
    static const char *const rows[][2] = {
        /* a valid pattern, and a similar one that could never match */
        {"{'dynamodb':{'NewImage':{'a':{'N':[1]}}}}", "{'NewImage':{'a':{'N':[1]}}}"},
        {"{'dynamodb':{'$or':[{'SizeBytes':[1]}]}}", "{'dynamodb':{'$or':[{'sizeBytes':[1]}]}}"},
        {"{'userIdentity':{'type':['Service']}}", "{'userIdentity':{'Type':['Service']}}"},
        {"{'userIdentity':[{'exists':false}]}", "{'':[1]}"},
        {"{'$or':[{'eventSource':['x']}]}", "{'$or':[{'eventSourceARN':['x']}]}"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (trigger_filter_check_fields(json(rows[i][0])) ||
            !trigger_filter_check_fields(json(rows[i][1])))
            fail_msg("%s", rows[i][0]);
}

static void responses_acknowledge_a_prefix(void **state) {
    (void)state;
    static const struct trigger_record records[] = {
        {.sequence = {"11"}}, {.sequence = {"12"}}, {.sequence = {"14"}}};
    static const struct {
        const char *response;
        size_t webhook, kinesis;
    } rows[] = {
        {"", 3, 0},
        {"OK", 3, 0},
        {"{'batchItemFailures':null}", 3, 0},
        {"{'batchItemFailures':[]}", 3, 0},
        {"{'batchItemFailures':[", 0, 0},
        {"{'batchItemFailures':'12'}", 0, 0},
        {"{'batchItemFailures':[{'itemIdentifier':'14'},{'itemIdentifier':'12'}]}", 1, 0},
        {"{'batchItemFailures':[{'itemIdentifier':'14'},{'itemIdentifier':'13'}]}", 0, 0},
        {"{'batchItemFailures':[{'id':'14'}]}", 0, 0},
        {"\xef\xbb\xbf{'batchItemFailures':[{'itemIdentifier':'12'}]}", 1, 0},
        {"{'Records':[{'SequenceNumber':'1'},{'ErrorCode':'x'},{'SequenceNumber':'2'}]}", 3, 1},
        {"{'Records':[{'SequenceNumber':'1'},{'SequenceNumber':'2'}]}", 3, 0},
        {"{'Records':[{'SequenceNumber':'1'},{},{},{}]}", 3, 0},
        {"{'Records':[{'SequenceNumber':'','ErrorCode':'x'},{},{}]}", 3, 0},
        {"{'Records':[{'SequenceNumber':'1','ErrorCode':null},{},{}]}", 3, 1},
    };
    const struct trigger_batch batch = {records, 3};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_slice response = json(rows[i].response), code;
        bool stored[3];
        if (trigger_webhook_acknowledged(response, batch) != rows[i].webhook ||
            trigger_kinesis_acknowledged(response, batch, stored, &code) != rows[i].kinesis)
            fail_msg("%s", rows[i].response);
    }
}

static void a_malformed_page_does_not_end_the_shard(void **state) {
    (void)state;
    static const char *const rows[] = {"", "{}", "{'Records':[]", "{'Records':[{}]}",
                                       "{'Records':[],'NextShardIterator':''}"};
    struct trigger_page page;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_int_equal(trigger_parse_page(json(rows[i]), &arena, &page), TC_EINVAL);
    assert_int_equal(trigger_parse_page(json("{'Records':[]}"), &arena, &page), TC_OK);
    assert_string_equal(page.next, "");
}

static void ttl_deletions_have_lambdas_spelling(void **state) {
    (void)state;
    const struct tc_slice record =
        json("{'userIdentity':{'PrincipalId':'dynamodb.amazonaws.com','Type':'Service'},'a':1}");
    const struct tc_slice expected =
        json("{'userIdentity':{'type':'Service','principalId':'dynamodb.amazonaws.com'},'a':1}");
    assert_true(tc_slice_eq(trigger_respell_identity(record, &arena), expected));
}

static void expect_request(const char *arn, const char *expected) {
    struct tc_buf out = {0};
    trigger_put_kinesis(&out, (struct trigger_batch){0},
                        &(struct trigger_kinesis_format){.arn = arn, .table = "t"});
    assert_true(tc_slice_eq(tc_buf_slice(&out), json(expected)));
    tc_buf_deinit(&out);
}

static void only_a_real_account_is_sent_to_kinesis(void **state) {
    (void)state;
    expect_request("arn:aws:kinesis:r:000000000000:stream/s", "{'StreamName':'s','Records':[]}");
    expect_request("arn:aws:kinesis:r:2:stream/s",
                   "{'StreamARN':'arn:aws:kinesis:r:2:stream/s','StreamName':'s','Records':[]}");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(patterns_match),
        cmocka_unit_test(only_a_real_account_is_sent_to_kinesis),
        cmocka_unit_test(invalid_patterns_are_rejected),
        cmocka_unit_test(patterns_name_only_fields_of_records),
        cmocka_unit_test(responses_acknowledge_a_prefix),
        cmocka_unit_test(a_malformed_page_does_not_end_the_shard),
        cmocka_unit_test(ttl_deletions_have_lambdas_spelling),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    tc_arena_deinit(&arena);
    return failed;
}
