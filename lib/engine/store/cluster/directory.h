/* The directory of the cluster's nodes. It lets a leader choose a replacement for a lost member
 * immediately, even without the control plane.
 *
 * The latest version is saved in the file `directory` (docs/internals/formats/directory.md). A
 * damaged file is logged and ignored; the next directory that arrives replaces it.
 */
#ifndef TC_ENGINE_STORE_CLUSTER_DIRECTORY_H
#define TC_ENGINE_STORE_CLUSTER_DIRECTORY_H

#include "core/heal/heal.h"
#include "engine/store/store_private.h"

struct store_directory {
    Tercet__Pb__Directory *pb; /* NULL until the first directory arrives */
    struct heal_store *stores; /* one per element of pb->nodes; the zones borrow from pb */
    uint64_t *avoid_until_ns;  /* one per element of pb->nodes */
    struct tc_map by_uuid;     /* to elements of `stores` */
};

/* Load the saved directory, if there is one.
 *   Errors   TC_EIO
 *            TC_EKEY          the cluster encrypts, and the store has no root key
 *            TC_EUNSUPPORTED  a newer release may have written this store; `diag` has the
 *              details */
TC_MUST_USE tc_err store__directory_load(struct store *s, struct tc_buf *diag);
void store__directory_free(struct store *s);
/* Save a newer directory, and then adopt it.
 *   Errors   TC_EPENDING (call again after the hook `file_saved`), those of store_set_directory */
TC_MUST_USE tc_err store__directory_set(struct store *s, const Tercet__Pb__Directory *d);
/* Decode and validate a Directory. The caller frees it with free_unpacked.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err store__directory_decode(struct tc_slice bytes, Tercet__Pb__Directory **ret);
/* Return the stores as placement candidates, with their `avoid` flags set for now_ns. */
const struct heal_store *store__directory_stores(struct store *s, uint64_t now_ns,
                                                 size_t *ret_count);
/* Return the directory's entry for the store `store_uuid`, or NULL. */
const Tercet__Pb__DirectoryNode *store__directory_find(const struct store *s,
                                                       struct tc_slice store_uuid);
/* Return true if, according to the directory, the store `store_uuid` runs in the same process as
 * `s`. */
bool store__directory_is_local(const struct store *s, struct tc_slice store_uuid);
/* Place no new replica on the store before until_ns. */
void store__directory_avoid(struct store *s, struct tc_slice store_uuid, uint64_t until_ns);
/* Record that one more replica was placed on the store. */
void store__directory_placed(struct store *s, struct tc_slice store_uuid);
/* Return the highest format level that may be written (docs/internals/formats/README.md). */
uint32_t store__directory_level(const struct store *s);
/* Return the cluster id, or 0 if it is unknown. */
uint64_t store__directory_cluster_id(const struct store *s);
/* Return true once a directory is available. A store on a new disk has none at first. */
bool store__directory_known(const struct store *s);
/* Return how many snapshots one store may receive concurrently. */
uint32_t store__directory_snapshots_max(const struct store *s);

#endif
