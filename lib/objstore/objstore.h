/* objstore: named immutable blobs, in a local directory or in an S3 bucket.
 *
 * What Tercet keeps in an object store is never overwritten: every key is written once, and
 * "if absent" decides between two writers. So the interface has no update and needs no locks.
 *
 * Threads: one object of this interface belongs to one thread at a time; calls block (S3: up to its
 * deadline). Memory: results are appended to the caller's buffers.
 * Limits: keys are 1..OBJSTORE_KEY_BYTES_MAX bytes of [A-Za-z0-9._/-], no empty, "." or ".." part;
 * objects at most OBJSTORE_OBJECT_BYTES_MAX.
 *
 * Errors of every call besides those named: TC_EINVAL (key), TC_EIO, TC_EFULL (directory); for S3
 * TC_EAUTH (credentials, permissions, clock), TC_ETIMEOUT and TC_EUNAVAILABLE (after retries, or
 * until an operator acts). objstore_why says what it is and what to do.
 */
#ifndef TC_ENGINE_OBJSTORE_H
#define TC_ENGINE_OBJSTORE_H

#include "base/buf.h"
#include "base/err.h"
#include "env/clock.h"
#include "env/fs.h"

enum {
    OBJSTORE_KEY_BYTES_MAX = 512,
    OBJSTORE_SHARED_KEY_BYTES_MAX = 1024,
    OBJSTORE_OBJECT_BYTES_MAX = 256 * 1024 * 1024,
    OBJSTORE_LIST_COUNT_MAX = 1000,
};

struct objstore {
    const struct objstore_ops *ops;
};

typedef void objstore_visit(void *user, const char *key, uint64_t size_bytes);

struct objstore_ops {
    tc_err (*put)(struct objstore *o, const char *key, struct tc_slice bytes);
    tc_err (*get)(struct objstore *o, const char *key, struct tc_buf *out);
    tc_err (*get_range)(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out);
    tc_err (*head)(struct objstore *o, const char *key, uint64_t *ret_size_bytes);
    tc_err (*list)(struct objstore *o, const char *prefix, const char *after, objstore_visit *visit,
                   void *user, bool *ret_more);
    tc_err (*remove)(struct objstore *o, const char *key);
    void (*free)(struct objstore *o);
    const char *(*why)(struct objstore *o);              /* may be NULL */
    tc_err (*sync)(struct objstore *o, const char *key); /* may be NULL */
    bool (*transient)(struct objstore *o);               /* may be NULL */
};

/* Store an object, durable and verified by checksum when TC_OK.
 * TC_OK also when the key has these very bytes already.
 *   Errors   TC_EEXISTS  the key is taken by other content
 *            TC_ELIMIT   too large */
TC_MUST_USE static inline tc_err objstore_put(struct objstore *o, const char *key,
                                              struct tc_slice bytes) {
    return o->ops->put(o, key, bytes);
}

/* Append a whole object, verified against the checksum it was stored with.
 *   Errors   TC_ENOTFOUND; TC_ECORRUPT (out is as before) */
TC_MUST_USE static inline tc_err objstore_get(struct objstore *o, const char *key,
                                              struct tc_buf *out) {
    return o->ops->get(o, key, out);
}

/* Append exactly len bytes from offset on. Not verified: the formats carry their own checksums.
 *   Errors   TC_ENOTFOUND; TC_EEND (out is as before) */
TC_MUST_USE static inline tc_err objstore_get_range(struct objstore *o, const char *key,
                                                    uint64_t offset, size_t len,
                                                    struct tc_buf *out) {
    return o->ops->get_range(o, key, offset, len, out);
}

/*   Errors   TC_ENOTFOUND */
TC_MUST_USE static inline tc_err objstore_head(struct objstore *o, const char *key,
                                               uint64_t *ret_size_bytes) {
    return o->ops->head(o, key, ret_size_bytes);
}

/* Visit keys that begin with prefix, in byte order, after the given one (NULL: from the first), at
 * most OBJSTORE_LIST_COUNT_MAX. ret_more: go on after the last key visited. */
TC_MUST_USE static inline tc_err objstore_list(struct objstore *o, const char *prefix,
                                               const char *after, objstore_visit *visit, void *user,
                                               bool *ret_more) {
    return o->ops->list(o, prefix, after, visit, user, ret_more);
}

/* Remove an object; TC_OK when it is not there. */
TC_MUST_USE static inline tc_err objstore_remove(struct objstore *o, const char *key) {
    return o->ops->remove(o, key);
}

/* Make an object durable that another process has stored. In a directory, an object is visible
 * before its writer has synced its name, and that writer may have been killed in between. Call this
 * before promising anything that depends on the object. A no-op for S3, and if the object is gone.
 */
TC_MUST_USE static inline tc_err objstore_sync(struct objstore *o, const char *key) {
    return o->ops->sync ? o->ops->sync(o, key) : TC_OK;
}

/* What the store answered when a call last failed with err, for people; valid until the next call.
 */
static inline const char *objstore_why(struct objstore *o, tc_err err) {
    const char *why = o->ops->why ? o->ops->why(o) : "";
    return why[0] ? why : tc_err_text(err);
}

/* Return true if the call that just failed with err may succeed later without an operator's action,
 * as after throttling, a server error or a network failure. */
static inline bool objstore_is_transient(struct objstore *o, tc_err err) {
    if (err == TC_OK || tc_err_class(err) == TC_CLASS_NONE)
        return false;
    return o->ops->transient ? o->ops->transient(o) : err == TC_EUNAVAILABLE || err == TC_ETIMEOUT;
}

/* NULL is a no-op. */
static inline void objstore_free(struct objstore *o) {
    if (o)
        o->ops->free(o);
}

/* Is key within the limits above? */
bool objstore_key_ok(const char *key);

/* Try whether "if absent" holds: a server that ignores the condition of a put is for one writer
 * alone. Leaves an object of one byte, "probe/if-absent".
 *   Errors   TC_EUNSUPPORTED  it does not hold; those of objstore_put */
TC_MUST_USE tc_err objstore_try_if_absent(struct objstore *o);

/* For stores: what a put to a taken key answers. Somebody was first, and that may have been this
 * very put: an attempt whose answer was lost, or one that was sent twice.
 *   Errors   TC_EEXISTS  other or damaged content is there; those of objstore_get */
TC_MUST_USE tc_err objstore__taken(struct objstore *o, const char *key, struct tc_slice bytes);

/* A directory as object store. Each object is a file of its key's name with 16 bytes appended:
 * u32 magic "TOBJ", u32 CRC32C of the content, u64 content length. Written under a temporary name,
 * synced, renamed, directory synced. "If absent" holds among all processes that use the directory,
 * where its file system can rename without replacing, or make links.
 *   dir      must exist; copied
 *   seed     a time or a random number. Temporary names are claimed by exclusive creation, so
 *            writers never share one; the seed keeps the name of a removed file from being reused
 *   Errors   TC_EINVAL (path too long), TC_ENOMEM */
TC_MUST_USE tc_err objstore_dir_open(struct tc_fs *fs, const char *dir, uint64_t seed,
                                     struct objstore **ret_store);
/* The same with seed 0. */
TC_MUST_USE static inline tc_err objstore_dir_new(struct tc_fs *fs, const char *dir,
                                                  struct objstore **ret_store) {
    return objstore_dir_open(fs, dir, 0, ret_store);
}

struct archive_credentials;

struct objstore_s3_config {
    const char *endpoint; /* http://host:port or https://host[:port], no path */
    const char *bucket;
    const char *region; /* "us-east-1" where the server has none */
    const char *prefix; /* put before every key, e.g. "tercet/"; NULL: none */
    const struct archive_credentials *credentials;
    const char *ca_file; /* PEM; NULL: the system's authorities */
    bool virtual_host;   /* bucket.host instead of host/bucket */
    /* The bucket is others' too, for files that go in and out of Tercet: keys are any UTF-8 of up
     * to OBJSTORE_SHARED_KEY_BYTES_MAX bytes, ranges reach as far as objects do, a put replaces. */
    bool shared;
    uint32_t deadline_ms;  /* of one call with all its retries; 0: 30000 */
    uint32_t attempts_max; /* 0: 6 */
    uint64_t seed;         /* of the jitter between attempts */
    struct tc_clock *clock;
};

/* An S3 bucket over HTTP(S), requests signed with Signature Version 4. Bodies are sent with their
 * SHA-256 (signed) and CRC32C; whole reads are verified where the server returns the checksum.
 * A status alone is not believed: docs/internals/decisions/0005-object-store.md. Strings are
 * copied. curl_global_init must have run (it does at the first curl_easy_init of a single thread).
 * Errors TC_EINVAL (endpoint, bucket, prefix), TC_ENOMEM */
TC_MUST_USE tc_err objstore_s3_new(const struct objstore_s3_config *config,
                                   struct objstore **ret_store);

#endif
