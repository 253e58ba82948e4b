/* The store's wrapped key ring, in the small files `keys` and `keys.copy`
 * (docs/internals/formats/store.md).
 *
 * Either file suffices to open the store, because a generation is used only after both have it.
 * `keys` is written first, so it is preferred unless it lacks a generation. Calls block.
 */
#ifndef TC_ENGINE_STORE_CLUSTER_KEY_FILE_H
#define TC_ENGINE_STORE_CLUSTER_KEY_FILE_H

#include "base/buf.h"
#include "base/err.h"

struct tc_fs;

struct store_key_file {
    bool has_plain;        /* data from before the ring may be left */
    uint32_t rewraps;      /* of the cluster's target when the ring was wrapped */
    struct tc_buf wrapped; /* see crypto/wrap.h */
};

/* Errors: TC_ECORRUPT. The wrapped ring itself is not checked. */
TC_MUST_USE tc_err store__key_file_decode(struct tc_slice content, struct store_key_file *ret_file);
/* Read the newest intact copy, and report whether the other one equals it.
 *   Errors   TC_ENOTFOUND (neither exists), TC_ECORRUPT, TC_EIO */
TC_MUST_USE tc_err store__key_file_load(struct tc_fs *fs, const char *dir,
                                        struct store_key_file *ret_file, bool *ret_is_redundant);
/* Durably replace both copies. Errors: those of store__file_save. */
TC_MUST_USE tc_err store__key_file_save(struct tc_fs *fs, const char *dir,
                                        const struct store_key_file *file);

#endif
