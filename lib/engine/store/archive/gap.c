#include "engine/store/archive/gap.h"

#include "base/minmax.h"
#include "base/probe.h"
#include "core/cluster/format_levels.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/runtime/runtime.h"
#include "engine/system/system.h"

enum {
    DROP_AFTER_MS = 20000, /* of a stall; an archive that is merely slow gets every entry */
    DOUBT_AFTER_MS = DROP_AFTER_MS / 2, /* a follower may notice a stall later than its leader */
    SAMPLES = 32,
};

bool store__gap_is_allowed(const struct store *s) {
    return s->options.archive_required && s->options.allows_archive_gaps &&
           store__directory_level(s) >= FORMAT_LEVEL_ARCHIVE_GAPS;
}

static bool has_stalled_for(const struct replica *r, uint64_t ms, uint64_t now_ns) {
    return r->archive.gap.stalled_ns != 0 && now_ns >= r->archive.gap.stalled_ns + ms * STORE_MS_NS;
}

static bool has_jumped(const struct replica *r, uint64_t now_ns) {
    return r->status.archived > max_u64(r->archive.gap.seen_index, r->archive.archived) &&
           has_stalled_for(r, DOUBT_AFTER_MS, now_ns);
}

static void note_progress(struct replica *r, uint64_t now_ns) {
    struct replica_gap *g = &r->archive.gap;
    if (has_jumped(r, now_ns)) {
        g->is_confirmed = false;
        r->archive.query_ns = now_ns; /* the restore point waits for the response */
    }
    if (r->status.archived != g->seen_index)
        g->stalled_ns = 0;
    g->seen_index = r->status.archived;
    const struct paxos_entry *newest = paxos_entry_at(r->paxos, r->status.commit);
    if (g->stalled_ns == 0 && r->status.commit > r->status.archived && newest &&
        (newest->type != PAXOS_LEAD || !r->archive.end_known)) /* a LEAD alone is not offered */
        g->stalled_ns = now_ns;
}

static uint64_t estimate_unarchived_bytes(const struct replica *r) {
    const uint64_t count = r->status.commit - r->status.archived;
    uint64_t bytes = 0;
    for (uint64_t i = 0; i < SAMPLES; i++) {
        const struct paxos_entry *e =
            paxos_entry_at(r->paxos, r->status.archived + 1 + count * i / SAMPLES);
        bytes += WAL_HEADER_BYTES + (e ? e->body_len : 0);
    }
    return bytes / SAMPLES * count;
}

/* The groups with few writes keep their entries, in a quarter of the log together. Point-in-time
 * restores of all tables need the system group's, so it has a larger share. */
static bool needs_space(const struct replica *r) {
    const struct store *s = r->store;
    const struct wal_space space = wal_space(s->wal);
    const uint64_t reserved_bytes = (WAL_RESERVED_SEGMENTS + 1) * s->options.segment_bytes;
    const uint64_t shares = r->group_id == SYSTEM_GID ? 8 : 4 * s->replica_count;
    if (r->status.commit - r->status.archived > PAXOS_LOG_COUNT_MAX / 2)
        return true;
    return (space.pressure || space.used_bytes + reserved_bytes >= space.max_bytes) &&
           estimate_unarchived_bytes(r) > space.used_bytes / shares;
}

/* The archive continues with the newest entry, or with the one that names the successors. */
static uint64_t first_kept(const struct replica *r) {
    return min_u64(r->status.commit, r->status.seal_index ? r->status.seal_index : UINT64_MAX);
}

/* Entries up to status.archived may be trimmed at any time. */
uint64_t store__gap_end(const struct replica *r) {
    return max_u64(r->status.base.index, min_u64(r->status.archived, first_kept(r) - 1));
}

void store__gap_note_pause(struct store *s, uint64_t last_tick_ns, uint64_t now_ns) {
    if (now_ns > last_tick_ns + (uint64_t)DOUBT_AFTER_MS * STORE_MS_NS)
        s->archive.resumed_ns = now_ns;
}

static bool has_waited_for_archive(const struct replica *r, uint64_t now_ns) {
    return has_stalled_for(r, DROP_AFTER_MS, now_ns) &&
           now_ns >= r->store->archive.resumed_ns + (uint64_t)DROP_AFTER_MS * STORE_MS_NS;
}

void store__gap_tick(struct replica *r, uint64_t now_ns) {
    if (!store__gap_is_allowed(r->store))
        return;
    note_progress(r, now_ns);
    const uint64_t kept = min_u64(r->group.reported, first_kept(r));
    if (kept <= r->status.archived + 1 || !has_waited_for_archive(r, now_ns) || !needs_space(r))
        return;
    TC_PROBE("store: a full log drops unarchived entries");
    r->store->counters.unarchived_dropped += kept - 1 - r->status.archived;
    r->archive.gap.is_open = true;
    r->archive.end_known = false;
    struct paxos_event ev = {.type = PAXOS_EV_ARCHIVED, .index = kept - 1};
    (void)store__group_step(r, &ev);
}

void store__gap_note_response(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    struct replica_gap *g = &r->archive.gap;
    const bool has_all = reply->archived >= r->status.archived;
    g->is_confirmed = g->is_confirmed || has_all;
    g->is_open = !has_all && (g->is_open || reply->accepts_gap);
    g->needs_snapshot = reply->needs_snapshot;
    g->restorable_from_ms = reply->restorable_from_ms;
}

/* A group that has ended gets no snapshot. Its successors need one instead. */
bool store__gap_exists(const struct replica *r) {
    return r->archive.gap.is_open || (r->archive.gap.needs_snapshot && r->status.seal_index == 0);
}

/* The right group of a merge ends some time before its successor begins, and a successor may
 * be deleted or moved before its parent. */
static bool has_successor(const struct replica *r) {
    if (r->group.seal && store__desc_deleted_id(r->store, r->group.seal->group_ids[0]) != 0)
        return true;
    for (size_t i = 0; i < r->store->replica_count; i++) {
        const struct replica *next = r->store->replicas[i];
        if (next->desc->parent_group_id == r->group_id || next->desc->right_group_id == r->group_id)
            return true;
    }
    return false;
}

bool store__gap_is_suspected(const struct replica *r, uint64_t now_ns) {
    return store__gap_exists(r) || (r->archive.gap.needs_snapshot && !has_successor(r)) ||
           (store__gap_is_allowed(r->store) &&
            (!r->archive.gap.is_confirmed || has_jumped(r, now_ns)));
}
