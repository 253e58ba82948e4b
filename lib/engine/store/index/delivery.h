/* Sends global index rows from a group of the base table to the groups of the indexes.
 *
 * A delivery is one batch of rows for one or more indexes. Each row belongs to an owner: an
 * outbox row, or a backfill scan. The batch is sent as STORE_INDEX effects. Each effect carries
 * rows of one index in key order, and gets one result per row. The sender then learns which
 * owners have had all their rows delivered. A delivery refers to its group by id and term, and
 * is discarded if that term has ended.
 *
 * A store has at most STORE_DELIVERIES_MAX deliveries and STORE_DELIVERY_BYTES_OUT bytes in
 * flight.
 */
#ifndef TC_ENGINE_STORE_INDEX_DELIVERY_H
#define TC_ENGINE_STORE_INDEX_DELIVERY_H

#include "engine/store/store_private.h"

enum {
    STORE_DELIVERIES_MAX = 256,
    STORE_DELIVERY_BYTES_OUT = 16 << 20, /* no new delivery starts above this */
    STORE_DELIVERY_ROWS_MAX = 256,       /* per delivery */
    STORE_DELIVERY_BYTES_MAX = 256 << 10,
    STORE_DELIVERY_CALLS_MAX = 128, /* effects per delivery */
};

enum delivery_kind {
    DELIVERY_OUTBOX,
    DELIVERY_BACKFILL,
};

struct delivery_row {
    uint64_t table_id; /* of the index */
    struct tc_slice key;
    struct tc_slice item; /* empty: delete the row */
    uint64_t version;
    uint64_t checksum; /* of its IndexRow */
    uint32_t owner;
    size_t key_at, item_at; /* offsets into delivery.bytes, used until the delivery starts */
};

struct delivery_owner {
    size_t key_at; /* offset into delivery.bytes */
    size_t key_len;
    uint64_t hlc_ns;
    bool failed;
};

struct delivery_call {
    uint32_t first;
    uint32_t count;
    bool responded;
};

struct delivery {
    struct tc_list link; /* in store_index.deliveries once started */
    uint64_t id;
    uint64_t group_id;
    uint64_t term;
    enum delivery_kind kind;
    struct tc_buf bytes; /* keys and items */
    struct delivery_row *rows;
    size_t row_count, row_cap;
    struct delivery_owner *owners;
    size_t owner_count, owner_cap;
    struct delivery_call calls[STORE_DELIVERY_CALLS_MAX];
    size_t call_count;
    size_t calls_out;
    tc_err err; /* TC_OK, or the error of one of the rows */
};

struct delivery *store__delivery_new(const struct replica *r, enum delivery_kind kind);
void store__delivery_free(struct delivery *d);
/* Add an owner, to which all rows added from now on belong. Copies the key. */
void store__delivery_own(struct delivery *d, struct tc_slice key, uint64_t hlc_ns);
/* Add a copy of a row. Within one delivery, the keys of each index must be distinct. */
void store__delivery_add(struct delivery *d, uint64_t table_id, struct tc_slice key,
                         struct tc_slice item, uint64_t version);
/* Return true if no further owner should be added. */
bool store__delivery_full(const struct delivery *d);
struct tc_slice store__delivery_owner_key(const struct delivery *d, size_t owner);
/* Return true if a finished delivery has delivered this owner's rows as of hlc_ns or later. The
 * owners must be in key order. */
bool store__delivery_covers(const struct delivery *d, struct tc_slice key, uint64_t hlc_ns);
/* Return true if the store's limits allow another delivery. */
bool store__delivery_may_start(const struct store *s);
/* Send a delivery that has at least one row. The store takes ownership, and frees it after
 * passing it to store__outbox_delivered or store__backfill_delivered. */
void store__delivery_start(struct store *s, struct delivery *d);
void store__deliveries_deinit(struct store *s);

#endif
