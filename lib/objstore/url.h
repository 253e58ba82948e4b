/* archive URL: the archive's object store as operators name it (--archive of every daemon and
 * tool).
 *
 *   dir:PATH                                    a directory, made if it is missing
 *   s3://BUCKET[/PREFIX]?endpoint=URL[&region=NAME][&ca=FILE][&virtual=1]
 *                       [&credentials=FILE[&profile=NAME]]
 *
 * Credentials are not part of it, so that command lines and process lists hold no secret: they
 * stand in the environment or in a file, see credentials.h.
 */
#ifndef TC_OBJSTORE_URL_H
#define TC_OBJSTORE_URL_H

#include "objstore/objstore.h"

struct archive_url_env {
    struct tc_fs *fs;       /* outlives the store */
    struct tc_clock *clock; /* outlives the store */
    const char *key_id;     /* TERCET_S3_KEY_ID; NULL: not given */
    const char *secret;     /* TERCET_S3_SECRET */
    uint64_t seed;          /* of retry jitter and of temporary names */
    bool shared;            /* S3: as in objstore_s3_config */
};

/* Open the store; free it with objstore_free.
 *   Errors   TC_EINVAL  not such a URL, or an S3 one without credentials
 *            TC_ENOTFOUND, TC_EIO  the directory cannot be made, or the credentials file has not
 * the profile */
TC_MUST_USE tc_err archive_url_open(const char *url, const struct archive_url_env *env,
                                    struct objstore **ret_store);

#endif
