/* txn: what a storage group keeps of transactions, and who may still decide one.
 *
 * A transaction is decided by one group, the home of its first item. Items of other groups are
 * locked first: a row beside each says what the item will be. The decision is one entry of the
 * home's log, with the home's own items and an outcome row; then the locks are resolved. The
 * protocol: docs/internals/protocols/transactions.md.
 *
 * Rows are decoded from disk: everything is checked, results borrow. Pure.
 */
#ifndef TC_CORE_TXN_H
#define TC_CORE_TXN_H

#include "base/buf.h"
#include "base/err.h"
#include "base/map.h"
#include "core/index/index_aux.h"

enum {
    TXN_ID_BYTES = 16,
    TXN_HASH_BYTES = 16,
    TXN_PARTS_MAX = 100,
    TXN_BYTES_MAX = 4 << 20, /* of items that one transaction reads or writes */
};

#define TXN_PASS_NS UINT64_C(60000000000) /* a pass is valid for so long, at least half of it */

/* A locked item outside the home: which lock of it the decision is about. A message that comes late
 * may lock an item again; that lock has another number, and nobody expects it. */
struct txn_part {
    uint64_t table_id;
    struct tc_slice key;
    uint64_t lock;
};

/* u8 layout = 1 | txid | token | u64 lock | u64 home table | lenbytes home key | u8 writes
 * | lenbytes item */
struct txn_lock {
    uint8_t txid[TXN_ID_BYTES];
    uint8_t token[TXN_ID_BYTES];
    uint64_t lock;
    uint64_t home_table_id;
    struct tc_slice home_key;
    bool writes;          /* else the item is checked, and stays */
    struct tc_slice item; /* as it will be; empty: deleted */
};
void txn_lock_encode(const struct txn_lock *l, struct tc_buf *out);
TC_MUST_USE tc_err txn_lock_decode(struct tc_slice value, struct txn_lock *ret_lock);

/* u8 layout = 1 | txid | hash | u64 hlc_ns | u8 count | (u64 table, lenbytes key, u64 lock)* */
struct txn_outcome {
    uint8_t txid[TXN_ID_BYTES];
    uint8_t hash[TXN_HASH_BYTES]; /* of the request */
    uint64_t hlc_ns;              /* of the decision */
    struct txn_part parts[TXN_PARTS_MAX];
    size_t part_count;
};
void txn_outcome_encode(const struct txn_outcome *o, struct tc_buf *out);
TC_MUST_USE tc_err txn_outcome_decode(struct tc_slice value, struct txn_outcome *ret_outcome);
/* The lock of that item is the one that the outcome speaks of. */
bool txn_outcome_names(const struct txn_outcome *o, uint64_t table_id, struct tc_slice key,
                       uint64_t lock);

/* A claim binds a token to the hash of one request. It is stored in the token table as an outcome
 * that has no parts and a txid of zero. */
void txn_claim_init(struct txn_outcome *ret_claim, const uint8_t hash[TXN_HASH_BYTES],
                    uint64_t hlc_ns);
bool txn_outcome_is_claim(const struct txn_outcome *o);

/* ---- passes
 *
 * Who decides must have asked the home's leader before it locked the first item: the leader's
 * answer is a pass. A fence makes all earlier passes worthless for one token, so that nobody who is
 * told "cancelled" finds the transaction committed later, by a message that was under way. All of
 * it is one leader's memory: the next leader accepts no pass of another one.
 */
struct txn_pass {
    uint64_t group_id;
    uint64_t term;
    uint64_t number;
};

struct txn_passes {
    uint64_t group_id;
    uint64_t term;
    uint64_t number; /* the newest one */
    uint64_t floor;  /* older ones are worthless */
    uint64_t mark;   /* the first one of the present half of TXN_PASS_NS */
    uint64_t mark_ns;
    uint64_t since_ns;    /* all fences that were set since then are known */
    struct tc_map fences; /* token -> the first pass that is worth something again */
};

/* A new term: everything earlier is worthless. */
void txn_passes_begin(struct txn_passes *p, uint64_t group_id, uint64_t term, uint64_t now_ns);
void txn_passes_deinit(struct txn_passes *p);
struct txn_pass txn_passes_give(const struct txn_passes *p);
/* May an attempt with this pass decide about the token? */
bool txn_passes_valid(const struct txn_passes *p, const struct txn_pass *pass,
                      const uint8_t token[TXN_ID_BYTES]);
void txn_passes_fence(struct txn_passes *p, const uint8_t token[TXN_ID_BYTES]);
/* For how long nobody has fenced the token; 0: somebody has, or it is not known. */
uint64_t txn_passes_unfenced_ns(const struct txn_passes *p, const uint8_t token[TXN_ID_BYTES],
                                uint64_t now_ns);
/* Old passes, and the fences against them, are forgotten. */
void txn_passes_tick(struct txn_passes *p, uint64_t now_ns);

#endif
