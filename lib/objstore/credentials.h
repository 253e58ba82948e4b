/* archive credentials: who signs requests to S3, and where that is written.
 *
 * The first of these that is given:
 *   1. credentials=FILE in the archive's URL, with profile=NAME
 *   2. TERCET_S3_KEY_ID, TERCET_S3_SECRET and, for a session, TERCET_S3_SESSION_TOKEN
 *   3. AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN
 *   4. the file AWS_SHARED_CREDENTIALS_FILE, profile AWS_PROFILE
 * A file has the form of ~/.aws/credentials: [profile] and below it aws_access_key_id,
 * aws_secret_access_key, aws_session_token. It is read again every second that it is used, so that
 * credentials of a role can be renewed by whatever fetches them; nothing is fetched here.
 *
 * Memory: holds secrets; archive_credentials_wipe overwrites them. Threads: its owner's.
 */
#ifndef TC_OBJSTORE_CREDENTIALS_H
#define TC_OBJSTORE_CREDENTIALS_H

#include "env/clock.h"
#include "env/fs.h"
#include "sigv4/sigv4.h"

enum {
    ARCHIVE_TOKEN_BYTES_MAX = 4096,
    ARCHIVE_PROFILE_BYTES_MAX = 64,
    ARCHIVE_CREDENTIALS_FILE_BYTES_MAX = 256 * 1024,
};

struct archive_key {
    char id[SIGV4_KEY_ID_BYTES_MAX + 1];
    char secret[SIGV4_SECRET_BYTES_MAX + 1];
    char token[ARCHIVE_TOKEN_BYTES_MAX + 1]; /* "": no session */
};

struct archive_credentials {
    struct archive_key key;
    struct tc_fs *fs;
    struct tc_clock *clock;
    char file[TC_FS_PATH_MAX]; /* "": fixed */
    char profile[ARCHIVE_PROFILE_BYTES_MAX];
    uint64_t read_ns;
};

struct archive_credentials_config {
    struct tc_fs *fs;
    struct tc_clock *clock;
    const char *key_id; /* as 2.; NULL or "": not given */
    const char *secret;
    const char *file; /* as 1.; NULL: not given */
    const char *profile;
    const char *(*variable)(const char *name); /* the environment; NULL: none */
};

/* Find the credentials.
 *   Errors   TC_EINVAL  there are none, or one is too long
 *            TC_ENOTFOUND, TC_EIO  the file cannot be read, or lacks the profile */
TC_MUST_USE tc_err archive_credentials_find(const struct archive_credentials_config *config,
                                            struct archive_credentials *ret);
/* The key as it is now. */
const struct archive_key *archive_credentials_now(struct archive_credentials *c);
/* Read the file at once. True: it has another key than before. */
bool archive_credentials_reload(struct archive_credentials *c);
void archive_credentials_wipe(struct archive_credentials *c);

/* The key of a profile in a file's text. False: it is not there whole, or too long. */
bool archive_credentials_parse(struct tc_slice text, const char *profile, struct archive_key *ret);

#endif
