/* A transaction coordinator that the test drives step by step. One group is the primary partition
 * and also holds the locked items, so its leader's requests to other groups are routed back to
 * it. */
#ifndef TEST_TXN_COORDINATOR_H
#define TEST_TXN_COORDINATOR_H

#include "index_fixture.h"

#include "core/txn/txn.h"
#include "engine/store/store_private.h"
#include "proto/bytes.h"

enum {
    X = 2, /* an item that transactions lock */
    Y,     /* a second such item */
    HOME,  /* each transaction's first item, in its primary partition */
    KEYS,
    LOCK_QUERY_MS = 5000, /* a leader queries the status of a lock within this time */
    TICK_MS = 10,
};

extern struct cluster cluster;
extern struct tc_buf keys[KEYS];
extern Tercet__Pb__TxnReply *last; /* the most recent response */
extern tc_err injected_error; /* unless TC_OK, all of the leader's requests fail with this error */
/* If set, receives status queries in place of the primary partition. */
extern void (*on_status)(const Tercet__Pb__TxnRequest *request);

/* Start a new cluster with this mutant enabled, or with none if it is NULL. */
void start_cluster(const char *mutant);
int leader_node(void);
void run_for(uint64_t ms);
/* Split the group at item X into LEFT and RIGHT, or merge those into MERGED. */
void split_group(int leader);
void merge_children(int leader);
uint64_t send_request(Tercet__Pb__TxnRequest *req);
const struct reply *wait_for(uint64_t token);
/* Send a request and wait for its response, which must not be an error. */
Tercet__Pb__TxnOutcome call_leader(Tercet__Pb__TxnRequest *req);

struct attempt {
    uint8_t txid[TXN_ID_BYTES];
    uint8_t token[TXN_ID_BYTES];
    Tercet__Pb__TxnPass pass;
    Tercet__Pb__TxnPart lock; /* the most recently prepared lock */
    bool if_absent;           /* write HOME only if it does not exist */
};

struct attempt begin_attempt(uint8_t txid, uint8_t token);
Tercet__Pb__TxnRequest step_of(struct attempt *a, Tercet__Pb__TxnStep step);
Tercet__Pb__TxnOutcome write_item(struct attempt *a, Tercet__Pb__TxnStep step, int key,
                                  const char *value);
void prepare_write(struct attempt *a, int key, const char *value);
/* Lock one item of the indexed table. The attempt's lock key is allocated from `memory`. */
struct attempt prepare_item(Tercet__Pb__ItemOp op, const char *json, struct tc_arena *memory);
/* Send DECIDE, and return true if the transaction committed. */
bool decide_attempt(struct attempt *a);
Tercet__Pb__TxnRequest finish_of(struct attempt *a, Tercet__Pb__TxnPart **list);
void finish_attempt(struct attempt *a);

/* Return true if a strongly consistent read of the item contains `value`. */
bool item_has_value(int key, const char *value);
void remove_item(int key);

/* ---- rules defined in other files; each returns true if the rule holds */

/* unreadable.c */
bool unreadable_outcome_is_not_denied(void);
bool unreadable_lock_is_not_denied(void);
bool unreadable_locks_hold_for_a_new_leader(void);
/* collections.c */
bool growth_is_reserved(void);
/* claims.c */
bool claim_is_renewed_by_a_retry(void);
bool claim_outlasts_the_idempotency_window(void);
void a_claim_binds_one_request(void **state);
void claims_begin_with_format_level_3(void **state);
/* deletion.c */
bool commit_outlives_its_primary(void);
bool closed_group_decides_only_after_reopening(void);
/* indexes.c */
bool local_index_reads_see_commits(void);
bool violating_item_keeps_other_indexes(void);

#endif
