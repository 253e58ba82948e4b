/* `tercet transactions`: items that are locked by transactions, the oldest first. */
#include "base/sort.h"
#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct row {
    const Tercet__Pb__ReplicaInfo *leader;
    const Tercet__Pb__TxnLockInfo *lock;
};

static int by_age(const void *a, const void *b) {
    uint64_t x = ((const struct row *)a)->lock->age_ms, y = ((const struct row *)b)->lock->age_ms;
    return (x < y) - (x > y);
}

static void print_row(const struct records *records, const struct row *r, bool json) {
    const char *name = records_table_name(records, r->leader->partition->table_id);
    uint64_t group_id = r->leader->partition->group_id;
    double age_s = (double)r->lock->age_ms / 1e3;
    char key[GROUPS_KEY_TEXT_BYTES];
    groups_key_text(proto_slice(r->lock->key), key);
    if (!json) {
        printf("%-24s %10" PRIu64 " %9.3f s  %s\n", name, group_id, age_s, key);
        return;
    }
    emit_object(NULL);
    emit_text("table", name);
    emit_uint("gid", group_id);
    emit_fixed("age_s", age_s, 3);
    emit_text("item", key);
    emit_end();
}

static void print_locks(const struct groups *g, const struct records *records, bool json) {
    size_t count = 0, shown = 0;
    uint64_t all = 0;
    for (size_t i = 0; i < g->count; i++)
        count += g->at[i].leader ? g->at[i].leader->n_txn_locks : 0;
    struct row *rows = calloc(count + 1, sizeof *rows);
    for (size_t i = 0; rows && i < g->count; i++) {
        const Tercet__Pb__ReplicaInfo *leader = g->at[i].leader;
        all += leader ? leader->txn_lock_count : 0;
        for (size_t k = 0; leader && k < leader->n_txn_locks; k++)
            rows[shown++] = (struct row){leader, leader->txn_locks[k]};
    }
    tc_sort(rows, shown, sizeof *rows, by_age);
    if (json)
        emit_array(NULL);
    else
        printf("%-24s %10s %11s  %s\n", "TABLE", "GROUP", "AGE", "ITEM");
    for (size_t i = 0; i < shown; i++)
        print_row(records, &rows[i], json);
    if (json)
        emit_end();
    else if (all == 0)
        printf("none: no item is locked\n");
    else if (all > shown)
        printf("and %" PRIu64 " more recent locks\n", all - shown);
    free(rows);
}

static int run_transactions(const struct command_call *call) {
    struct view v;
    TC_IGNORE(view_open(&v, call->cluster)); /* the records only supply table names */
    print_locks(&v.groups, &v.records, call->json);
    view_close(&v);
    return v.all_responded ? 0 : 1;
}

const struct command transactions_command = {
    .name = "transactions",
    .summary = "List the items that transactions have locked.",
    .usage = "transactions [options]",
    .description =
        "List the items that are locked by transactions, oldest first. A locked item "
        "rejects other writes. A lock normally lasts a few milliseconds, or about 4 "
        "seconds if the router that took it has died. If a lock is older than that, its "
        "transaction is waiting for an unavailable group: see docs/runbooks/stuck-transaction.md.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tA storage node is unreachable.",
    .access = COMMAND_READS_CLUSTER,
    .run = run_transactions,
};
