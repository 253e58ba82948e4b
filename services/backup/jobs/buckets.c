/* Where the buckets are that exports and imports name. */
#include "backup/jobs/jobs_private.h"
#include "daemon/worker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    RETRY_BUDGET_MS = 300000, /* of one request; after that, the job starts again from scratch */
};

static bool wait_to_retry(void *user, uint32_t delay_ms, const char *why) {
    struct jobs *j = user;
    DAEMON_WARN(j->config.log, "request to a bucket failed, retrying: delay_ms=%u why=\"%s\"",
                delay_ms, why);
    return bell_pause(j->bell, delay_ms); /* jobs__go_on would count the wait as progress */
}

/* As S3 names buckets: nothing that could lead elsewhere. */
static bool is_bucket(const char *name) {
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789.-");
    return len >= 3 && len <= 63 && name[len] == 0 && name[0] != '.' && strstr(name, "..") == NULL;
}

tc_err jobs__bucket(struct jobs *j, const char *bucket, bool create,
                    struct transfer_place **ret_place, const char **ret_code,
                    struct tc_buf *ret_why) {
    const char *where = j->config.options->buckets;
    const struct archive_url_env env = {.fs = &j->fs.fs,
                                        .clock = &j->clock.clock,
                                        .key_id = getenv("TERCET_S3_KEY_ID"),
                                        .secret = getenv("TERCET_S3_SECRET"),
                                        .seed = daemon_now_ns(),
                                        .shared = true};
    char path[TC_FS_PATH_MAX];
    bool s3 = strncmp(where, "s3:", 3) == 0;
    *ret_code = "S3NoSuchBucket";
    int len = s3         ? snprintf(path, sizeof path, "s3://%s%s", bucket, where + 3)
              : where[0] ? snprintf(path, sizeof path, "%s/%s", where + 4, bucket)
                         : snprintf(path, sizeof path, "%s/buckets/%s", j->config.dir, bucket);
    tc_err err = is_bucket(bucket) && len > 0 && (size_t)len < sizeof path
                     ? transfer_place_open(path, create, &env, ret_place)
                     : TC_EINVAL;
    if (err == TC_OK)
        (*ret_place)->retry =
            (struct transfer_retry){.budget_ms = RETRY_BUDGET_MS, .wait = wait_to_retry, .user = j};
    if (err == TC_EAUTH || (s3 && err == TC_EINVAL))
        *ret_code = "S3AccessDenied";
    if (err == TC_ENOTFOUND)
        tc_buf_printf(ret_why, "The specified bucket does not exist: %s", bucket);
    else if (err != TC_OK)
        tc_buf_printf(ret_why, "The bucket %s cannot be used: %s", bucket, tc_err_text(err));
    return err;
}

const char *jobs__bucket_code(tc_err err, const char *why, const char *other) {
    return err == TC_EAUTH               ? "S3AccessDenied"
           : strstr(why, "NoSuchBucket") ? "S3NoSuchBucket" /* the server's own code */
                                         : other;
}
