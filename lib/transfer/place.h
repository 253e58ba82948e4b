/* transfer place: where the files of an import or export are: a directory, or an S3 bucket.
 *
 * Files are the plain bytes that other programs see. Names are relative to the place, with '/'
 * between folders. A place never leads out of itself: names with "..", absolute ones and symbolic
 * links below its root are refused.
 * Threads: one at a time. Calls block. Memory: as much as is asked for; a listing holds its names.
 * Errors of every call besides those named: TC_EINVAL (name), TC_EIO, TC_EFULL, TC_EAUTH,
 * TC_EUNAVAILABLE, TC_ETIMEOUT. transfer_place_why says more.
 */
#ifndef TC_TRANSFER_PLACE_H
#define TC_TRANSFER_PLACE_H

#include "base/buf.h"
#include "objstore/url.h"
#include "transfer/source.h"

enum {
    TRANSFER_NAME_BYTES_MAX = 1024,
    TRANSFER_FILE_BYTES_MAX = OBJSTORE_OBJECT_BYTES_MAX, /* of one that is written */
};

/* How a bucket retries a request after a transient failure (objstore_is_transient). The delay
 * doubles from 100 ms up to 10 s, and each request starts from the shortest delay. */
struct transfer_retry {
    uint32_t budget_ms; /* total of one request's delays; 0: no retries */
    /* Sleep before the next attempt. Return false to fail the request now. */
    bool (*wait)(void *user, uint32_t delay_ms, const char *why);
    void *user;
};

struct transfer_place {
    const struct transfer_place_ops *ops;
    struct transfer_retry retry; /* set by the owner; directories ignore it */
    bool transient;              /* the last call failed, and the same call may succeed later */
    /* Set by the owner, or empty. Names that begin with it fail with TC_EAUTH and are not listed.
     */
    char reserved[TRANSFER_NAME_BYTES_MAX + 1];
    bool denied; /* the last call failed because of that */
};

typedef void transfer_place_visit(void *user, const char *name, uint64_t size_bytes);

struct transfer_place_ops {
    tc_err (*list)(struct transfer_place *p, const char *prefix, transfer_place_visit *visit,
                   void *user);
    tc_err (*size)(struct transfer_place *p, const char *name, uint64_t *ret_bytes);
    tc_err (*read)(struct transfer_place *p, const char *name, uint64_t offset, size_t len,
                   struct tc_buf *out);
    tc_err (*write)(struct transfer_place *p, const char *name, struct tc_slice bytes);
    tc_err (*remove)(struct transfer_place *p, const char *name);
    const char *(*why)(struct transfer_place *p);
    void (*free)(struct transfer_place *p);
};

/* A directory. create: make it, and its parents, if it is not there.
 *   Errors   TC_ENOTFOUND, TC_EAUTH, TC_EIO (no directory); errno says why */
TC_MUST_USE tc_err transfer_place_dir(const char *path, bool create,
                                      struct transfer_place **ret_place);
/* A bucket. Takes the store over, which was opened as shared (objstore_s3_config). */
struct transfer_place *transfer_place_store(struct objstore *store);
/* s3://BUCKET[/FOLDER][?...] as archive_url_open has it, or a directory's path. Without endpoint=
 * it is the one of AWS_ENDPOINT_URL_S3, else Amazon's of the region. (AWS_ENDPOINT_URL names
 * Tercet here.)
 *   Errors   those of the two above and of archive_url_open */
TC_MUST_USE tc_err transfer_place_open(const char *where, bool create,
                                       const struct archive_url_env *env,
                                       struct transfer_place **ret_place);

/* Visit every file whose name begins with prefix, in the order of their bytes. Folders are none. */
TC_MUST_USE tc_err transfer_place_list(struct transfer_place *p, const char *prefix,
                                       transfer_place_visit *visit, void *user);
/*   Errors   TC_ENOTFOUND */
TC_MUST_USE tc_err transfer_place_size(struct transfer_place *p, const char *name,
                                       uint64_t *ret_bytes);
/* Append up to len bytes from offset on: fewer only where the file ends.
 *   Errors   TC_ENOTFOUND */
TC_MUST_USE tc_err transfer_place_read(struct transfer_place *p, const char *name, uint64_t offset,
                                       size_t len, struct tc_buf *out);
/* Append all of a small file. Errors: TC_ENOTFOUND; TC_ELIMIT  it has more than bytes_max */
TC_MUST_USE tc_err transfer_place_read_all(struct transfer_place *p, const char *name,
                                           size_t bytes_max, struct tc_buf *out);
/* Write a whole file, in place of one that has the name: readers see the one or the other. Durable
 * when TC_OK. Errors: TC_ELIMIT (TRANSFER_FILE_BYTES_MAX) */
TC_MUST_USE tc_err transfer_place_write(struct transfer_place *p, const char *name,
                                        struct tc_slice bytes);
/* TC_OK when it is not there. */
TC_MUST_USE tc_err transfer_place_remove(struct transfer_place *p, const char *name);
/* What went wrong in the call that just failed with err. */
const char *transfer_place_why(struct transfer_place *p, tc_err err);
static inline void transfer_place_free(struct transfer_place *p) { /* NULL is a no-op */
    if (p)
        p->ops->free(p);
}

/* Relative, with no empty, "." or ".." part, and not too long. */
bool transfer_name_ok(const char *name);

/* A file as a stream, read in pieces of piece_bytes (0: 1 MB). The place is borrowed.
 *   Errors of the source   TC_ECORRUPT  the file ends before the size that it had at the first read
 *                          those of the place */
struct transfer_source *transfer_file_new(struct transfer_place *place, const char *name,
                                          size_t piece_bytes);
/* Before the first read: fail with TC_ECORRUPT at the end of the file unless its MD5 is this one
 * (base64, as in a manifest). An empty text disables the check. */
void transfer_file_expect_md5(struct transfer_source *s, const char *md5);
/* How far it was read. */
uint64_t transfer_file_offset(const struct transfer_source *s);
void transfer_file_free(struct transfer_source *s);

#endif
