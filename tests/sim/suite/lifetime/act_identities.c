/* IAM users, their access keys and their sessions, which must survive everything that tables do. */
#include "base/probe.h"
#include "sim/suite/client/client.h"
#include "sim/suite/lifetime/act_encryption.h"
#include "sim/suite/lifetime/world.h"

#define IAM "Version=2010-05-08&Action="
#define STS "Version=2011-06-15&Action="

enum {
    USERS_MAX = 6,
    PROPAGATION_MS = 10000,
    SESSION_S = 129600,
    EXPIRY_MARGIN_MS = 300000, /* longer than a call and its retries */
};

struct user {
    char name[LIFE_NAME_BYTES];
    struct suite_key key, session;
    uint64_t created_ms;
    uint64_t session_ends_ms; /* 0: there is no session */
    bool revoked;
};

static struct user users[USERS_MAX];
static size_t user_count;

static void read_element(const struct life_call *c, const char *start_tag, char *ret_text,
                         size_t size) {
    struct tc_slice rest = tc_buf_slice(&c->response);
    while (rest.len > 0 && !tc_slice_eq(tc_slice_cut(&rest, '>'), tc_slice_str(start_tag))) {
    }
    const struct tc_slice text = tc_slice_cut(&rest, '<');
    snprintf(ret_text, size, "%.*s", TC_SLICE_ARGS(text));
}

static void read_key(const struct life_call *c, struct suite_key *ret_key) {
    read_element(c, "<AccessKeyId", ret_key->id, sizeof ret_key->id);
    read_element(c, "<SecretAccessKey", ret_key->secret, sizeof ret_key->secret);
    read_element(c, "<SessionToken", ret_key->token, sizeof ret_key->token);
}

static void create_user(struct life_call *c) {
    struct user *u = &users[user_count];
    snprintf(u->name, sizeof u->name, "user-%u", ++life.names);
    (void)life_query(c, &suite_root_user, "iam", IAM "CreateUser&UserName=%s", u->name);
    (void)life_call_require(c, "EntityAlreadyExists");
    if (!life_query(c, &suite_root_user, "iam", IAM "CreateAccessKey&UserName=%s", u->name)) {
        (void)life_call_require(c, "LimitExceeded"); /* the responses with both keys were lost */
        return;
    }
    read_key(c, &u->key);
    u->created_ms = life_now_ms();
    user_count++;
}

/* A valid key may be unknown only while it is new. */
static bool call_as(struct life_call *c, const struct user *u, const struct suite_key *key,
                    const char *form) {
    while (!life_query(c, key, "sts", STS "%s", form) && life_ok() &&
           c->span.from_ms < u->created_ms + PROPAGATION_MS)
        life_sleep_ms(200);
    return life_call_require(c, NULL);
}

static void start_session(struct life_call *c, struct user *u) {
    char form[64];
    snprintf(form, sizeof form, "GetSessionToken&DurationSeconds=%d", SESSION_S);
    if (!call_as(c, u, &u->key, form))
        return;
    read_key(c, &u->session);
    u->session_ends_ms = life_now_ms() + SESSION_S * UINT64_C(1000);
}

static void revoke_key(struct life_call *c, struct user *u) {
    (void)life_query(c, &suite_root_user, "iam", IAM "DeleteAccessKey&UserName=%s&AccessKeyId=%s",
                     u->name, u->key.id);
    u->revoked = life_call_require(c, "NoSuchEntity");
}

/* A router that cannot reach the system tables may still accept a revoked key. */
static void await_rejection(struct life_call *c, const struct suite_key *key, const char *error) {
    const uint64_t since_ns = life.suite->now_ns;
    while (life_query(c, key, "sts", STS "GetCallerIdentity") &&
           life_poll(since_ns, "the key %s still works", key->id)) {
    }
    if (!life_call_contains(c, error))
        (void)life_call_require(c, NULL);
}

static void check_key(struct life_call *c, const struct user *u, const struct suite_key *key) {
    if (u->revoked)
        await_rejection(c, key, "InvalidClientTokenId");
    else if (call_as(c, u, key, "GetCallerIdentity") && !life_call_contains(c, u->name))
        suite_fail(life.suite, "the key %s does not belong to %s", key->id, u->name);
}

void life_check_identities(void) {
    struct life_call c = {0};
    for (const struct user *u = users; u < users + user_count && life_ok(); u++) {
        TC_PROBE("lifetime: an access key is checked");
        check_key(&c, u, &u->key);
        if (life_now_ms() + EXPIRY_MARGIN_MS < u->session_ends_ms)
            check_key(&c, u, &u->session);
        else if (u->session_ends_ms != 0 && life_now_ms() > u->session_ends_ms)
            await_rejection(&c, &u->session, "ExpiredToken");
    }
    life_call_deinit(&c);
}

void life_act_change_identities(void) {
    struct life_call c = {0};
    if (life_has_root_key() && user_count < USERS_MAX)
        create_user(&c);
    struct user *u = user_count > 0 ? &users[life_below(user_count)] : NULL;
    if (u && !u->revoked) {
        start_session(&c, u);
        if (life_one_in(3))
            revoke_key(&c, u);
    }
    life_call_deinit(&c);
    life_check_identities();
}
