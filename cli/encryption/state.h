/* The state of encryption in a cluster, and what remains to be done. The functions do no I/O. */
#ifndef TC_CLI_ENCRYPTION_STATE_H
#define TC_CLI_ENCRYPTION_STATE_H

#include "crypto/wrap.h"
#include "objstore/encrypted/manage.h"
#include "proto/storage.pb-c.h"

enum {
    ENCRYPTION_PROBLEM_BYTES = 1024,
};

struct encryption_store {
    const char *name;
    const Tercet__Pb__StoreEncryption *report; /* NULL if the store is unreachable */
};

struct encryption_state {
    /* What the stores have been asked for. The generation is 0 if the cluster does not encrypt. */
    uint64_t generation, rewraps;
    struct encryption_store *stores;
    size_t store_count;
    bool has_archive;
    struct objstore_encryption_status archive;
    char archive_problem[ENCRYPTION_PROBLEM_BYTES]; /* why `archive` is unknown, or "" */
    struct crypto_ring_info identities;             /* zero if there is no such ring */
};

/* Return the wrapping keys that the first reachable store is configured with, or "". */
const char *encryption_root_key(const struct encryption_state *s);
/* Return whether it is certain that no store and no archived object holds plain data. */
bool encryption_is_everywhere(const struct encryption_state *s);
/* Return how many of a store's files are plain or use an old generation. */
uint64_t encryption_files_left(const struct encryption_store *store);

enum encryption_scope {
    ENCRYPTION_STORE_KEYS = 1, /* the wrapping of the stores' rings */
    ENCRYPTION_STORE_DATA = 2,
    ENCRYPTION_SHARED_KEYS = 4, /* the wrapping of the archive's and the identities' rings */
    ENCRYPTION_ARCHIVE_DATA = 8,
    ENCRYPTION_EVERYTHING = 15,
};

/* Append a NUL-terminated sentence for everything in `scopes` that is unfinished or unknown. */
void encryption_list_pending(const struct encryption_state *s, unsigned scopes,
                             struct tc_buf *ret_list);

#endif
