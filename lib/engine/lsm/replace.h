/* A write in two steps, for a caller that needs the old item. The layers are searched only once.
 * Errors and threads are as for lsm_put and lsm_delete. */
#ifndef TC_ENGINE_LSM_REPLACE_H
#define TC_ENGINE_LSM_REPLACE_H

#include "engine/lsm/lsm.h"

/* The item that a write replaces. It is valid until the next call on any tree of the pool. */
struct lsm_old {
    struct tc_slice key;
    struct tc_slice value; /* empty if the item does not exist */
    bool exists;
};

/* Read the key's item and everything else that lsm_replace needs, and change nothing. */
TC_MUST_USE tc_err lsm_find_old(struct lsm *t, struct tc_slice key, struct lsm_old *ret_old);
/* As lsm_put and lsm_delete for old->key. */
TC_MUST_USE tc_err lsm_replace(struct lsm *t, const struct lsm_old *old, struct tc_slice value);
TC_MUST_USE tc_err lsm_delete_old(struct lsm *t, const struct lsm_old *old);

#endif
