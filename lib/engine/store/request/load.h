/* store__load: how much a replica is asked for, and what a split would do about it.
 *
 * Load is what is asked for, refused requests included, in permille of what one partition gives,
 * reads or writes, whichever is more: items, pages, transactions and rows of a global index at a
 * leader, eventually consistent reads at any replica. From half of that on the keys of requests are
 * sampled (core/heat). Once the load has lasted the answer is told: to whoever plans, who splits
 * the group there, and to people, if no split would help.
 */
#ifndef TC_ENGINE_STORE_REQUEST_LOAD_H
#define TC_ENGINE_STORE_REQUEST_LOAD_H

#include "core/heat/heat.h"
#include "engine/store/store_private.h"

enum {
    STORE_LOAD_COLD = 250, /* two partitions that stay below it fit into one */
    STORE_LOAD_HALF = 500, /* beyond it there is no room for twice the load */
    STORE_LOAD_HALF_MS = 60000,
    STORE_LOAD_HOT = 800,
    STORE_LOAD_HOT_MS = 10000,
};

/* A request for key was admitted (TC_OK) or refused (TC_ETHROTTLED); after other errors it comes
 * again, here or elsewhere. */
void store__load_note(struct replica *r, struct tc_slice key, tc_err admitted);
/* The same of a row for a global index, which may follow from a restore: no sign of a client. */
void store__load_note_row(struct replica *r, struct tc_slice key, tc_err admitted);
/* As of now, in permille; 0 when nobody asks. */
uint32_t store__load_now(const struct replica *r);
/* The same over a minute: what nodes are weighed by. */
uint32_t store__load_steady(const struct replica *r);
/* Above STORE_LOAD_HOT for STORE_LOAD_HOT_MS. */
bool store__load_is_hot(const struct replica *r);
/* Above it, but not for so long yet: whether a split helps will be known in a moment. */
bool store__load_is_rising(const struct replica *r);
/* What a split would do, once it is hot or was above STORE_LOAD_HALF for STORE_LOAD_HALF_MS; until
 * then, or with too few samples, of kind HEAT_FEW. */
struct heat_point store__load_point(const struct replica *r);
/* What is asked for most often; HEAT_FEW: not known. */
struct heat_point store__load_top(const struct replica *r);
/* Forget a load that is over; a request notices by itself. */
void store__load_expire(struct replica *r);
void store__load_free(struct replica *r);

#endif
