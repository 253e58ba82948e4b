/* Background maintenance: compacts large tails into segments, and runs intake_trim.c. */
#include "engine/intake/intake_private.h"

#include "base/minmax.h"
#include "base/sort.h"

enum {
    DUE_TAILS_MAX = 256, /* tails that are compacted after one search through all tails */
};

/* A tail that has had no write for this long is unlikely to grow soon. */
#define IDLE_MS (UINT64_C(24) * 60 * 60 * 1000)

/* Return false if a restore has invalidated the cached tails, or if the check for one failed.
 */
static bool is_current(struct intake *in) {
    return intake__check_timeline(in) == TC_OK && in->tails_known;
}

static bool is_old(const struct intake *in, const struct archive_tail *tail) {
    return tail->since + INTAKE_LIVE_MAX / 4 <= in->tails->number;
}

/* A tail is due if it is large enough for a segment, or if it has been idle for so long that
 * rewriting it into newer bundles would be wasted work. If the tails use too much memory, all of
 * them are due. */
static bool is_due(const struct intake *in, const struct archive_tail *tail, uint64_t now_ms) {
    return !tail->apart &&
           (in->tails->bytes > in->hold_bytes || tail->entries.len >= ARCHIVE_TAIL_BYTES ||
            (is_old(in, tail) && tail->run.last_ms + IDLE_MS < now_ms));
}

struct due_tail {
    uint64_t bytes;
    uint64_t group_id;
};

static int by_bytes(const void *a, const void *b) {
    const struct due_tail *x = a, *y = b;
    if (x->bytes != y->bytes)
        return x->bytes < y->bytes ? -1 : 1;
    return (x->group_id < y->group_id) - (x->group_id > y->group_id);
}

/* List the largest tails that are due, in ascending order of size. */
static void list_due_tails(struct intake *in, uint64_t now_ms) {
    struct tc_buf all = {0};
    const struct archive_tail *tail = NULL;
    while ((tail = archive_tails_next_oldest(in->tails, tail)) != NULL)
        if (is_due(in, tail, now_ms))
            tc_buf_append(&all, &(struct due_tail){tail->entries.len, tail->run.group_id},
                          sizeof(struct due_tail));
    tc_sort(all.data, all.len / sizeof(struct due_tail), sizeof(struct due_tail), by_bytes);
    size_t len = min_u64(all.len, DUE_TAILS_MAX * sizeof(struct due_tail));
    tc_buf_append_slice(&in->due_tails, tc_slice_from(tc_buf_slice(&all), all.len - len));
    tc_buf_deinit(&all);
}

/* Return the largest listed tail that is still due, or NULL. */
static struct archive_tail *take_due_tail(struct intake *in, uint64_t now_ms) {
    struct due_tail next;
    while (in->due_tails.len > 0) {
        in->due_tails.len -= sizeof next;
        memcpy(&next, in->due_tails.data + in->due_tails.len, sizeof next);
        struct archive_tail *tail = archive_tails_find(in->tails, next.group_id);
        if (tail != NULL && is_due(in, tail, now_ms))
            return tail;
    }
    return NULL;
}

static struct archive_tail *choose_tail(struct intake *in, uint64_t now_ms) {
    struct archive_tail *tail = take_due_tail(in, now_ms);
    if (tail != NULL)
        return tail;
    list_due_tails(in, now_ms);
    return take_due_tail(in, now_ms);
}

/* Compact one tail. A group that has been idle for long may have been deleted from the archive, so
 * its manifest is reloaded first to avoid recreating it. It is also reloaded if another archiver
 * may have compacted part of the tail, because a lost race leaves an unused segment. */
static tc_err compact_tail(struct intake *in, struct archive_tail *tail, uint64_t now_ms) {
    uint64_t chain = 0, group_id = tail->run.group_id;
    struct intake_group *g = tc_map_get(&in->groups, tc_map_u64_key(&group_id));
    if (g != NULL && (in->shared_flushes > 0 || tail->run.last_ms + IDLE_MS < now_ms))
        intake__drop_manifest(g);
    TC_TRY(intake__load_group(in, group_id, &g));
    if (g->manifest.version == 0 && !is_old(in, tail)) {
        intake__drop_manifest(g); /* a new group may be missing from a stale listing */
        return TC_EUNAVAILABLE;
    }
    if (g->manifest.version == 0 || tail->run.last <= archive_manifest_last(&g->manifest, &chain))
        archive_tails_forget(in->tails, group_id);
    else if (intake__tail(in, g) != NULL)
        return intake__compact_tail(in, g);
    else
        tail->apart = true; /* entries are missing between the manifest and the tail */
    return TC_OK;
}

static bool compact_next_tail(struct intake *in, uint64_t now_ms) {
    struct archive_tail *tail = choose_tail(in, now_ms);
    if (tail == NULL || !is_current(in))
        return false;
    tc_err err = compact_tail(in, tail, now_ms);
    return err == TC_OK || err == TC_ESTALE;
}

/* Each step does both jobs, because either may have a long backlog. */
bool intake_maintain(struct intake *in, uint64_t now_ms) {
    in->timeline_is_fresh = in->tails_are_fresh = in->owner.looked_up = false;
    intake__forget_idle(in, now_ms);
    if (!in->tails_known || (in->requires_owner && !in->owner.proven))
        return false;
    const bool compacted = compact_next_tail(in, now_ms);
    return intake__trim_bundles(in, now_ms) || compacted;
}
