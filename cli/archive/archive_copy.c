#include "archive_copy.h"

#include "cli/common/connect.h"
#include "cli/common/progress.h"
#include "cli/common/root_key.h"
#include "objstore/encrypted/manage.h"
#include "restore/copy/copy.h"
#include "restore/recovery/offline_node.h"
#include "restore/recovery/restore_time.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct job {
    struct archive_copy copy;
    struct daemon_archive source, target;
    struct crypto_root *root_key;
    struct progress progress;
    struct posix_fs fs;
    char scratch_dir[TC_FS_PATH_MAX];
};

static void print_progress(void *user, uint64_t done, uint64_t total) {
    struct job *j = user;
    j->progress.total = total;
    progress_update(&j->progress, j->copy.objects, done);
}

/* The command needs no cluster, but uses the key of the one that this machine is configured for. */
static bool open_root_key(const char *option, struct crypto_root **ret_root) {
    static struct layout local;
    const char *data = connect_options.data, *config = NULL;
    if (!connect_select_region(connect_options.region, &data))
        return false;
    if (option == NULL && data == NULL && connect_find_local(&local))
        data = local.data;
    if (option == NULL && data == NULL && access(CLUSTER_MACHINE_CONFIG, R_OK) == 0)
        config = CLUSTER_MACHINE_CONFIG;
    return cli_root_key_open(option, config, data, ret_root);
}

static bool open_archive(struct daemon_archive *a, struct objstore **ret_store) {
    a->must_exist = true; /* or a lost mount would move the copy to the local disk */
    const tc_err err = daemon_archive_open(a, ret_store);
    if (err != TC_OK)
        fprintf(stderr,
                "tercet archive: cannot open %s: %s. Give dir:PATH of an existing directory, or "
                "s3://BUCKET/PREFIX?endpoint=URL with credentials\n",
                a->url, tc_err_text(err));
    return err == TC_OK;
}

static bool open_archives(struct job *j, const char *source_url, const char *target_url) {
    struct archive_copy *c = &j->copy;
    daemon_archive_init(&j->source, source_url, j->root_key);
    daemon_archive_init(&j->target, target_url, j->root_key);
    if (!open_archive(&j->source, &c->source))
        return false;
    const tc_err err = objstore_encryption_check(c->source);
    if (err != TC_OK)
        fprintf(stderr, "tercet archive: cannot read %s: %s\n", source_url,
                objstore_error_text(c->source, err));
    c->source_keys = j->source.keys;
    return err == TC_OK && open_archive(&j->target, &c->target);
}

static void print_summary(const struct job *j) {
    const struct archive_copy *c = &j->copy;
    char text[RESTORE_TIME_BYTES];
    const uint64_t now_ms = posix_wall_ms();
    printf("Copied          %s objects, %s, in %.1f s\n", progress_count(c->objects).text,
           progress_bytes(c->bytes).text, progress_seconds(&j->progress));
    if (c->verifies)
        printf("Repaired        %s objects\n", progress_count(c->repaired).text);
    if (c->prunes)
        printf("Deleted         %s objects\n", progress_count(c->pruned).text);
    printf("Complete up to  %s, %" PRIu64 " s ago\n", restore_time_text(c->point_ms, text),
           now_ms > c->point_ms ? (now_ms - c->point_ms) / 1000 : 0);
}

/* Only a large catalog needs the directory, so its absence is reported only then. */
static tc_err run_with_scratch(struct job *j) {
    const char *tmp = getenv("TMPDIR");
    (void)snprintf(j->scratch_dir, sizeof j->scratch_dir, "%s/tercet-copy-%016" PRIx64,
                   tmp && tmp[0] ? tmp : "/tmp", j->copy.run_id);
    posix_fs_init(&j->fs);
    j->copy.scratch_fs = &j->fs.fs;
    j->copy.scratch_dir = j->scratch_dir;
    const bool has_dir = tc_fs_mkdir(&j->fs.fs, j->scratch_dir) == TC_OK;
    const tc_err err = archive_copy_run(&j->copy);
    if (has_dir)
        TC_IGNORE(tc_fs_unlink(&j->fs.fs, j->scratch_dir)); /* it is empty */
    return err;
}

static bool copy_and_report(struct job *j) {
    progress_begin(&j->progress, /* count= */ 0, /* done= */ 0);
    const tc_err err = run_with_scratch(j);
    progress_clear(&j->progress);
    if (err == TC_OK)
        print_summary(j);
    else
        fprintf(stderr, "%.*stercet archive: %.*s\n", TC_SLICE_ARGS(tc_buf_slice(&j->copy.defects)),
                TC_SLICE_ARGS(tc_buf_slice(&j->copy.why)));
    return err == TC_OK;
}

int archive_copy_command(const char *source_url, const char *target_url,
                         const struct archive_copy_options *options) {
    struct job j = {.copy = {.run_id = offline_node_random(NULL),
                             .verifies = options->verify,
                             .prunes = options->prune,
                             .allows_partial = options->allow_partial,
                             .progress = print_progress,
                             .user = &j},
                    .progress = {.verb = "copying", .unit = "objects"}};
    const bool is_done = open_root_key(options->root_key, &j.root_key) &&
                         open_archives(&j, source_url, target_url) && copy_and_report(&j);
    archive_copy_deinit(&j.copy);
    objstore_free(j.copy.source);
    objstore_free(j.copy.target);
    daemon_archive_deinit(&j.source);
    daemon_archive_deinit(&j.target);
    crypto_root_free(j.root_key);
    return is_done ? 0 : 1;
}
