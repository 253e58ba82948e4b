/* objstore: named immutable blobs, in a local directory or in an S3 bucket.
 *
 * Tercet never changes an object's content. Every key is written once, and if two writers race for
 * a key, put-if-absent lets only one succeed, so no locks are needed. Only encryption replaces the
 * stored form of an object (encrypted/manage.h).
 *
 * Threads: a store may be used by one thread at a time. Calls block (for S3, up to the deadline).
 * Memory: results are appended to the caller's buffers.
 * Limits: a key has 1 to OBJSTORE_KEY_BYTES_MAX bytes of [A-Za-z0-9._/-], and no component that is
 * empty, "." or "..". An object has at most OBJSTORE_OBJECT_BYTES_MAX bytes.
 *
 * Every call can also fail with TC_EINVAL (invalid key), and calls on a directory store with TC_EIO
 * or TC_EFULL. S3 calls can fail with TC_ETIMEOUT or TC_EUNAVAILABLE, and on a shared bucket with
 * TC_EAUTH (access is permanently denied). None of these says anything about an object; only
 * TC_ENOTFOUND and TC_ECORRUPT do. objstore_error_text describes the failure and what to do.
 */
#ifndef TC_OBJSTORE_OBJSTORE_H
#define TC_OBJSTORE_OBJSTORE_H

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
    /* May be NULL. */
    tc_err (*replace)(struct objstore *o, const char *key, const struct tc_slice *expected,
                      struct tc_slice bytes);
};

/* Store an object. On TC_OK it is durable and verified by checksum. The call also succeeds if the
 * key already has exactly these bytes.
 *   Errors   TC_EEXISTS  the key exists with other content
 *            TC_ELIMIT  the object is too large */
TC_MUST_USE static inline tc_err objstore_put(struct objstore *o, const char *key,
                                              struct tc_slice bytes) {
    return o->ops->put(o, key, bytes);
}

/* Append an entire object to `out`, after verifying the checksum that it was stored with.
 *   Errors   TC_ENOTFOUND, TC_ECORRUPT; `out` is unchanged */
TC_MUST_USE static inline tc_err objstore_get(struct objstore *o, const char *key,
                                              struct tc_buf *out) {
    return o->ops->get(o, key, out);
}

/* Append exactly `len` bytes from `offset` on. The bytes are not verified, because the formats
 * stored in objects have their own checksums.
 *   Errors   TC_ENOTFOUND; TC_EEND  the object is too short; `out` is unchanged */
TC_MUST_USE static inline tc_err objstore_get_range(struct objstore *o, const char *key,
                                                    uint64_t offset, size_t len,
                                                    struct tc_buf *out) {
    return o->ops->get_range(o, key, offset, len, out);
}

/* Get the size of an object.
 *   Errors   TC_ENOTFOUND */
TC_MUST_USE static inline tc_err objstore_head(struct objstore *o, const char *key,
                                               uint64_t *ret_size_bytes) {
    return o->ops->head(o, key, ret_size_bytes);
}

/* Visit up to OBJSTORE_LIST_COUNT_MAX keys that begin with `prefix`, in byte order, starting after
 * the key `after` (NULL: from the first). If the call sets *ret_more, call it again with the last
 * visited key as `after`. */
TC_MUST_USE static inline tc_err objstore_list(struct objstore *o, const char *prefix,
                                               const char *after, objstore_visit *visit, void *user,
                                               bool *ret_more) {
    return o->ops->list(o, prefix, after, visit, user, ret_more);
}

/* Remove an object. Succeeds if it does not exist. */
TC_MUST_USE static inline tc_err objstore_remove(struct objstore *o, const char *key) {
    return o->ops->remove(o, key);
}

/* Store an object atomically and durably in place of an existing one. Unless `expected` is NULL,
 * the object must have that content, so that a concurrent removal is never undone. Errors TC_ESTALE
 * the object was removed or changed, possibly by this very call TC_EUNSUPPORTED  the store cannot
 * replace objects, or not conditionally TC_ELIMIT        the object is too large */
TC_MUST_USE static inline tc_err objstore_replace(struct objstore *o, const char *key,
                                                  const struct tc_slice *expected,
                                                  struct tc_slice bytes) {
    return o->ops->replace ? o->ops->replace(o, key, expected, bytes) : TC_EUNSUPPORTED;
}

/* Ensure that an object stored by another process is durable. In a directory, an object is visible
 * before the writer has synced the directory entry, and the writer may have been killed in between.
 * Call this before promising anything that depends on the object. Does nothing for S3 or if the
 * object no longer exists. */
TC_MUST_USE static inline tc_err objstore_sync(struct objstore *o, const char *key) {
    return o->ops->sync ? o->ops->sync(o, key) : TC_OK;
}

/* Describe, for an operator, why the last call failed with err. Valid until the next call. */
static inline const char *objstore_error_text(struct objstore *o, tc_err err) {
    const char *why = o->ops->why ? o->ops->why(o) : "";
    return why[0] ? why : tc_err_text(err);
}

/* Return true if the call that just failed with err may succeed later without an operator's action,
 * as after throttling, a server error, a network failure or the expiry of a session. */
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

/* Return true if the key is within the limits above. */
bool objstore_key_ok(const char *key);

/* Test whether the store supports put-if-absent. A server that ignores the put-if-absent condition
 * is safe only with a single writer. The test leaves the one-byte object "probe/if-absent" in the
 * store.
 *   Errors   TC_EUNSUPPORTED  the condition is ignored; those of objstore_put */
TC_MUST_USE tc_err objstore_probe_if_absent(struct objstore *o);

/* For implementations: decide the result of a put to an existing key. The content is compared,
 * because this same put may already have created the object. That happens if a response was lost or
 * the request was sent twice.
 *   Errors   TC_EEXISTS  the existing content differs or is damaged; those of objstore_get */
TC_MUST_USE tc_err objstore__compare_existing(struct objstore *o, const char *key,
                                              struct tc_slice bytes);

/* Open a directory as an object store. Each object is a file named after its key, with a 16-byte
 * footer: u32 magic "TOBJ", u32 CRC32C of the content, u64 content length. The file is written
 * under a temporary name, synced and renamed, and then the directory is synced. Put-if-absent works
 * across processes if the file system supports hard links or renaming without replacing.
 *
 * `dir` must exist, and the string is copied. `seed` is a time or a random number, which keeps the
 * name of a removed temporary file from being reused. Writers never share a temporary file, because
 * it is created exclusively.
 *   Errors   TC_EINVAL (the path is too long), TC_ENOMEM */
TC_MUST_USE tc_err objstore_dir_open(struct tc_fs *fs, const char *dir, uint64_t seed,
                                     struct objstore **ret_store);
/* Like objstore_dir_open, with a seed of 0. */
TC_MUST_USE static inline tc_err objstore_dir_new(struct tc_fs *fs, const char *dir,
                                                  struct objstore **ret_store) {
    return objstore_dir_open(fs, dir, 0, ret_store);
}

struct objstore_credentials;

struct objstore_s3_config {
    const char *endpoint; /* http://host:port or https://host[:port], no path */
    const char *bucket;
    const char *region; /* "us-east-1" if the server has no regions */
    const char *prefix; /* prepended to every key, e.g. "tercet/"; may be NULL */
    const struct objstore_credentials *credentials;
    const char *ca_file; /* PEM; NULL: the system's certificate authorities */
    bool virtual_host;   /* bucket.host instead of host/bucket */
    /* The bucket is shared with other applications, for import and export. Keys may be any UTF-8 of
     * up to OBJSTORE_SHARED_KEY_BYTES_MAX bytes, range reads work on objects of any size, and a put
     * replaces an existing object. */
    bool shared;
    uint32_t deadline_ms;  /* for one call, including its retries; 0: 30000 */
    uint32_t attempts_max; /* 0: 6 */
    uint64_t seed;         /* seeds the jitter between attempts */
    struct tc_clock *clock;
};

/* Open an S3 bucket over HTTP(S), with requests signed by Signature Version 4. Uploads carry a
 * signed SHA-256 and a CRC32C. Reads of entire objects are verified if the server returns the
 * checksum. The HTTP status alone is never trusted (docs/internals/decisions/0005-object-store.md).
 * Strings are copied.
 *   Errors   TC_EINVAL (endpoint, bucket or prefix), TC_ENOMEM */
TC_MUST_USE tc_err objstore_s3_new(const struct objstore_s3_config *config,
                                   struct objstore **ret_store);

#endif
