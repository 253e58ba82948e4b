#include "sim/suite/scenario/bank.h"

#include "base/assert.h"
#include "engine/store/store_private.h"
#include "sim/suite/admin/query.h"
#include "sim/suite/client/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    ACCOUNTS = 8,
    COUNTS = 2 * ACCOUNTS, /* each account's transfers, then each account's single writes */
    TELLERS = 8,
    OVERDRAFT = 9, /* an account with this much debt cannot send money */
    KEPT = 64,     /* earlier reads that each new one is compared with */
    RECENT = 32,   /* tokens that a second request may reuse */
    AMOUNT_MAX = 9,
    TIMEOUT_MIN_MS = 150,
    TIMEOUT_MAX_MS = 2500,
};

struct statement {
    uint64_t counts[COUNTS];
};

#define TOKEN_WINDOW_NS (540 * SUITE_S) /* a minute less than a token lasts, for retries */

struct transfer {
    uint32_t from, to;
    int amount;
    bool checks;   /* it also has a condition on a third account */
    bool reversed; /* the first two actions are swapped */
};

struct token {
    struct transfer first;
    uint64_t sent_ns;
    bool reused;    /* a second, different request was sent with it */
    bool committed; /* one of its requests has succeeded */
};

static struct bank {
    bool open;
    struct tc_prng prngs[TELLERS]; /* one stream per client */
    struct tc_prng throttle_prng;
    uint64_t begun[COUNTS];               /* upper bound of each counter */
    struct statement acknowledged, known; /* lower bounds; known also includes observed counts */
    struct statement kept[KEPT];
    uint64_t reads;
    struct tc_buf tokens; /* of struct token, by number */
} bank;

struct teller {
    struct suite *suite;
    struct tc_prng *prng;
    uint32_t from, to;
    bool committed;  /* counted once, even if it is sent again */
    bool too_late;   /* the token's other request had succeeded before this one was sent */
    uint64_t number; /* of its token */
    struct tc_buf body;
    struct statement known; /* when the read began */
    uint32_t account;       /* for single-item requests */
};

static void send_next_request(struct suite *s, void *arg);

static const char *table_of(uint32_t account) {
    return account % 2 ? "bank" : "suite";
}

static void put_key(struct tc_buf *b, uint32_t account) {
    suite_client_json(b,
                      "\"TableName\":\"%s\",\"Key\":{\"pk\":{\"S\":\"account%u\"},\"sk\":{\"S\":"
                      "\"a\"}}",
                      table_of(account), account);
}

static void finish_request(struct teller *t) {
    struct suite *s = t->suite;
    tc_buf_deinit(&t->body);
    s->clients->in_flight--;
    suite_after(s, 1 + tc_prng_below(t->prng, s->swarm.think_ns), send_next_request, t->prng);
    free(t);
}

/* ---- statements */

static const char *const names[] = {"moves", "touches"};

static void check_count(struct suite *s, uint32_t i, uint64_t count, uint64_t known) {
    const char *name = names[i / ACCOUNTS];
    uint32_t account = i % ACCOUNTS;
    if (count < known)
        suite_fail(s, "account %u shows %lu %s, but %lu were already acknowledged or read", account,
                   (unsigned long)count, name, (unsigned long)known);
    if (count > bank.begun[i])
        suite_fail(s, "account %u shows %lu %s, but only %lu can have succeeded", account,
                   (unsigned long)count, name, (unsigned long)bank.begun[i]);
    if (count > bank.known.counts[i])
        bank.known.counts[i] = count;
}

/* Check one account. `item` is empty if the account does not exist. */
static void check_account(struct suite *s, uint32_t account, struct tc_slice item,
                          const struct statement *known, struct statement *ret_now) {
    for (uint32_t i = account; i < COUNTS; i += ACCOUNTS) {
        bool negative = false;
        ret_now->counts[i] = suite_item_number(item, names[i / ACCOUNTS], &negative);
        check_count(s, i, ret_now->counts[i], known->counts[i]);
    }
    suite_trace(s, "bank: account %u had %lu moves, %lu touches", account,
                (unsigned long)ret_now->counts[account],
                (unsigned long)ret_now->counts[account + ACCOUNTS]);
}

/* Return true if all counters of one statement are at least those of the other. */
static bool are_ordered(const struct statement *a, const struct statement *b) {
    bool less = false, more = false;
    for (uint32_t i = 0; i < COUNTS; i++) {
        less = less || a->counts[i] < b->counts[i];
        more = more || a->counts[i] > b->counts[i];
    }
    return !less || !more;
}

/* {"Responses":[{"Item":{...}},{}]}: items are flat. */
static void check_statement(struct suite *s, struct tc_slice body, const struct statement *known) {
    struct statement now = {0};
    int64_t money = 0;
    const uint8_t *end = body.data + body.len;
    const uint8_t *at = memmem(body.data, body.len, "[", 1);
    for (uint32_t i = 0; i < ACCOUNTS; i++) {
        TC_ASSERT(at != NULL);
        bool missing = at[1] == '{' && at[2] == '}', negative = false;
        const uint8_t *stop = missing ? at + 3 : memmem(at, (size_t)(end - at), "}}}", 3);
        TC_ASSERT(stop != NULL);
        struct tc_slice item = tc_slice(at, missing ? 0 : (size_t)(stop - at));
        uint64_t amount = suite_item_number(item, "money", &negative);
        money += negative ? -(int64_t)amount : (int64_t)amount;
        check_account(s, i, item, known, &now);
        at = missing ? stop : stop + 3;
    }
    if (money != 0)
        suite_fail(s, "the balances add up to %ld instead of 0", (long)money);
    for (size_t i = 0; i < KEPT && i < bank.reads; i++)
        if (!are_ordered(&now, &bank.kept[i]))
            suite_fail(s, "two reads of all accounts contradict each other");
    bank.kept[bank.reads++ % KEPT] = now;
}

static void on_all_accounts_read(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct teller *t = user;
    if (outcome == OUTCOME_OK)
        check_statement(t->suite, body, &t->known);
    finish_request(t);
}

static void put_statement(struct tc_buf *b) {
    suite_client_json(b, "{\"TransactItems\":[");
    for (uint32_t i = 0; i < ACCOUNTS; i++) {
        suite_client_json(b, "%s{\"Get\":{", i ? "," : "");
        put_key(b, i);
        suite_client_json(b, "}}");
    }
    suite_client_json(b, "]}");
}

/* ---- one account, by a plain strong read */

static void on_account_read(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct teller *t = user;
    struct statement now;
    if (outcome == OUTCOME_OK)
        check_account(t->suite, t->account, body, &t->known, &now);
    finish_request(t);
}

/* ---- a consistent Scan of one table, checked as separate reads of its accounts */

static void on_scanned(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct teller *t = user;
    struct tc_slice items[ACCOUNTS] = {0};
    struct statement now;
    const uint8_t *end = body.data + body.len;
    const uint8_t *at =
        outcome == OUTCOME_OK ? memmem(body.data, body.len, "\"Items\":[", 9) : NULL;
    TC_ASSERT(at != NULL || outcome != OUTCOME_OK);
    for (at = at ? at + 9 : end; at < end && *at == '{'; at += *at == ',') {
        const uint8_t *stop = memmem(at, (size_t)(end - at), "}}", 2);
        const uint8_t *name = memmem(at, (size_t)(end - at), "\"account", 8);
        TC_ASSERT(stop != NULL && name != NULL && name < stop && name[8] - '0' < ACCOUNTS);
        items[name[8] - '0'] = tc_slice(at, (size_t)(stop + 1 - at));
        at = stop + 2;
    }
    for (uint32_t i = 1; i < ACCOUNTS && outcome == OUTCOME_OK; i += 2)
        if (items[i].len > 0 ||
            !suite_contains(body, "LastEvaluatedKey")) /* a slow page is short */
            check_account(t->suite, i, items[i], &t->known, &now);
    finish_request(t);
}

/* ---- a single write to one account */

static void count_acknowledged(uint32_t i) {
    if (++bank.acknowledged.counts[i] > bank.known.counts[i])
        bank.known.counts[i] = bank.acknowledged.counts[i];
}

static void on_touched(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct teller *t = user;
    (void)body;
    if (outcome == OUTCOME_OK)
        count_acknowledged(t->account + ACCOUNTS);
    else if (outcome != OUTCOME_UNKNOWN)
        bank.begun[t->account + ACCOUNTS]--;
    finish_request(t);
}

static void touch_account(struct teller *t) {
    suite_client_json(&t->body, "{");
    put_key(&t->body, t->account);
    suite_client_json(&t->body, ",\"UpdateExpression\":\"ADD touches :one\","
                                "\"ExpressionAttributeValues\":{\":one\":{\"N\":\"1\"}}}");
    bank.begun[t->account + ACCOUNTS]++;
    suite_call(t->suite, "UpdateItem", tc_buf_slice(&t->body), on_touched, t);
}

/* ---- transfers */

static void send_transfer(struct teller *t);

static uint64_t token_count(void) {
    return bank.tokens.len / sizeof(struct token);
}

static struct token *token_at(uint64_t number) {
    return (struct token *)(void *)bank.tokens.data + number;
}

/* At most one request succeeds under a token, and a later one gets the mismatch error. */
static void check_token(struct teller *t, enum suite_outcome outcome, struct tc_slice body) {
    static const char error[] = "IdempotentParameterMismatch";
    struct token *token = token_at(t->number);
    bool mismatch = body.len > 0 && memmem(body.data, body.len, error, strlen(error)) != NULL;
    bool unsigned_request = body.len > 0 && memmem(body.data, body.len, "Signature", 9) != NULL;
    if (outcome == OUTCOME_OK && token->committed && !t->committed)
        suite_fail(t->suite, "two different requests succeeded with token %lu",
                   (unsigned long)t->number);
    else if (outcome != OUTCOME_UNKNOWN && !unsigned_request &&
             (mismatch ? !token->reused : t->too_late))
        suite_fail(t->suite, "wrong response for token %lu, which was %s: %.*s",
                   (unsigned long)t->number, token->reused ? "reused" : "not reused",
                   TC_SLICE_ARGS(body));
    token->committed = token->committed || outcome == OUTCOME_OK;
}

/* Retry with the same token until the outcome is known. The outcome is then final: a rejected
 * transfer must never become visible. */
static void on_transfer_response(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct teller *t = user;
    struct suite *s = t->suite;
    suite_trace(s, "bank: transfer %lu, %u to %u: outcome %d", (unsigned long)t->number, t->from,
                t->to, (int)outcome);
    check_token(t, outcome, body);
    if (outcome == OUTCOME_OK && !t->committed) {
        count_acknowledged(t->from);
        count_acknowledged(t->to);
        t->committed = true;
        s->clients->ok++;
    } else if (outcome != OUTCOME_OK && outcome != OUTCOME_UNKNOWN) {
        if (t->committed)
            suite_fail(s, "transfer %lu succeeded, but its retry was rejected: %.*s",
                       (unsigned long)t->number, (int)body.len, (const char *)body.data);
        bank.begun[t->from]--;
        bank.begun[t->to]--;
    }
    if (outcome == OUTCOME_UNKNOWN ? !t->committed || !s->clients->stopping
                                   : outcome == OUTCOME_OK && tc_prng_below(t->prng, 8) == 0)
        send_transfer(t);
    else
        finish_request(t);
}

/* Some clients time out while the router is still working on the request. */
static void send_transfer(struct teller *t) {
    struct suite *s = t->suite;
    uint64_t timeout_ns = SUITE_CALL_TIMEOUT_NS;
    if (!s->faults_ended && tc_prng_below(t->prng, 3) == 0)
        timeout_ns = tc_prng_between(t->prng, TIMEOUT_MIN_MS, TIMEOUT_MAX_MS) * SUITE_MS;
    suite_call_with_timeout(s, timeout_ns, "TransactWriteItems", tc_buf_slice(&t->body),
                            on_transfer_response, t);
}

static void put_update(struct tc_buf *b, uint32_t account, int amount) {
    suite_client_json(b, "{\"Update\":{");
    put_key(b, account);
    if (amount < 0)
        suite_client_json(b,
                          ",\"ConditionExpression\":\"attribute_not_exists(money) OR money > :o\"");
    suite_client_json(b,
                      ",\"UpdateExpression\":\"ADD money :a, moves :one\","
                      "\"ExpressionAttributeValues\":{\":a\":{\"N\":\"%d\"},\":one\":{\"N\":\"1\"}",
                      amount);
    if (amount < 0)
        suite_client_json(b, ",\":o\":{\"N\":\"-%d\"}", OVERDRAFT);
    suite_client_json(b, "}}}");
}

static void put_transfer(struct tc_buf *b, uint64_t number, const struct transfer *x) {
    suite_client_json(b, "{\"ClientRequestToken\":\"t%lu\",\"TransactItems\":[",
                      (unsigned long)number);
    put_update(b, x->reversed ? x->to : x->from, x->reversed ? x->amount : -x->amount);
    suite_client_json(b, ",");
    put_update(b, x->reversed ? x->from : x->to, x->reversed ? -x->amount : x->amount);
    if (x->checks) {
        suite_client_json(b, ",{\"ConditionCheck\":{");
        put_key(b, (x->from + 3) % ACCOUNTS);
        suite_client_json(b, ",\"ConditionExpression\":\"attribute_not_exists(nothing)\"}}");
    }
    suite_client_json(b, "]}");
}

/* Turn x into a second request under a recent token, whose first request may still be running. It
 * has either the same actions in another order or unrelated ones. False: no token was chosen. */
static bool reuse_token(struct teller *t, struct transfer *x) {
    struct suite *s = t->suite;
    uint64_t back = tc_prng_below(t->prng, 2) ? 0 : tc_prng_below(t->prng, RECENT);
    if (back >= token_count())
        return false;
    t->number = token_count() - 1 - back;
    struct token *token = token_at(t->number);
    if (token->reused || s->now_ns > token->sent_ns + TOKEN_WINDOW_NS)
        return false;
    token->reused = true;
    t->too_late = token->committed;
    if (tc_prng_below(t->prng, 2)) {
        *x = token->first;
        x->reversed = true;
    } else {
        x->amount = token->first.amount % AMOUNT_MAX + 1;
    }
    return true;
}

static void start_transfer(struct teller *t) {
    struct suite *s = t->suite;
    struct transfer x = {.from = t->from, .amount = (int)tc_prng_below(t->prng, AMOUNT_MAX) + 1};
    x.to = (x.from + 1 + (uint32_t)tc_prng_below(t->prng, ACCOUNTS - 1)) % ACCOUNTS;
    x.checks = (x.from + 3) % ACCOUNTS != x.to && tc_prng_below(t->prng, 3) == 0;
    if (tc_prng_below(t->prng, 6) != 0 || !reuse_token(t, &x)) {
        const struct token token = {.first = x, .sent_ns = s->now_ns};
        t->number = token_count();
        tc_buf_append(&bank.tokens, &token, sizeof token);
    }
    t->from = x.from;
    t->to = x.to;
    put_transfer(&t->body, t->number, &x);
    bank.begun[t->from]++;
    bank.begun[t->to]++;
    send_transfer(t);
}

static void send_next_request(struct suite *s, void *arg) {
    if (s->clients->stopping)
        return;
    struct teller *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    t->suite = s;
    t->prng = arg;
    t->known = bank.known;
    t->from = t->account = (uint32_t)tc_prng_below(t->prng, ACCOUNTS);
    s->clients->in_flight++;
    /* Half of the seeds mostly read, half mostly write. */
    uint64_t roll = s->seed / 2 % 2 && tc_prng_below(t->prng, 2) ? 5 : tc_prng_below(t->prng, 10);
    if (roll < 5) {
        start_transfer(t);
    } else if (roll < 7) {
        put_statement(&t->body);
        suite_call(s, "TransactGetItems", tc_buf_slice(&t->body), on_all_accounts_read, t);
    } else if (roll == 7) {
        touch_account(t);
    } else if (roll == 8) {
        suite_call(s, "Scan", TC_SLICE_LIT("{\"TableName\":\"bank\",\"ConsistentRead\":true}"),
                   on_scanned, t);
    } else {
        suite_client_json(&t->body, "{\"ConsistentRead\":true,");
        put_key(&t->body, t->account);
        suite_client_json(&t->body, "}");
        suite_call(s, "GetItem", tc_buf_slice(&t->body), on_account_read, t);
    }
}

/* ---- the second table */

bool __real_store__overload_admits(struct replica *r);
bool __wrap_store__overload_admits(struct replica *r);

/* In a third of the seeds, storage nodes sometimes throttle requests to the second table, as
 * overloaded nodes do. This includes retries of requests that have already taken effect. */
bool __wrap_store__overload_admits(struct replica *r) {
    struct suite *s = suite_current;
    if (bank.open && !s->faults_ended && s->seed % 3 == 0 &&
        strcmp(r->desc->table_name, "bank") == 0 && tc_prng_chance(&bank.throttle_prng, 1, 4))
        return false;
    return __real_store__overload_admits(r);
}

static void on_table_active(struct suite *s) {
    bank.open = true;
    for (uint32_t i = 0; i < TELLERS; i++) {
        struct tc_prng *prng = &bank.prngs[i];
        *prng = sim_stream(s->seed, "teller", i);
        suite_after(s, tc_prng_below(prng, s->swarm.think_ns), send_next_request, prng);
    }
}

void suite_bank_begin(struct suite *s) {
    tc_buf_deinit(&bank.tokens);
    bank = (struct bank){.throttle_prng = sim_stream(s->seed, "throttle", 0)};
    suite_table_create(s, "bank", on_table_active);
}

bool suite_bank_is_open(void) {
    return bank.open;
}

/* ---- the final check */

static enum suite_outcome last_outcome;
static struct tc_buf last_body;

static void on_final_read(void *user, enum suite_outcome outcome, struct tc_slice body) {
    (void)user;
    last_outcome = outcome;
    tc_buf_append_slice(&last_body, body);
}

static bool has_final_response(struct suite *s) {
    (void)s;
    return last_body.len > 0;
}

void suite_bank_check(struct suite *s) {
    struct tc_buf body = {0};
    const struct statement known = bank.known;
    tc_buf_clear(&last_body);
    put_statement(&body);
    suite_call(s, "TransactGetItems", tc_buf_slice(&body), on_final_read, NULL);
    if (!suite_run_until(s, 20 * SUITE_S, has_final_response) || last_outcome != OUTCOME_OK)
        suite_fail(s, "reading all accounts failed after the faults ended: %.*s",
                   (int)last_body.len, (const char *)last_body.data);
    else
        check_statement(s, tc_buf_slice(&last_body), &known);
    if (bank.reads == 0)
        suite_fail(s, "the accounts were never read");
    tc_buf_deinit(&body);
}
