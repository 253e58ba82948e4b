/* AWS credentials: finds the key that signs requests to S3, KMS and Kinesis.
 *
 * The first of these sources that is set is used:
 *   1. credentials=FILE in the archive's URL, with profile=NAME
 *   2. TERCET_S3_KEY_ID, TERCET_S3_SECRET and, for a session, TERCET_S3_SESSION_TOKEN
 *   3. AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN
 *   4. the file AWS_SHARED_CREDENTIALS_FILE, profile AWS_PROFILE
 *   5. a role, for the web identity in AWS_WEB_IDENTITY_TOKEN_FILE
 *   6. a role, from AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI
 * A file has the format of ~/.aws/credentials: a [profile] line, then aws_access_key_id,
 * aws_secret_access_key, aws_session_token. The file in use is reloaded once a second, so that an
 * external tool can renew it. A role's key is fetched at its first use, is shared by the whole
 * process, and is renewed before it expires. No instance metadata service is ever contacted.
 *
 * The struct holds secrets, which objstore_credentials_wipe overwrites. It is not thread-safe.
 */
#ifndef TC_OBJSTORE_CREDENTIALS_H
#define TC_OBJSTORE_CREDENTIALS_H

#include "env/clock.h"
#include "env/fs.h"
#include "http/sigv4/sigv4.h"

enum {
    OBJSTORE_TOKEN_BYTES_MAX = 4096,
    OBJSTORE_PROFILE_BYTES_MAX = 64,
    OBJSTORE_CREDENTIALS_FILE_BYTES_MAX = 256 * 1024,
    OBJSTORE_CREDENTIALS_WHY_BYTES = 768,
};

struct archive_key {
    char id[SIGV4_KEY_ID_BYTES_MAX + 1];
    char secret[SIGV4_SECRET_BYTES_MAX + 1];
    char token[OBJSTORE_TOKEN_BYTES_MAX + 1]; /* session token; may be empty */
};

struct objstore_credentials {
    struct archive_key key;
    struct tc_fs *fs;
    struct tc_clock *clock;
    char file[TC_FS_PATH_MAX]; /* empty if the key is not from a file */
    char profile[OBJSTORE_PROFILE_BYTES_MAX];
    uint64_t read_ns;
    const char *(*variable)(const char *name);
    struct objstore_role *role; /* NULL if the key is not that of a role */
    char why[OBJSTORE_CREDENTIALS_WHY_BYTES];
};

struct objstore_credentials_config {
    struct tc_fs *fs;
    struct tc_clock *clock;
    const char *key_id; /* source 2 above; NULL or "" if not set */
    const char *secret;
    const char *file; /* source 1 above; NULL if not set */
    const char *profile;
    const char *(*variable)(const char *name); /* reads the environment; may be NULL */
};

/* Choose the source, without using the network.
 *   Errors   TC_EINVAL  no source is set, or a value is too long
 *            TC_ENOTFOUND, TC_EIO  the file cannot be read, or lacks the profile */
TC_MUST_USE tc_err objstore_credentials_find(const struct objstore_credentials_config *config,
                                             struct objstore_credentials *ret);
/* Choose among sources 5 and 6 only. If neither is set, every refresh fails and says so. */
void objstore_credentials_use_role(const struct objstore_credentials_config *config,
                                   struct objstore_credentials *ret);
/* Bring c->key up to date before it signs a request. This may block for one HTTP call. It fails
 * only if a role has no valid key, and c->why then has the cause.
 *   Errors   TC_EAUTH  the role is misconfigured or denied, and has never worked
 *            TC_EUNAVAILABLE  a later call may succeed */
TC_MUST_USE tc_err objstore_credentials_refresh(struct objstore_credentials *c);
/* Look for a new key after a server has rejected c->key. Return true if the key has changed. */
bool objstore_credentials_reload(struct objstore_credentials *c);
void objstore_credentials_wipe(struct objstore_credentials *c);

/* A role's key could not be renewed, and is valid for left_s more seconds. No request fails until
 * then, so only this call shows the problem. It comes at most every 30 seconds, on any thread. */
typedef void objstore_renewal_reporter(void *user, const char *why, uint64_t left_s);
/* Set the reporter of the process. NULL removes it. */
void objstore_credentials_set_reporter(objstore_renewal_reporter *report, void *user);

/* Parse a profile's key from a file's text. Return false if the key is missing, incomplete or too
 * long. */
bool objstore_credentials_parse(struct tc_slice text, const char *profile, struct archive_key *ret);

#endif
