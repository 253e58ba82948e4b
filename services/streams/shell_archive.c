/* Access to the archive. At most half of the workers use it at a time, so that consumers of recent
 * records are still served while the object store hangs. */
#include "shell.h"

#include "env/posix/millis.h"
#include "proto/storage.pb-c.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    TURN_MS = 1000, /* threads wait for their turn only if reads end at least this often */
    TURN_PAUSE_MS = 5,
    BUNDLES_UNUSED_MS = 600000,
};

/* On success, shell.lock is released until leave_archive. */
static tc_err enter_archive(struct shell_thread *thread) {
    struct shell *s = thread->shell;
    struct shell_archive *a = &s->archive;
    while (2 * a->users >= s->options.workers) {
        if (posix_mono_ms() >= a->used_ms + TURN_MS)
            return TC_EUNAVAILABLE;
        shell_pause(thread, TURN_PAUSE_MS);
    }
    if (s->stopping ||
        (!thread->archive && daemon_archive_open(a->access, &thread->archive) != TC_OK))
        return TC_EUNAVAILABLE;
    if (a->users++ == 0)
        a->used_ms = posix_mono_ms();
    pthread_mutex_unlock(&s->lock);
    return TC_OK;
}

static void leave_archive(struct shell *s) {
    pthread_mutex_lock(&s->lock);
    s->archive.users--;
    s->archive.used_ms = posix_mono_ms();
}

static tc_err read_cluster_id(struct stream_task *t, uint64_t *ret_id) {
    struct system_record found;
    TC_TRY(catalog_io_get(&t->catalog, SYSTEM_KIND_DIRECTORY, "nodes", &t->arena, &found));
    const struct tc_slice data = found.data;
    Tercet__Pb__Directory *directory = tercet__pb__directory__unpack(NULL, data.len, data.data);
    *ret_id = directory ? directory->cluster_id : 0;
    tercet__pb__directory__free_unpacked(directory, NULL);
    return TC_OK;
}

static tc_err report_archive(struct stream_task *t, tc_err err, const char *cause) {
    (void)snprintf(t->problem, sizeof t->problem, "streams need the archive, but %s", cause);
    return err;
}

tc_err shell_check_archive(struct stream_task *t) {
    struct shell_thread *thread = t->user;
    enum archive_ownership ownership = ARCHIVE_UNCLAIMED;
    uint64_t cluster_id = 0;
    if (read_cluster_id(t, &cluster_id) != TC_OK)
        return report_archive(t, TC_EUNAVAILABLE,
                              "its identity in the system tables is unreadable");
    if (enter_archive(thread) != TC_OK) {
        thread->shell->archive.unreachable = true;
        return report_archive(t, TC_EUNAVAILABLE, "it does not respond");
    }
    tc_err err = archive_identity_find(thread->archive, cluster_id, &ownership);
    leave_archive(thread->shell);
    thread->shell->archive.unreachable = err != TC_OK && err != TC_EKEY;
    if (err != TC_OK) {
        (void)snprintf(t->problem, sizeof t->problem, "cannot read the archive: %s",
                       objstore_error_text(thread->archive, err));
        return TC_EUNAVAILABLE;
    }
    thread->shell->archive.ownership = ownership;
    if (ownership == ARCHIVE_UNCLAIMED || cluster_id == 0)
        return report_archive(t, TC_ENOTFOUND,
                              "it is empty: start tercet-archiver, and give tercet-streams the "
                              "same --archive");
    if (ownership == ARCHIVE_FOREIGN)
        return report_archive(t, TC_EUNAVAILABLE,
                              "it belongs to another cluster: give tercet-streams the archiver's "
                              "--archive");
    return TC_OK;
}

bool shell_archive_is_down(const struct shell *s) {
    const struct shell_archive *a = &s->archive;
    return a->unreachable || (a->users > 0 && posix_mono_ms() >= a->used_ms + TURN_MS);
}

/* In the wrong archive, a log would seem to be damaged or to have ended. */
static tc_err require_own_archive(struct shell_thread *thread) {
    const struct shell_archive *a = &thread->shell->archive;
    const bool is_confirmed = a->ownership == ARCHIVE_OURS && !a->unreachable;
    if (!is_confirmed && a->users > 0 && shell_archive_is_down(thread->shell))
        return TC_EUNAVAILABLE; /* in an outage, one waiting thread is enough */
    if (a->ownership == ARCHIVE_OURS)
        return TC_OK;
    struct stream_task t = shell_task(thread);
    tc_err err = shell_check_archive(&t);
    shell_task_end(&t, err);
    return err == TC_OK ? TC_OK : TC_EUNAVAILABLE;
}

tc_err shell_load_manifest(void *user, uint64_t group_id, struct archive_manifest *ret_manifest,
                           bool *ret_doubtful) {
    struct shell_thread *thread = user;
    struct shell_archive *a = &thread->shell->archive;
    TC_TRY(require_own_archive(thread));
    TC_TRY(enter_archive(thread));
    pthread_mutex_lock(&a->lock);
    tc_err err = TC_EUNAVAILABLE;
    if (a->store || daemon_archive_open(a->access, &a->store) == TC_OK) {
        if (a->tails == NULL)
            a->tails = archive_tails_new_reader(a->store);
        err = archive_log_load(a->store, a->tails, group_id, ret_manifest);
        *ret_doubtful = a->tails->damaged != 0;
    }
    a->loaded_ms = posix_mono_ms();
    pthread_mutex_unlock(&a->lock);
    leave_archive(thread->shell);
    return err;
}

void shell_drop_bundles(struct shell *s) {
    struct shell_archive *a = &s->archive;
    pthread_mutex_unlock(&s->lock);
    pthread_mutex_lock(&a->lock);
    if (a->tails && (a->tails->damaged != 0 || posix_mono_ms() >= a->loaded_ms + BUNDLES_UNUSED_MS))
        archive_tails_clear(a->tails);
    pthread_mutex_unlock(&a->lock);
    pthread_mutex_lock(&s->lock);
}

tc_err shell_read_segment(void *user, uint64_t group_id, const struct archive_segment_ref *ref,
                          struct tc_buf *ret_entries) {
    struct shell_thread *thread = user;
    struct tc_buf object = {0}, scratch = {0};
    struct archive_segment segment;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_segment_key(group_id, ref->first, ref->last, ref->chain_after, key);
    TC_TRY(enter_archive(thread));
    tc_err err = objstore_get(thread->archive, key, &object);
    if (err == TC_OK)
        err = archive_segment_decode(tc_buf_slice(&object), &scratch, &segment);
    if (err == TC_OK && (segment.group_id != group_id || segment.first != ref->first ||
                         segment.last != ref->last || segment.chain_after != ref->chain_after))
        err = TC_ECORRUPT;
    if (err == TC_OK)
        tc_buf_append_slice(ret_entries, segment.entries);
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    leave_archive(thread->shell);
    return err;
}
