/* store__addresses: where this store and the others answer (core/addrbook).
 *
 * Members, directories and partitions name an address beside each store. In memory these are always
 * the newest that this store knows: who is told of a move corrects them all, and pushes what it
 * leads to memds again, with a higher number of moves.
 *
 * News travel in beats, and by a question (engine/addrbook/exchange.h) that goes to the seeds and
 * to every known store in turn: often at first, then once a second. So stores that all moved find
 * each other as soon as they have one seed in common.
 *
 * The file `addresses` keeps the book: a file of file.h with u8 version = 1 and a packed
 * AddressBook. See docs/internals/formats/addresses.md.
 *
 * Twins: a store that finds itself at another address than before, or is told that it lives
 * elsewhere, asks there. If the same store answers, somebody uses a copy of its folder, and the
 * process that began later ends.
 */
#ifndef TC_ENGINE_STORE_CLUSTER_ADDRESSES_H
#define TC_ENGINE_STORE_CLUSTER_ADDRESSES_H

#include "core/addrbook/addrbook.h"
#include "engine/store/runtime/call.h"
#include "engine/store/store_private.h"

struct store_addresses {
    struct addrbook book; /* this store's own place is in it */
    struct addrbook_place self;
    char elsewhere[STORE_ADDR_BYTES_MAX]; /* where this store is said to live too; "": nowhere */
    char asked[STORE_ADDR_BYTES_MAX];     /* where that was asked, and when */
    uint64_t asked_ns;
    uint64_t ask_ns; /* the next question */
    size_t turn;
    uint64_t save_ns;   /* not before */
    uint64_t report_ns; /* of twins, not before */
    bool moved;         /* somebody: what names addresses is to be corrected */
    bool dirty;         /* the file lacks something */
};

/* After the store's identity is known; before anything that names an address is read.
 *   Errors   TC_EIO, TC_EFULL */
TC_MUST_USE tc_err store__addresses_open(struct store *s);
void store__addresses_close(struct store *s);

/* NULL: not known. */
const char *store__addresses_find(const struct store *s, struct tc_slice uuid);
/* A record says so; newer: what was known from records before is out of date. */
void store__addresses_learn(struct store *s, struct tc_slice uuid, const char *addr, bool newer);
/* A beat. False: it is not the store that it says to be, or of an earlier life of it. */
bool store__addresses_accept_heartbeat(struct store *s, const Tercet__Pb__NodeBeat *beat);
/* What names an address beside a store gets the newest one; the text is the message's own. */
void store__addresses_correct(const struct store *s, ProtobufCBinaryData uuid, char **addr);
void store__addresses_correct_partition(const struct store *s, Tercet__Pb__Partition *p);
/* The directory of nodes is another one: whom it names belongs to the cluster. */
void store__addresses_list(struct store *s);
static inline bool store__addresses_own(const struct store *s, const struct addrbook_place *p) {
    return memcmp(p->store, s->uuid, sizeof s->uuid) == 0;
}

/* The answer to a question of this store's. */
void store__addresses_call_done(struct store *s, const struct store_call *c, tc_err err,
                                struct tc_slice payload);
void store__addresses_tick(struct store *s, uint64_t now_ns);
uint64_t store__addresses_deadline_ns(const struct store *s);

#endif
