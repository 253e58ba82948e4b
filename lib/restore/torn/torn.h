/* torn: finds the transactions that a loss of log entries has left applied in part
 * (docs/internals/protocols/recover.md#torn-transactions).
 *
 * The caller passes in the writes of all tables, period by period. Within a period, only the writes
 * to the same key must be in order. The functions do no I/O. Memory: the transactions of one period
 * and the results, on the heap. To initialize, zero the struct.
 */
#ifndef TC_RESTORE_TORN_TORN_H
#define TC_RESTORE_TORN_TORN_H

#include "base/map.h"
#include "core/entry/entry.h"
#include "core/txn/txn.h"

/* A transaction is decided within this time of its first lock. */
#define TORN_MARGIN_NS TXN_FENCING_TOKEN_NS

enum torn_state {
    TORN_LOCKED,
    TORN_APPLIED,
    TORN_MISSING, /* the lock was discarded, or is in no log */
    TORN_UNKNOWN, /* after torn_finish: it may be in a part of a log that was not read */
};

struct torn_part {
    uint64_t table_id;
    struct tc_buf key;
    uint64_t lock;         /* 0: the decision itself writes the item */
    uint64_t time_ns;      /* of the lock, or else of the decision */
    uint64_t rewritten_ns; /* of the item's last later write outside a transaction; 0: none */
    enum torn_state state;
    bool is_check;     /* known to be a ConditionCheck */
    bool is_committed; /* the decision names it */
};

struct torn_transaction {
    uint8_t txid[TXN_ID_BYTES];
    uint64_t time_ns; /* of the decision, or else of the last lock */
    bool is_decided;
    bool is_torn;      /* some parts are applied, and others are missing */
    bool is_dependent; /* it is whole, but overwrote an item that must be undone */
    uint64_t primary_table_id;
    struct tc_buf primary_key;
    struct torn_part *parts;
    size_t part_count;
};

/* An item that must be undone, so that every transaction is either whole or absent. */
struct torn_item {
    uint64_t table_id;
    struct tc_buf key;
    uint64_t since_ns;    /* its writes from this time on are discarded; 0: none */
    struct tc_buf undone; /* struct torn__undo[]: earlier undo writes */
    struct tc_buf before; /* for the caller: its value before since_ns; empty if it had none */
};

struct torn {
    uint64_t from_ns;     /* set by the caller: a table whose logs begin later was trimmed */
    struct tc_map tables; /* table id -> uint64_t: the time at which its logs begin */
    struct tc_map open;   /* txid -> struct torn_transaction, until it has been judged */
    struct tc_map locks;  /* table id and key -> the transaction that holds the lock */
    struct tc_map items;  /* table id and key -> struct torn_item */
    /* After torn_finish: the torn and dependent transactions that have not been undone, oldest
     * first, with only the parts that write. */
    struct torn_transaction **found;
    size_t found_count;
    bool has_unknown_part; /* undoing the items could tear one of those transactions */
    uint64_t unchecked_ns; /* the time of the last transaction that a deleted table decided */
    size_t part_bytes;     /* approximate memory of all transactions */
};

/* Declare that the table's writes after from_ns will be added. Parts in other tables, which have
 * been deleted, are ignored. */
void torn_add_table(struct torn *t, uint64_t table_id, uint64_t from_ns);
/* Errors   TC_ECORRUPT  a lock or outcome is malformed */
TC_MUST_USE tc_err torn_add_write(struct torn *t, uint64_t table_id, const struct entry_write *w);
/* Call this when all writes up to until_ns have been added, to release memory. */
void torn_end_period(struct torn *t, uint64_t until_ns);
/* Call this after the last write. t->items then has exactly the items that must be undone. */
void torn_finish(struct torn *t);
/* Returns NULL if the item is not among them. */
struct torn_item *torn_find_item(const struct torn *t, uint64_t table_id, struct tc_slice key);
/* Return true if the write belongs neither to a transaction nor to an undo. */
bool torn_is_plain_write(const struct entry_write *w);
/* Make the request id of the write that returns the item to its value before since_ns. Later
 * searches recognize it. Layout: "undo" | u32 random | u64 since_ns */
void torn_undo_id(const struct torn_item *item, uint32_t random,
                  uint8_t ret_id[ENTRY_REQUEST_ID_BYTES]);
void torn_deinit(struct torn *t);

#endif
