/* A quorum is lost during transactions (docs/runbooks/lost-quorum.md).
 *
 * The model has no lost writes, so the transactions use two tables of their own. Each one adds its
 * bit to several accounts, which shows exactly where it is applied. */
#include "base/probe.h"
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ACCOUNTS = 8,
    TRANSACTIONS = 24,
    SAFE_TRANSACTIONS = 4, /* these reach every replica */
};

struct ledger {
    char tables[2][LIFE_NAME_BYTES];
    uint32_t written[ACCOUNTS]; /* the bits of the transactions that wrote the account */
};

struct findings {
    uint32_t applied; /* to any account */
    uint32_t torn;
    uint32_t bits[ACCOUNTS];
};

static void transact(struct ledger *l, uint32_t number) {
    struct life_call c = {0};
    struct tc_buf actions = {0};
    uint32_t account = life_below(ACCOUNTS);
    for (uint32_t n = 2 + life_below(2); n > 0; n--) {
        account = (account + 1 + life_below(3)) % ACCOUNTS;
        l->written[account] |= 1U << number;
        tc_buf_printf(
            &actions,
            "{\"Update\":{\"TableName\":\"%s\",\"Key\":{\"k\":{\"N\":\"%u\"}},\"UpdateExpression\":"
            "\"ADD v :v\",\"ExpressionAttributeValues\":{\":v\":{\"N\":\"%u\"}}}}%s",
            l->tables[account % 2], account, 1U << number, n > 1 ? "," : "");
    }
    (void)life_call(&c, "TransactWriteItems",
                    "{'ClientRequestToken':'%s-%u','TransactItems':[%.*s]}", l->tables[0], number,
                    TC_SLICE_ARGS(tc_buf_slice(&actions)));
    (void)life_call_require(&c, /* already= */ NULL);
    life_call_deinit(&c);
    tc_buf_deinit(&actions);
}

static struct findings read_accounts(const struct ledger *l) {
    struct life_call c = {0};
    struct findings f = {0};
    uint32_t missing = 0;
    for (uint32_t account = 0; account < ACCOUNTS; account++) {
        (void)life_call(&c, "GetItem",
                        "{'TableName':'%s','Key':{'k':{'N':'%u'}},'ConsistentRead':true}",
                        l->tables[account % 2], account);
        (void)life_call_require(&c, /* already= */ NULL);
        f.bits[account] = (uint32_t)suite_json_u64(tc_buf_slice(&c.response), "Item.v.N");
        f.applied |= f.bits[account];
        missing |= f.bits[account] ^ l->written[account];
    }
    life_call_deinit(&c);
    f.torn = f.applied & missing;
    return f;
}

static int count_torn(struct tc_slice json) {
    struct tc_slice rest = suite_json_get(json, "transactions"), one;
    int count = 0;
    while ((one = suite_json_next(&rest)).len > 0)
        count += suite_json_is(one, "torn", "true");
    return count;
}

/* Return true if the exit status is right for a check that has found `torn` transactions. */
static bool reports(int status, const struct tc_buf *out, int torn) {
    const struct tc_slice json = tc_buf_slice(out);
    return suite_json_get(json, "transactions").len > 0 && count_torn(json) == torn &&
           status == (torn > 0 || suite_json_is(json, "complete", "false"));
}

/* Return the transactions that a listed one can be: it must name each account that has the write as
 * applied, and no other. */
static uint32_t match_items(const struct ledger *l, const struct findings *f,
                            struct tc_slice items) {
    uint32_t matches = f->torn, listed = 0;
    for (struct tc_slice item; (item = suite_json_next(&items)).len > 0;) {
        const uint64_t account = suite_json_u64(item, "key") % ACCOUNTS;
        listed |= 1U << account;
        matches &= suite_json_is(item, "table", l->tables[account % 2]) ? l->written[account] : 0;
        matches &= suite_json_is(item, "applied", "true") ? f->bits[account] : ~f->bits[account];
    }
    for (uint32_t account = 0; account < ACCOUNTS; account++)
        if ((listed >> account & 1) == 0)
            matches &= ~f->bits[account];
    return matches;
}

static bool lists_items(const struct ledger *l, const struct findings *f, struct tc_slice json) {
    struct tc_slice rest = suite_json_get(json, "transactions"), one;
    uint32_t matched = 0;
    while ((one = suite_json_next(&rest)).len > 0)
        if (suite_json_is(one, "torn", "true"))
            matched |= match_items(l, f, suite_json_get(one, "items"));
    return matched == f->torn;
}

static void undo(const char *command, struct tc_buf *out) {
    char plan[20];
    TC_PROBE("lifetime: torn transactions are undone");
    snprintf(plan, sizeof plan, "0%.*s", TC_SLICE_ARGS(suite_json_get(tc_buf_slice(out), "plan")));
    TC_IGNORE(tc_fs_mkdir(sim_fs_fs(life_storage_node(0)->fs), "scratch")); /* it may exist */
    if (!reports(life_tool(out, "%s --apply=%s", command, plan + 1), out, 0))
        suite_fail(life.suite, "tercet recover undoes nothing: %.*s",
                   TC_SLICE_ARGS(tc_buf_slice(out)));
}

static void list_and_undo(const struct ledger *l, uint64_t since_ms) {
    const struct findings before = read_accounts(l);
    const int torn = __builtin_popcount(before.torn);
    struct tc_buf out = {0};
    char command[240];
    snprintf(command, sizeof command,
             "recover --json --transactions %" PRIu64
             " --archive dir:archive --root-key=sim --directory scratch %s",
             since_ms / 1000, life_tool_cluster());
    if (!reports(life_tool(&out, "%s", command), &out, torn) ||
        !lists_items(l, &before, tc_buf_slice(&out)))
        suite_fail(life.suite, "%d transactions are torn, but tercet recover says: %.*s", torn,
                   TC_SLICE_ARGS(tc_buf_slice(&out)));
    /* A recent gap in any table's log could hide an item, and then no undo is offered. */
    const bool is_refused = suite_json_is(tc_buf_slice(&out), "complete", "false") &&
                            suite_json_is(tc_buf_slice(&out), "possible", "false");
    if (torn > 0 && !is_refused)
        undo(command, &out);
    const struct findings after = read_accounts(l);
    if ((after.torn != 0 && !is_refused) || (~after.applied & ((1U << SAFE_TRANSACTIONS) - 1)) != 0)
        suite_fail(life.suite, "after the undo, transactions %#x are applied and %#x are torn",
                   after.applied, after.torn);
    tc_buf_deinit(&out);
}

void life_act_recover_under_transactions(void) {
    const size_t survivor = life_below(3);
    struct ledger l = {0};
    uint32_t number = 0;
    life_prepare_disaster();
    life_await_backups();
    for (size_t i = 0; i < 2; i++)
        life_create_scratch_table(l.tables[i]);
    while (number < SAFE_TRANSACTIONS)
        transact(&l, number++);
    life_await_archive();
    const uint64_t lost_ms = life_now_ms();
    life_stop(life_storage_node(survivor));
    while (number < TRANSACTIONS - 2) {
        life_sleep_ms(life_below(150));
        transact(&l, number++);
    }
    life_lose_other_disks(survivor);
    life_start(life_storage_node(survivor));
    life_recover_from(survivor, "");
    life_heal();
    life_await_healing();
    while (number < TRANSACTIONS)
        transact(&l, number++);
    list_and_undo(&l, lost_ms);
    for (size_t i = 0; i < 2; i++)
        (void)life_drop_table(l.tables[i]);
    life_check_tables();
    life_streams_recovered(lost_ms);
}
