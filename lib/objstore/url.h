/* Opens an object store by its URL, as given in the --archive option of daemons and tools.
 *
 *   dir:PATH                                    a directory, created if it is missing
 *   s3://BUCKET[/PREFIX]?endpoint=URL[&region=NAME][&ca=FILE][&virtual=1]
 *                       [&credentials=FILE[&profile=NAME]]
 *
 * The URL contains no credentials, so that command lines and process lists show no secret. They
 * come from the environment, a file or a role (credentials.h).
 */
#ifndef TC_OBJSTORE_URL_H
#define TC_OBJSTORE_URL_H

#include "objstore/objstore.h"

struct objstore_url_env {
    struct tc_fs *fs;       /* outlives the store */
    struct tc_clock *clock; /* outlives the store */
    const char *key_id;     /* TERCET_S3_KEY_ID; NULL: not given */
    const char *secret;     /* TERCET_S3_SECRET */
    uint64_t seed;          /* seeds retry jitter and temporary file names */
    bool shared;            /* S3: as in objstore_s3_config */
    bool must_exist;        /* a missing directory is not created */
};

/* Open the store. Free it with objstore_free.
 *   Errors   TC_EINVAL  the URL is invalid, or S3 credentials are missing
 *            TC_ENOTFOUND, TC_EIO  the directory cannot be opened, or the credentials file is
 *              unreadable or lacks the profile */
TC_MUST_USE tc_err objstore_url_open(const char *url, const struct objstore_url_env *env,
                                     struct objstore **ret_store);

#endif
