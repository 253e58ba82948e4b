/* Opens the buckets that exports and imports name. Any client can name one, and the daemon uses its
 * own credentials, so the allow-list and the archive's location are enforced here. */
#include "daemon/worker.h"
#include "jobs/runner/jobs_private.h"
#include "transfer/io/bucket_list.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    RETRY_BUDGET_MS = 300000, /* per request; after that, the job starts again from scratch */
};

static bool wait_to_retry(void *user, uint32_t delay_ms, const char *why) {
    struct jobs *j = user;
    DAEMON_WARN(j->config.log, "request to a bucket failed, retrying: delay_ms=%u why=\"%s\"",
                delay_ms, why);
    return stop_token_sleep(j->stop_token,
                            delay_ms); /* jobs__may_continue would count the wait as progress */
}

/* ---- which buckets may be used */

bool jobs_check_buckets(const char *buckets, const char *allowed, struct tc_buf *ret_problem) {
    if (buckets[0] != 0 && strncmp(buckets, "dir:", 4) != 0 && strncmp(buckets, "s3:", 3) != 0) {
        tc_buf_append_str(ret_problem, "--buckets must be dir:PATH or s3:?endpoint=URL");
        return false;
    }
    if (transfer_bucket_list_is_valid(allowed))
        return true;
    tc_buf_printf(ret_problem, "--allowed-buckets takes * or bucket names, not '%s'", allowed);
    return false;
}

/* Append the path with symbolic links resolved, and a slash. Its last components need not exist. */
static void resolve_path(const char *path, struct tc_buf *ret_path) {
    char existing[PATH_MAX], real[PATH_MAX] = "";
    (void)snprintf(existing, sizeof existing, "%s%s", path[0] == '/' ? "" : "./", path);
    size_t start = path[0] == '/' ? 0 : 2;
    for (char *slash; realpath(existing, real) == NULL && (slash = strrchr(existing, '/')) != NULL;)
        *slash = 0;
    size_t len = strlen(existing);
    const char *rest = len > start ? path + len - start : path;
    tc_buf_printf(ret_path, "%s/", len > 0 && strcmp(real, "/") != 0 ? real : "");
    while (*(rest += strspn(rest, "/")) != 0) {
        tc_buf_printf(ret_path, "%.*s/", (int)strcspn(rest, "/"), rest);
        rest += strcspn(rest, "/");
    }
}

/* Normalize a location to text that ends with a slash, so that containment is a prefix test. The
 * endpoint of a URL is left out, because one server can have many names. */
static void normalize_location(const char *location, struct tc_buf *ret_text) {
    size_t len = strcspn(location, "?");
    if (strncmp(location, "s3://", 5) == 0)
        tc_buf_printf(ret_text, "%.*s%s", (int)len, location, location[len - 1] == '/' ? "" : "/");
    else
        resolve_path(location, ret_text);
}

/* Find the archive's prefix within the bucket at `location`. The prefix is empty if the archive is
 * elsewhere. Return false if the whole bucket belongs to the archive. */
static bool find_archive(const char *archive_url, const char *location,
                         char ret_prefix[TRANSFER_NAME_BYTES_MAX + 1]) {
    struct tc_buf archive = {0}, bucket = {0};
    ret_prefix[0] = 0;
    if (archive_url[0] == 0)
        return true;
    normalize_location(archive_url + (strncmp(archive_url, "dir:", 4) == 0 ? 4 : 0), &archive);
    normalize_location(location, &bucket);
    bool is_inside = tc_slice_has_prefix(tc_buf_slice(&bucket), tc_buf_slice(&archive));
    if (tc_slice_has_prefix(tc_buf_slice(&archive), tc_buf_slice(&bucket)))
        (void)snprintf(ret_prefix, TRANSFER_NAME_BYTES_MAX + 1, "%.*s",
                       TC_SLICE_ARGS(tc_slice_from(tc_buf_slice(&archive), bucket.len)));
    tc_buf_deinit(&archive);
    tc_buf_deinit(&bucket);
    return !is_inside;
}

static bool overlaps_copy(const char *copy_url, const char *location) {
    char prefix[TRANSFER_NAME_BYTES_MAX + 1];
    return copy_url && (!find_archive(copy_url, location, prefix) || prefix[0] != 0);
}

/* ---- opening */

static tc_err open_bucket(struct jobs *j, const char *location, bool create, const char *reserved,
                          struct transfer_place **ret_place) {
    const struct objstore_url_env env = {.fs = &j->fs.fs,
                                         .clock = &j->clock.clock,
                                         .key_id = getenv("TERCET_S3_KEY_ID"),
                                         .secret = getenv("TERCET_S3_SECRET"),
                                         .seed = daemon_now_ns(),
                                         .shared = true};
    TC_TRY(transfer_place_open(location, create, &env, ret_place));
    struct transfer_place *place = *ret_place;
    place->retry =
        (struct transfer_retry){.budget_ms = RETRY_BUDGET_MS, .wait = wait_to_retry, .user = j};
    (void)snprintf(place->reserved, sizeof place->reserved, "%s", reserved);
    return TC_OK;
}

static tc_err deny_access(const char *bucket, const char *reason, const char **ret_code,
                          struct tc_buf *ret_why) {
    *ret_code = "S3AccessDenied";
    tc_buf_printf(ret_why, "Access to the bucket %s is denied: %s", bucket, reason);
    return TC_EAUTH;
}

tc_err jobs__open_bucket(struct jobs *j, const char *bucket, bool create,
                         struct transfer_place **ret_place, const char **ret_code,
                         struct tc_buf *ret_why) {
    const char *where = j->config.options->buckets;
    char path[TC_FS_PATH_MAX], reserved[TRANSFER_NAME_BYTES_MAX + 1];
    bool s3 = strncmp(where, "s3:", 3) == 0;
    *ret_code = "S3NoSuchBucket";
    int len = s3         ? snprintf(path, sizeof path, "s3://%s%s", bucket, where + 3)
              : where[0] ? snprintf(path, sizeof path, "%s/%s", where + 4, bucket)
                         : snprintf(path, sizeof path, "%s/buckets/%s", j->config.dir, bucket);
    bool is_valid = transfer_is_bucket(bucket) && len > 0 && (size_t)len < sizeof path;
    if (is_valid && !transfer_bucket_list_has(j->config.options->allowed_buckets, bucket))
        return deny_access(bucket, "the operator has not listed it in allowed-buckets", ret_code,
                           ret_why);
    if (is_valid && !find_archive(j->config.options->archive->url, path, reserved))
        return deny_access(bucket, "it is reserved for the cluster's archive", ret_code, ret_why);
    if (is_valid && overlaps_copy(j->config.options->copy_url, path))
        return deny_access(bucket, "it is reserved for the off-site copy", ret_code, ret_why);
    tc_err err = is_valid ? open_bucket(j, path, create, reserved, ret_place) : TC_EINVAL;
    /* Opening an S3 bucket sends no request, so it can fail only because of our own settings. */
    if (is_valid && s3 && err != TC_OK)
        return deny_access(bucket, "tercet-backup has no usable S3 credentials or endpoint",
                           ret_code, ret_why);
    if (is_valid && err != TC_ENOTFOUND)
        *ret_code = jobs__bucket_code(err, "", "InternalError");
    if (err == TC_ENOTFOUND)
        tc_buf_printf(ret_why, "The specified bucket does not exist: %s", bucket);
    else if (err != TC_OK)
        tc_buf_printf(ret_why, "The bucket %s cannot be used: %s", bucket, tc_err_text(err));
    return err;
}

bool jobs__is_about_object(tc_err err) {
    return err == TC_ECORRUPT || (tc_err_class(err) == TC_CLASS_NONE && err != TC_EAUTH);
}

const char *jobs__bucket_code(tc_err err, const char *why, const char *other) {
    /* Like DynamoDB, derive the code from S3's, which follows the HTTP status in the message. */
    static const struct {
        const char *text, *code;
    } CODES[] = {
        {"404 NoSuchBucket", "S3NoSuchBucket"},
        {"400 KMS.NotFoundException", "KmsNotFoundException"},
        {"400 KMS.DisabledException", "KmsDisabledException"},
        {"400 KMS.InvalidKeyUsageException", "KmsInvalidKeyUsageException"},
        {"400 KMS.KMSInvalidStateException", "KmsInvalidStateException"},
        {"400 InvalidArgument", "S3InvalidArgument"},
        {"400 KeyTooLongError", "S3KeyTooLongError"},
        {TRANSFER_KEY_TOO_LONG, "S3KeyTooLongError"},
        {"400 InvalidURI", "S3InvalidURI"},
        {TRANSFER_KEY_ESCAPES, "S3InvalidURI"},
        {"501 NotImplemented", "S3NotImplemented"},
        {OBJSTORE_CANNOT_ENCRYPT, "S3NotImplemented"},
    };
    for (size_t i = 0; i < sizeof CODES / sizeof *CODES; i++)
        if (strstr(why, CODES[i].text))
            return CODES[i].code;
    if (err == TC_ESTALE)
        return "InputChanged";
    if (err == TC_EAUTH)
        return "S3AccessDenied";
    return jobs__is_about_object(err) ? other : "InternalError";
}
