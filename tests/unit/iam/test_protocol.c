/* Forms, XML and the validation of parameters. */
#include "fixture.h"

static void test_forms(void **state) {
    (void)state;
    static const char *const malformed[] = {"a=%",   "a=%4", "a=%4g", "a=%00",
                                            "a=%ff", "=b",   "a&%61"};
    struct form form;
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++)
        assert_int_equal(form_parse(tc_slice_str(malformed[i]), &fx.arena, &form, &fx.reply),
                         TC_EINVAL);
    struct tc_slice text = TC_SLICE_LIT("L.member.2.K=%2b+=&&e&L.member.1.K=%C3%A9&L.member.30=x");
    assert_int_equal(form_parse(text, &fx.arena, &form, &fx.reply), TC_OK);
    assert_int_equal(form_count(&form, "L"), 2);
    assert_string_equal(form_member(&form, "L", 0, "K"), "\u00e9");
    assert_string_equal(form_member(&form, "L", 1, "K"), "+ =");
    assert_string_equal(form_get(&form, "e"), "");
    assert_null(form_get(&form, "L"));
}

static void test_an_error_replaces_the_result_and_is_escaped(void **state) {
    (void)state;
    struct iam_reply reply = {0};
    struct tc_buf body = {0};
    iam_reply_text(&reply, "Secret", "s");
    iam_reply_fail(&reply, IAM_NO_SUCH_ENTITY, "%s", "</a>&\r\x1b\xff");
    iam_reply_write(&reply, IAM_SERVICE_IAM, "<", "7", &body);
    tc_buf_append_u8(&body, 0);
    assert_string_equal(strstr((char *)body.data, "<Error>"),
                        "<Error><Type>Sender</Type><Code>NoSuchEntity</Code>"
                        "<Message>&lt;/a&gt;&amp;&#xD;\uFFFD\uFFFD</Message></Error>"
                        "<RequestId>7</RequestId></ErrorResponse>\n");
    tc_buf_deinit(&body);
    iam_reply_deinit(&reply);
}

static void test_invalid_parameters(void **state) {
    (void)state;
    static const char *const requests[] = {
        "CreateUser",
        "CreateUser&UserName=",
        "CreateUser&UserName=a/b",
        "CreateUser&UserName.member.1=a",
        "CreateUser&UserName=a&Path=/a",
        "CreateUser&UserName=a&Description=x",
        "CreateUser&UserName=a&.=x",
        "CreateUser&UserName=a&Tags=x",
        "CreateUser&UserName=a&Tags.member.1=x",
        "CreateUser&UserName=a&Tags.member.1.Key=x",
        "CreateUser&UserName=a&Tags.member.1.Key=<&Tags.member.1.Value=",
        "UntagUser&UserName=a&TagKeys.member.2=x",
        "UntagUser&UserName=a&TagKeys.member.01=x",
        "UntagUser&UserName=a&TagKeys.member.1.Key=x",
        "UpdateRole&RoleName=a&MaxSessionDuration=3599",
        "ListUsers&MaxItems=4294967297",
        "ListUsers&MaxItems=",
        "ListPolicies&Scope=",
        "ListAccessKeys",
        "CreateOpenIDConnectProvider&Url=http://issuer.invalid",
        "CreateOpenIDConnectProvider&Url=https://",
        "CreateOpenIDConnectProvider&Url=https://issuer.invalid/?a",
    };
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++)
        if (run("%s", requests[i]) != IAM_VALIDATION)
            fail_msg("%s: %s", requests[i], fx.reply);
    FAILS(IAM_VALIDATION, "CreateUser&UserName=%065d", 0);
    OK("CreateUser&UserName=%064d&Tags=", 0);
    FAILS(IAM_INVALID_ACTION, "TagGroup&GroupName=a");
    FAILS(IAM_INVALID_ACTION, "Tag*");
}

int protocol_tests(void) {
    const struct CMUnitTest tests[] = {
        TEST(test_forms),
        TEST(test_an_error_replaces_the_result_and_is_escaped),
        TEST(test_invalid_parameters),
    };
    return cmocka_run_group_tests_name("protocol", tests, NULL, NULL);
}
