/* Snapshots and their records. */
#include "fixture.h"

#include "base/assert.h"
#include "iam/iam_private.h"

static tc_err apply(const struct iam_record *records, size_t count,
                    const struct crypto_ring *ring) {
    struct iam_account *old = fx.account;
    TC_TRY(iam_account_apply(old, records, count, ring, &fx.account));
    iam_account_unref(old);
    return TC_OK;
}

/* Return a copy of an entity's record with another id and name. */
static struct iam_record clone_of(const struct iam_entity *e, size_t id, size_t name) {
    Tercet__Pb__IamEntity r = *e->record;
    r.id = iam__format(&fx.arena, "AIDA%017zu", id);
    r.name = iam__format(&fx.arena, "user%zu", name);
    return (struct iam_record){tc_slice_str(r.id), proto_arena_pack(&fx.arena, &r.base)};
}

static void test_a_full_account_shares_its_entities(void **state) {
    (void)state;
    enum {
        CLONES = 4999
    };
    OK("CreateUser&UserName=ann");
    OK("PutUserPolicy&UserName=ann&PolicyName=p&PolicyDocument=" ALLOW("dynamodb:*", "*"));
    struct iam_record *records = tc_arena_calloc(&fx.arena, CLONES, sizeof *records);
    for (size_t i = 0; i < CLONES; i++)
        records[i] = clone_of(entity(IAM_USER, "ann"), i, i);
    assert_int_equal(apply(records, CLONES, NULL), TC_OK);
    FAILS(IAM_LIMIT_EXCEEDED, "CreateUser&UserName=bob");

    struct iam_account *before = iam_account_ref(fx.account);
    OK("UpdateUser&UserName=USER7&NewUserName=Zed");
    assert_ptr_equal(entity(IAM_USER, "user8"),
                     iam_find_name(before, IAM_USER, TC_SLICE_LIT("user8")));
    assert_string_equal(iam_find_id(before, records[7].name)->record->name, "user7");
    assert_ptr_equal(iam_find_id(fx.account, records[7].name), entity(IAM_USER, "zed"));
    assert_null(iam_find_name(fx.account, IAM_USER, TC_SLICE_LIT("user7")));
    iam_account_unref(before);

    size_t pages = 1;
    OK("ListUsers&MaxItems=1000");
    for (; element("Marker"); pages++)
        OK("ListUsers&MaxItems=1000&Marker=%s", element("Marker"));
    assert_int_equal(pages, 5);
}

static void test_batches_and_conflicts(void **state) {
    (void)state;
    OK("CreateUser&UserName=ann");
    const struct iam_entity *ann = entity(IAM_USER, "ann");
    const struct iam_record first = clone_of(ann, 1, 1), second = clone_of(ann, 2, 1);
    assert_int_equal(apply(&first, 1, NULL), TC_OK);
    assert_int_equal(apply(&second, 1, NULL), TC_ECORRUPT);
    assert_int_equal(apply(&(struct iam_record){first.name, second.data}, 1, NULL), TC_ECORRUPT);
    assert_int_equal(apply((struct iam_record[]){first, {.name = first.name}, second}, 3, NULL),
                     TC_OK);
    assert_ptr_equal(entity(IAM_USER, "user1"), iam_find_id(fx.account, second.name));
    assert_null(iam_find_id(fx.account, first.name));
}

static void test_secrets(void **state) {
    (void)state;
    OK("CreateUser&UserName=ann");
    OK("CreateAccessKey&UserName=ann");
    const char *id = element("AccessKeyId"), *secret = element("SecretAccessKey");
    const struct iam_record record = fx.change;
    assert_null(memmem(record.data.data, record.data.len, secret, IAM_SECRET_CHARS));
    assert_true(
        tc_slice_eq(iam_find_key(fx.account, tc_slice_str(id))->secret, tc_slice_str(secret)));

    assert_int_equal(apply(&record, 1, NULL), TC_OK);
    assert_int_equal(iam_account_locked_keys(fx.account), 1);
    OK("UpdateAccessKey&UserName=ann&Status=Inactive&AccessKeyId=%s", id);
    assert_null(iam_find_key(fx.account, tc_slice_str(id)));
    OK("UpdateAccessKey&UserName=ann&Status=Active&AccessKeyId=%s", id);
    assert_int_equal(iam_account_locked_keys(fx.account), 0);

    const struct iam_record moved[] = {{.name = record.name},
                                       clone_of(entity(IAM_USER, "ann"), 1, 1)};
    assert_int_equal(apply(moved, 2, fx.ring), TC_OK);
    assert_int_equal(iam_find_key(fx.account, tc_slice_str(id))->secret.len, 0);
}

static void test_damaged_records_load_or_are_rejected(void **state) {
    (void)state;
    OK("CreateUser&UserName=ann&PermissionsBoundary=" ADMINISTRATOR);
    OK("PutUserPolicy&UserName=ann&PolicyName=p&PolicyDocument=" ALLOW("dynamodb:*", "*"));
    OK("CreateAccessKey&UserName=ann");
    uint8_t *bytes = (uint8_t *)fx.change.data.data;
    for (size_t bit = 0; bit < fx.change.data.len * 8; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        tc_err err = apply(&fx.change, 1, fx.ring);
        assert_true(err == TC_OK || err == TC_ECORRUPT);
        iam_caller_free(iam_caller_new(fx.account, iam_find_id(fx.account, fx.change.name)));
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}

/* Apply the last change again, with the first occurrence of `from` overwritten by `to`. */
static void expect_rejected(const char *from, const char *to) {
    const struct iam_record record = {fx.change.name, tc_arena_dup(&fx.arena, fx.change.data)};
    const struct tc_slice damage = tc_slice_str(to);
    void *at = memmem(record.data.data, record.data.len, from, strlen(from));
    TC_ASSERT(at != NULL && damage.len == strlen(from));
    assert_int_equal(apply(&record, 1, fx.ring), TC_OK);
    memcpy(at, damage.data, damage.len);
    if (apply(&record, 1, fx.ring) != TC_ECORRUPT)
        fail_msg("a record with %s in place of %s was not rejected", to, from);
}

/* Loading an entity without its invalid policy or statement would lift a denial. */
static void test_an_invalid_field_rejects_the_record(void **state) {
    (void)state;
    static const char *const requests[] = {"PutUserPolicy&UserName=ann",
                                           "PutGroupPolicy&GroupName=staff",
                                           "PutRolePolicy&RoleName=job", "CreatePolicy"};
    static const char *const damages[][2] = {{"Deny", "Denx"},
                                             {"Effect", "Effecx"},
                                             {"Action", "Actiox"},
                                             {"Resource", "Resourcx"},
                                             {"Condition", "Conditiox"},
                                             {"Bool", "Boox"},
                                             {"2012-10-17", "2012-10-16"},
                                             {"]}", "] "}};
    const char *policy = POLICY({
        "Effect" : "Deny",
        "Action" : "*",
        "Resource" : "*",
        "Condition" : {"Bool" : {"aws:SecureTransport" : "false"}}
    });
    OK("CreateUser&UserName=ann&Path=/home/");
    expect_rejected("/home/", "xhome/");
    OK("CreateGroup&GroupName=staff");
    OK("CreateRole&RoleName=job&AssumeRolePolicyDocument=" TRUST("000000000000"));
    expect_rejected("Principal", "Principax");
    for (size_t i = 0; i < IAM__COUNT(requests); i++) {
        OK("%s&PolicyName=p&PolicyDocument=%s", requests[i], policy);
        for (size_t d = 0; d < IAM__COUNT(damages); d++)
            expect_rejected(damages[d][0], damages[d][1]);
    }
    expect_rejected("v1", "v2"); /* the managed policy lacks its default version */
}

int account_tests(void) {
    const struct CMUnitTest tests[] = {
        TEST(test_a_full_account_shares_its_entities),
        TEST(test_batches_and_conflicts),
        TEST(test_secrets),
        TEST(test_an_invalid_field_rejects_the_record),
        TEST(test_damaged_records_load_or_are_rejected),
    };
    return cmocka_run_group_tests_name("account", tests, NULL, NULL);
}
