/* Trims a group's archive. Objects that no retained restore point needs are removed from the
 * manifest, and a later scrub run deletes them.
 *
 * A group is trimmed only if this run found all its copies equal, including the one rebuilt from
 * the archive. That guarantees that no lagging replica needs old entries, and that every snapshot
 * that replaces log has been read back. If anything is unreadable or unknown, everything is
 * retained.
 *
 * A damaged archive is trimmed only if that removes every damaged object. Until then, a restore may
 * need the older objects to bypass the damage.
 */
#include "engine/archive/trim.h"

#include "base/assert.h"
#include "engine/archive/snapshot.h"
#include "scrub/run/archive_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    TRIES_MAX = 10,
    DELETED_MAX = 10000, /* per scrub run; the next run continues */
    PAUSE_AFTER_DELETES = 100,
};

/* The earlier and the later of the wall clock and the log's time. Using both prevents one fast
 * clock from making objects look older than they are. */
struct now {
    uint64_t low_ms;  /* used to compute ages */
    uint64_t high_ms; /* used to date new garbage */
};

static struct now read_clocks(const struct scrub_run *p) {
    uint64_t wall_ms = p->env->wall_ms(p->env->user);
    const struct reference_times t = reference_times(p->reference);
    uint64_t log_ms = t.mark_ms > t.write_ms ? t.mark_ms : t.write_ms;
    bool wall_is_earlier = wall_ms < log_ms;
    return (struct now){wall_is_earlier ? wall_ms : log_ms, wall_is_earlier ? log_ms : wall_ms};
}

/* ---- deleting garbage */

static tc_err delete_snapshot(struct scrub_run *p, const struct archive_garbage *w) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_snapshot_key(p->group_id, w->first, key);
    TC_TRY(objstore_remove(p->env->store, key)); /* first, because the index refers to the parts */
    for (uint32_t part = 0; part < w->parts; part++) {
        archive_part_key(p->group_id, w->first, part, key);
        TC_TRY(objstore_remove(p->env->store, key));
    }
    return TC_OK;
}

static tc_err delete_garbage(struct scrub_run *p, const struct archive_garbage *w) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    if (w->parts > 0)
        return delete_snapshot(p, w);
    archive_segment_key(p->group_id, w->first, w->last, w->chain, key);
    return objstore_remove(p->env->store, key);
}

/* A restore plan may pin objects that the manifest has dropped, for example on an abandoned
 * timeline. */
static bool is_deletable(const struct scrub_env *env, const struct scrub_retention *retention,
                         const struct archive_garbage *w, uint64_t now_ms) {
    return now_ms >= w->since_ms && now_ms - w->since_ms >= env->delete_after_ms &&
           !archive_extents_read(retention->pins, retention->pin_count, w);
}

/* Objects are deleted before they leave the manifest's garbage list. After a crash in between, the
 * next run deletes them again. */
static tc_err delete_due(struct scrub_run *p, struct archive_manifest *m, const struct now *now,
                         const struct scrub_retention *retention, uint64_t *ret_deleted) {
    size_t left = 0;
    tc_err err = TC_OK;
    *ret_deleted = 0;
    for (size_t i = 0; i < m->waste_count; i++) {
        const struct archive_garbage w = m->wastes[i];
        bool due = is_deletable(p->env, retention, &w, now->low_ms);
        bool named = due && !archive_trim_may_delete(m, &w); /* in use again, so not garbage */
        if (due && !named && err == TC_OK && *ret_deleted < DELETED_MAX) {
            err = delete_garbage(p, &w);
            *ret_deleted += err == TC_OK;
            due = err == TC_OK;
            if (*ret_deleted % PAUSE_AFTER_DELETES == 0 &&
                !p->env->pause(p->env->user, p->env->pace_ms))
                err = TC_ECLOSED;
        } else {
            due = named;
        }
        if (!due)
            m->wastes[left++] = w;
    }
    m->waste_count = left;
    return err;
}

/* ---- objects that no manifest lists */

struct leftovers {
    const struct archive_manifest *m;
    uint64_t end;                     /* last index of the manifest's log */
    struct archive_garbage found[32]; /* a later run finds the rest */
    size_t count;
    char last[OBJSTORE_KEY_BYTES_MAX + 1];
};

static void add_leftover(struct leftovers *l, const struct archive_garbage *w) {
    if (l->count < sizeof l->found / sizeof *l->found && archive_trim_may_delete(l->m, w) &&
        !archive_trim_is_garbage(l->m, w))
        l->found[l->count++] = *w;
}

/* This may catch a snapshot that is being written. Its writer then fails to add it to the manifest,
 * and writes another one later. */
static void add_leftover_part(struct leftovers *l, uint64_t index, const char *part) {
    bool is_index = strcmp(part, "index") == 0;
    uint32_t parts = is_index ? 1 : (uint32_t)strtoul(part, NULL, 10) + 1;
    struct archive_garbage *newest = l->count > 0 ? &l->found[l->count - 1] : NULL;
    if (newest && newest->parts > 0 && newest->first == index)
        newest->parts = newest->parts < parts ? parts : newest->parts;
    else
        add_leftover(l, &(struct archive_garbage){.first = index, .last = index, .parts = parts});
}

/* Unlisted segments are left by an archiver that was killed or lost a race with another one. A
 * segment beyond the end of the manifest may still be added, so it is left alone. */
static void check_listed_object(void *user, const char *key, uint64_t size_bytes) {
    struct leftovers *l = user;
    struct archive_garbage w = {0};
    uint64_t index = 0;
    char part[8] = "";
    (void)size_bytes;
    memcpy(l->last, key, strlen(key) + 1);
    if (sscanf(key, "groups/%*16[0-9a-f]/snapshot/%20" SCNu64 "/%7s", &index, part) == 2)
        add_leftover_part(l, index, part);
    else if (sscanf(key, "groups/%*16[0-9a-f]/log/%20" SCNu64 "-%20" SCNu64 "-%16" SCNx64, &w.first,
                    &w.last, &w.chain) == 3 &&
             w.first <= l->end)
        add_leftover(l, &w);
}

static tc_err collect_leftovers(struct scrub_run *p, struct archive_manifest *m,
                                const struct now *now, bool *changes) {
    static const char *const directories[] = {"log/", "snapshot/"};
    uint64_t chain = 0;
    struct leftovers l = {.m = m, .end = archive_manifest_last(m, &chain)};
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
        char prefix[ARCHIVE_OBJECT_KEY_BYTES];
        (void)snprintf(prefix, sizeof prefix, "groups/%016" PRIx64 "/%s", p->group_id,
                       directories[i]);
        l.last[0] = 0;
        for (bool more = true; more;)
            TC_TRY(objstore_list(p->env->store, prefix, l.last[0] ? l.last : NULL,
                                 check_listed_object, &l, &more));
    }
    for (size_t i = 0; i < l.count; i++) {
        l.found[i].since_ms = now->high_ms;
        TC_TRY(archive_trim_add_garbage(m, &l.found[i]));
        *changes = true;
    }
    return TC_OK;
}

/* ---- trimming one group */

static bool may_trim(const struct scrub_run *p) {
    return p->env->retention && p->env->verified && p->reference && scrub__is_clean(p, "vectors") &&
           scrub__is_clean(p, "reference") &&
           (scrub__is_clean(p, "archive") || p->read_snapshot > 0);
}

static struct archive_restore_points restore_points_at(const struct scrub_retention *retention,
                                                       uint64_t now_ms) {
    uint64_t since_ms = now_ms > retention->window_ms ? now_ms - retention->window_ms : 0;
    /* A snapshot has the time of its newest write, which may be an ancestor's. The log after a
     * snapshot from before log_from_ms therefore has everything that the streams need. */
    if (retention->log_from_ms != 0 && retention->log_from_ms <= since_ms)
        since_ms = retention->log_from_ms - 1;
    return (struct archive_restore_points){.since_ms = since_ms,
                                           .at_ms = retention->at_ms,
                                           .at_count = retention->at_count,
                                           .pins = retention->pins,
                                           .pin_count = retention->pin_count};
}

bool scrub__trim_is_due(const struct scrub_env *env, struct archive_manifest *m) {
    struct scrub_retention retention = {0};
    if (env->retention == NULL ||
        !env->retention(env->user, m->group_id, m->table_id, &retention) || retention.frozen)
        return false;
    const uint64_t now_ms = env->wall_ms(env->user);
    const struct archive_restore_points points = restore_points_at(&retention, now_ms);
    for (size_t i = 0; i < m->waste_count; i++)
        if (is_deletable(env, &retention, &m->wastes[i], now_ms))
            return true;
    m->segment_count -= m->tail.len > 0; /* trimming keeps the newest segment that has an object */
    return archive_trim(m, &points, /* sound_index= */ UINT64_MAX, now_ms);
}

/* Returns TC_EEXISTS if another process has changed the manifest concurrently. */
static tc_err try_trim(struct scrub_run *p, const struct scrub_retention *retention,
                       struct archive_manifest *m) {
    const struct now now = read_clocks(p);
    const struct archive_restore_points moments = restore_points_at(retention, now.low_ms);
    uint64_t deleted = 0;
    bool changes;
    TC_ASSERT(!retention->frozen && now.low_ms <= now.high_ms);
    TC_TRY(archive_manifest_reload(p->env->store, p->group_id, m));
    if (p->archive_findings > 0) {
        if (archive_trim(m, &moments, p->read_snapshot, now.high_ms) && scrub__damage_is_gone(p, m))
            return archive_manifest_store(p->env->store, m);
        return archive_manifest_reload(p->env->store, p->group_id, m);
    }
    size_t wastes = m->waste_count;
    tc_err err = delete_due(p, m, &now, retention, &deleted);
    p->out->archive->deleted += deleted;
    changes = m->waste_count < wastes;
    /* Only in the occasional run that reads everything. */
    if (err == TC_OK && p->known.since_ms == 0)
        err = collect_leftovers(p, m, &now, &changes);
    if (err == TC_OK)
        changes |= archive_trim(m, &moments, p->read_snapshot, now.high_ms);
    tc_err stored = changes ? archive_manifest_store(p->env->store, m) : TC_OK;
    return err != TC_OK ? err : stored;
}

/* Report the archive's statistics, including the group's bundled log, which is not trimmed here. */
static void report_archive_stats(struct scrub_run *p, struct archive_manifest *m) {
    const struct archive_tails *t = p->env->tails;
    const struct archive_tail *tail = t ? archive_tails_find(t, p->group_id) : NULL;
    if (tail != NULL)
        (void)archive_tail_join(tail, m);
    scrub__report_archive(p, m);
}

void scrub__trim_archive(struct scrub_run *p) {
    struct scrub_retention retention = {0};
    if (!may_trim(p) || p->out->archive == NULL ||
        !p->env->retention(p->env->user, p->group_id, p->out->table_id, &retention) ||
        retention.frozen)
        return;
    tc_err err = TC_EEXISTS;
    struct archive_manifest m = {0};
    for (int tries = 0; err == TC_EEXISTS && tries < TRIES_MAX; tries++)
        err = try_trim(p, &retention, &m);
    if (err == TC_OK)
        report_archive_stats(p, &m);
    archive_manifest_deinit(&m);
    if (err != TC_OK && err != TC_ECLOSED)
        scrub__report_archive_problem(p, objstore_error_text(p->env->store, err));
}
