/* Compares a group's reference replica with the other regions at the floor, and narrows differences
 * down to keys (docs/internals/protocols/global.md#comparing-regions).
 *
 * A key with a version above the floor in either region is skipped, so writes may continue. The
 * module keeps one page of at most 100 MB in memory, and does I/O only through the session and the
 * reference. */
#ifndef TC_SCRUB_REGIONS_COMPARE_H
#define TC_SCRUB_REGIONS_COMPARE_H

#include "scrub/regions/page.h"
#include "scrub/regions/session.h"

enum {
    REGIONS_REQUEST_KEYS = 2000,  /* a store sums this many keys in one request */
    REGIONS_DIFFERENCES_MAX = 50, /* a comparison ends when it has reported this many */
};

enum regions_copy_state {
    REGIONS_COPY_UNKNOWN, /* the member is excluded, or has a version above the floor */
    REGIONS_COPY_ABSENT,
    REGIONS_COPY_PRESENT,
};

struct regions_copy {
    enum regions_copy_state state;
    struct global_sum hash;
};

struct regions_difference {
    struct tc_slice key;
    struct regions_copy copies[REGIONS_MEMBERS_MAX]; /* in the order of the members */
    size_t majority; /* a member whose copy more than half of all members have; SIZE_MAX: none */
};

/* The arguments of the callbacks are valid only during the call. */
struct regions_comparison {
    struct regions_session *session;
    struct reference *reference;
    struct regions_range range; /* of the group */
    uint64_t reference_rows;
    size_t request_keys;
    void (*on_key)(void *user, const struct regions_difference *difference);
    /* The range differed, but the key was overwritten or the member failed before it was found. */
    void (*on_range)(void *user, const struct regions_member *m, struct regions_range range);
    void *user;
};

/* Return the number of differences. Members that could not be compared are excluded from the
 * session. If the reference is unfit for the comparison, this region is excluded. */
size_t regions_compare(const struct regions_comparison *c);
/* Return true if both copies are known and differ. */
bool regions_copies_differ(struct regions_copy a, struct regions_copy b);

#endif
