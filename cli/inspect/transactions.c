/* `tercet transactions`: items that are locked by transactions, the oldest first. */
#include "cli/commands.h"
#include "admin/groups.h"
#include "cli/common/json.h"
#include "proto/bytes.h"
#include "admin/records.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static const char usage[] =
    "usage: tercet transactions [options]   items that are locked by transactions, the oldest "
    "first\n"
    "\n"
    "  A lock lasts some milliseconds, or about 4 s if the router that made it has died. Until "
    "then\n"
    "  the item refuses writes. One that is older waits for a group that does not answer:\n"
    "  docs/runbooks/stuck-transaction.md\n\n";

struct row {
    const Tercet__Pb__ReplicaInfo *leader;
    const Tercet__Pb__TxnLockInfo *lock;
};

static int by_age(const void *a, const void *b) {
    uint64_t x = ((const struct row *)a)->lock->age_ms, y = ((const struct row *)b)->lock->age_ms;
    return (x < y) - (x > y);
}

static void print_row(const struct cluster *c, const struct records *records, const struct row *r,
                      bool first) {
    const char *name = records_table_name(records, r->leader->partition->table_id);
    uint64_t group_id = r->leader->partition->group_id;
    char key[GROUPS_KEY_TEXT_BYTES];
    groups_key_text(proto_slice(r->lock->key), key);
    if (!c->json) {
        printf("%-24s %7" PRIu64 " %9.3f s  %s\n", name, group_id, (double)r->lock->age_ms / 1e3,
               key);
        return;
    }
    printf("%s\n {\"table\":", first ? "" : ",");
    json_text(name);
    printf(",\"gid\":%" PRIu64 ",\"age_s\":%.3f,\"item\":", group_id,
           (double)r->lock->age_ms / 1e3);
    json_text(key);
    printf("}");
}

static void print_all(const struct cluster *c, const struct groups *g,
                      const struct records *records) {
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
    if (shown)
        qsort(rows, shown, sizeof *rows, by_age);
    printf(c->json ? "[" : "%-24s %7s %11s  %s\n", "TABLE", "GROUP", "AGE", "ITEM");
    for (size_t i = 0; i < shown; i++)
        print_row(c, records, &rows[i], i == 0);
    if (c->json)
        printf("\n]\n");
    else if (all == 0)
        printf("none: no item is locked\n");
    else if (all > shown)
        printf("and %" PRIu64 " younger ones\n", all - shown);
    free(rows);
}

int ctl_transactions(int argc, char **argv) {
    return records_report(argc, argv, usage, print_all);
}
