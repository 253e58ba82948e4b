/* A coordinator that the test leads step by step. One group is the home and holds the locked items,
 * too: what its leader asks of other groups comes back to it. */
#ifndef TEST_TXN_COORDINATOR_H
#define TEST_TXN_COORDINATOR_H

#include "index_fixture.h"

#include "core/txn/txn.h"
#include "engine/store/store_private.h"
#include "proto/bytes.h"

enum {
    X = 2, /* an item that is locked first */
    Y,     /* another one */
    HOME,  /* the first item of each transaction */
    KEYS,
    ASKED_MS = 5000, /* by then a leader has asked about a lock */
    TURN_MS = 10,
};

extern struct cluster cluster;
extern struct tc_buf keys[KEYS];
extern Tercet__Pb__TxnReply *last; /* answer */
extern tc_err refusal;             /* of all that the leader asks; TC_OK: none */
extern void (*on_status)(const Tercet__Pb__TxnRequest *request); /* the test is the home */

/* A new cluster with this mutant enabled, or none if it is NULL. */
void start(const char *mutant);
int leader(void);
void run(uint64_t ms);
uint64_t post(Tercet__Pb__TxnRequest *req);
const struct reply *wait_for(uint64_t token);
/* Both; the answer must be no error. */
Tercet__Pb__TxnOutcome ask(Tercet__Pb__TxnRequest *req);

struct attempt {
    uint8_t txid[TXN_ID_BYTES];
    uint8_t token[TXN_ID_BYTES];
    Tercet__Pb__TxnPass pass;
    Tercet__Pb__TxnPart lock; /* of X */
    bool if_absent;           /* HOME is written on this condition */
};

struct attempt begin(uint8_t txid, uint8_t token);
Tercet__Pb__TxnRequest step_of(struct attempt *a, Tercet__Pb__TxnStep step);
Tercet__Pb__TxnOutcome write_item(struct attempt *a, Tercet__Pb__TxnStep step, int key,
                                  const char *value);
void prepare(struct attempt *a, int key, const char *value);
/* Was it committed? */
bool decide(struct attempt *a);
Tercet__Pb__TxnRequest finish_of(struct attempt *a, Tercet__Pb__TxnPart **list);
void finish(struct attempt *a);

/* By a strongly consistent read. */
bool has(int key, const char *value);
void remove_item(int key);

/* ---- rules of other files: true if it holds */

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
/* indexes.c */
bool local_index_reads_see_commits(void);
bool violating_item_keeps_other_indexes(void);

#endif
