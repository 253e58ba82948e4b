/* Repeats a test with each kind of fault at each request that it makes to an object store:
 *
 *     for (struct store_fault f = {.last_kind = ...}; store_fault_next(&f);) {
 *         store_fault_begin(&f, store);
 *         ...
 *         store_fault_end(&f);
 *     }
 *
 * The last run of each kind meets no fault. Every run must make the same requests up to its fault.
 */
#ifndef TC_TESTS_STORE_FAULT_H
#define TC_TESTS_STORE_FAULT_H

#include "objstore/objstore.h"

enum store_fault_kind {
    STORE_FAULT_REFUSED,    /* one request fails without any effect */
    STORE_FAULT_UNANSWERED, /* one put or removal takes effect, but fails */
    /* The other kinds affect one read, and all later reads of the same object. */
    STORE_FAULT_CORRUPT,
    STORE_FAULT_MISSING,
    STORE_FAULT_FLIPPED, /* the read succeeds with one wrong bit */
};

struct store_fault {
    enum store_fault_kind last_kind, kind;
    uint64_t position, requests; /* both count only the requests that `kind` can affect */
    bool is_hit;
    char key[OBJSTORE_KEY_BYTES_MAX + 1]; /* of the request that was hit */
    struct objstore *store;
    const struct objstore_ops *plain;
    struct objstore_ops ops;
};

/* Choose the next fault. Return false if all have been tried. */
bool store_fault_next(struct store_fault *f);
/* Replace the store's operations until store_fault_end, so that all its users meet the fault. */
void store_fault_begin(struct store_fault *f, struct objstore *store);
void store_fault_end(struct store_fault *f);

/* Like cmocka's assert_true, but the message describes the fault. */
#define STORE_FAULT_CHECK(f, condition)                                                            \
    do {                                                                                           \
        if (!(condition))                                                                          \
            fail_msg("fault %d at request %d (%s): %s", (int)(f)->kind, (int)(f)->position,        \
                     (f)->key, #condition);                                                        \
    } while (0)

#endif
