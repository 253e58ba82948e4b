/* Buffers small uploads from many groups and stores them as one bundle.
 *
 * Tails that begin in old bundles are rewritten into newer ones, so that the old bundles can be
 * deleted. No group needs a bundle that is more than INTAKE_LIVE_MAX below the newest. That bounds
 * what a new process must read, however many groups exist and however rarely they are written. */
#include "engine/intake/intake_private.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/sort.h"
#include "core/cluster/format_levels.h"

#include <stdlib.h>

enum {
    REWRITE_BYTES = 1 << 20, /* minimum budget for rewritten tails per bundle */
    REWRITE_FACTOR = 8,      /* the budget as a multiple of the average need */
    PUTS_MAX = 1000,         /* lost races for a bundle number before giving up */
    CHECKED_EVERY = 64,      /* bundles between two checks of all tails */
    SHARED_FLUSHES = 16,     /* flushes without another archiver's bundle until none is expected */
};

/* A bundle below the floor may have been left by a stalled archiver (see check_not_obsolete). No
 * reader finds its entries, so they must not be acknowledged. After reading such a bundle, start
 * again at the floor. */
static tc_err refresh_tails(struct intake *in) {
    struct archive_tails *t = in->tails;
    if (in->tails_known)
        in->read_from = t->number + 1;
    TC_TRY(archive_tails_refresh(t));
    const uint64_t floor = t->floor;
    if (in->read_from == 0 || in->read_from >= floor)
        return TC_OK;
    archive_tails_clear(t);
    t->number = floor - 1;
    t->skipped(t->user);
    return archive_tails_refresh(t);
}

tc_err intake__read_bundles(struct intake *in) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    tc_err err = refresh_tails(in);
    archive_bundle_key(in->tails->number, key);
    if (err == TC_OK && in->tails->number != 0 &&
        !TC_MUTANT("archiver-acks-unsynced-name")) /* its writer has synced all earlier bundles */
        err = objstore_sync(in->store, key);
    in->counters.bundles_damaged += err == TC_OK && !in->tails_known && in->tails->damaged != 0;
    in->tails_known = in->tails_are_fresh = err == TC_OK;
    return err;
}

tc_err intake__ensure_bundles(struct intake *in) {
    if (!in->timeline_is_fresh)
        TC_TRY(intake__check_timeline(in));
    return in->tails_known ? TC_OK : intake__read_bundles(in);
}

/* ---- pending entries */

static bool supports_if_absent(struct intake *in) {
    if (in->if_absent == INTAKE_IF_ABSENT_UNKNOWN) {
        tc_err err = objstore_probe_if_absent(in->store);
        if (err == TC_OK || err == TC_EUNSUPPORTED)
            in->if_absent = err == TC_OK ? INTAKE_IF_ABSENT_WORKS : INTAKE_IF_ABSENT_IGNORED;
    }
    return in->if_absent == INTAKE_IF_ABSENT_WORKS;
}

/* Return true if there is no gap between the manifest and the tail. A gap may mean that the
 * manifest came from a stale listing. The caller then stores a segment instead, because writing the
 * next manifest version succeeds only if the cached version was the newest. */
static bool has_no_gap(const struct intake *in, const struct intake_group *g) {
    uint64_t chain = 0;
    const struct archive_tail *tail = archive_tails_find(in->tails, g->group_id);
    return tail == NULL || tail->run.last <= archive_manifest_last(&g->manifest, &chain) ||
           intake__tail(in, g) != NULL;
}

bool intake__should_bundle(struct intake *in, const struct intake_group *g,
                           const struct intake_offer *o) {
    const struct archive_tail *tail = archive_tails_find(in->tails, g->group_id);
    return o->format_level >= FORMAT_LEVEL_BUNDLES && o->forced_index == 0 &&
           o->segment.entries.len <= INTAKE_RUN_BYTES_MAX &&
           (tail == NULL || tail->entries.len < ARCHIVE_TAIL_BYTES) && has_no_gap(in, g) &&
           supports_if_absent(in);
}

void intake__add_pending(struct intake *in, struct intake_group *g, const struct intake_offer *o) {
    TC_ASSERT(g->loaded && g->pending.last == 0);
    tc_buf_clear(&g->pending_entries);
    tc_buf_append_slice(&g->pending_entries, o->segment.entries);
    g->pending = o->segment;
    g->pending.table = g->pending.start = g->pending.end = TC_SLICE_EMPTY;
    g->pending.entries = tc_buf_slice(&g->pending_entries);
    tc_list_push_back(&in->pending_groups, &g->pending_link);
    in->pending_count++;
    in->pending_bytes += g->pending.entries.len;
    in->awaited |= o->awaited;
}

void intake__drop_pending(struct intake *in, struct intake_group *g) {
    if (g->pending.last == 0)
        return;
    TC_ASSERT(in->pending_count > 0 && in->pending_bytes >= g->pending.entries.len);
    tc_list_remove(&g->pending_link);
    in->pending_count--;
    in->pending_bytes -= g->pending.entries.len;
    g->pending = (struct archive_segment){0};
    tc_buf_deinit(&g->pending_entries);
}

bool intake_is_full(const struct intake *in) {
    return in->pending_count > 0 && (in->awaited || in->pending_bytes >= INTAKE_BUNDLE_BYTES);
}

/* ---- one bundle */

struct piece {
    uint64_t group_id;
    const struct archive_segment *pending; /* the pending entries, or NULL */
    const struct archive_tail *rewrite;    /* the tail to rewrite, or NULL */
};

/* A draft takes time in proportion to its pieces, however many groups and tails there are. */
struct draft {
    uint64_t number;
    struct tc_buf pieces; /* struct piece[] */
};

static int by_group_id(const void *a, const void *b) {
    const struct piece *x = a, *y = b;
    return (x->group_id > y->group_id) - (x->group_id < y->group_id);
}

static struct intake_group *pending_group(struct tc_list *link) {
    return TC_CONTAINER(link, struct intake_group, pending_link);
}

static void add_pending_groups(const struct intake *in, struct draft *d) {
    for (struct tc_list *at = in->pending_groups.next; at != &in->pending_groups; at = at->next) {
        const struct intake_group *g = pending_group(at);
        const struct piece p = {.group_id = g->group_id, .pending = &g->pending};
        tc_buf_append(&d->pieces, &p, sizeof p);
    }
}

static bool awaits_repair(const struct intake *in) {
    return in->tails->damaged != 0 && !in->begins_anew;
}

/* Choose the tails to rewrite: the oldest first, and few enough to keep the bundle small. Return
 * the bundle in which the oldest tail then begins.
 *
 * While a bundle is damaged, any tail may lack its end. A rewrite would replace the complete tail,
 * both in other archivers and after the repair. */
static uint64_t add_rewrites(const struct intake *in, struct draft *d) {
    uint64_t bytes = 0, budget = in->tails->bytes / INTAKE_LIVE_MAX * REWRITE_FACTOR;
    budget = budget > REWRITE_BYTES ? budget : REWRITE_BYTES;
    const struct archive_tail *tail = NULL;
    while ((tail = archive_tails_next_oldest(in->tails, tail)) != NULL) {
        if (tail->since + INTAKE_LIVE_MAX / 2 > d->number || bytes >= budget || awaits_repair(in))
            return tail->since;
        const struct piece p = {.group_id = tail->run.group_id, .rewrite = tail};
        tc_buf_append(&d->pieces, &p, sizeof p);
        bytes += tail->entries.len;
    }
    return d->number;
}

/* Return the lowest bundle number that is still needed once the draft is stored. A damaged bundle
 * is kept so that it can be repaired. The floor never decreases: a tail may begin below the current
 * floor if another archiver has stored that part as a segment, and those bundles may already be
 * deleted. */
static uint64_t compute_floor(const struct intake *in, uint64_t oldest_tail) {
    uint64_t floor = oldest_tail;
    if (awaits_repair(in) && in->tails->damaged < floor)
        floor = in->tails->damaged;
    return floor > in->tails->floor ? floor : in->tails->floor;
}

static void encode_piece(const struct piece *p, struct tc_buf *pieces) {
    const struct archive_segment *pending = p->pending;
    struct tc_buf entries = {0};
    struct archive_segment s = p->rewrite ? p->rewrite->run : *pending;
    if (p->rewrite && pending && pending->first == s.last + 1 &&
        pending->chain_before == s.chain_after) {
        tc_buf_append_slice(&entries, s.entries);
        tc_buf_append_slice(&entries, pending->entries);
        s.entries = tc_buf_slice(&entries);
        s.last = pending->last;
        s.chain_after = pending->chain_after;
        s.first_ms = s.first_ms ? s.first_ms : pending->first_ms;
        s.last_ms = pending->last_ms ? pending->last_ms : s.last_ms;
    } else if (pending) {
        s = *pending; /* the manifest has advanced beyond the tail */
    }
    archive_piece_encode(&s, pieces);
    tc_buf_deinit(&entries);
}

/* Encode one piece for each group, and return their number. A group that has both pending entries
 * and a tail to rewrite is in the draft twice. */
static uint32_t encode_pieces(struct draft *d, struct tc_buf *pieces) {
    struct piece *all = (void *)d->pieces.data;
    const size_t len = d->pieces.len / sizeof *all;
    uint32_t count = 0;
    if (all == NULL)
        return 0;
    tc_sort(all, len, sizeof *all, by_group_id);
    for (size_t i = 0; i < len; i++, count++) {
        struct piece p = all[i];
        if (i + 1 < len && all[i + 1].group_id == p.group_id) {
            i++;
            p.pending = p.pending ? p.pending : all[i].pending;
            p.rewrite = p.rewrite ? p.rewrite : all[i].rewrite;
        }
        encode_piece(&p, pieces);
    }
    return count;
}

/* Bundles below the floor are deleted, so an archiver that was stalled for long can find its next
 * number free. That write is treated as a lost race. Any other bundle must stay even if a higher
 * number exists, because the writer of that number relies on it. */
static tc_err check_not_obsolete(struct intake *in, uint64_t number, const char *key) {
    bool obsolete = false;
    TC_TRY(archive_tails_is_obsolete(in->tails, number, &obsolete));
    if (!obsolete)
        return TC_OK;
    archive_tails_clear(in->tails);
    in->tails_known = false;
    TC_TRY(objstore_remove(in->store, key));
    return TC_ESTALE;
}

static tc_err put_bundle(struct intake *in, const struct archive_bundle *b) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    archive_bundle_key(b->number, key);
    tc_err err = archive_bundle_encode(b, in->compress, &object);
    if (err == TC_OK)
        err = objstore_put(in->store, key, tc_buf_slice(&object));
    if (err == TC_OK)
        err = check_not_obsolete(in, b->number, key);
    if (err == TC_OK) {
        in->counters.bundles++;
        in->counters.bundle_bytes += object.len;
    }
    tc_buf_deinit(&object);
    return err;
}

/* Fails with TC_EEXISTS if another archiver has stored the next bundle. */
static tc_err try_bundle(struct intake *in, uint64_t now_ms) {
    struct tc_buf pieces = {0};
    struct draft d = {.number = in->tails->number + 1};
    add_pending_groups(in, &d);
    struct archive_bundle b = {
        .number = d.number, .floor = compute_floor(in, add_rewrites(in, &d)), .wall_ms = now_ms};
    b.piece_count = encode_pieces(&d, &pieces);
    b.pieces = tc_buf_slice(&pieces);
    tc_err err = put_bundle(in, &b);
    if (err == TC_OK) {
        TC_ASSERT(b.number == in->tails->number + 1 && b.floor >= in->tails->floor);
        archive_tails_apply(in->tails, &b);
        if (b.number % CHECKED_EVERY == 0)
            ARCHIVE_ASSERT_VALID(archive_tails_violation(in->tails));
    }
    tc_buf_deinit(&d.pieces);
    tc_buf_deinit(&pieces);
    return err;
}

/* While other archivers store bundles, the next known number is usually taken. Reading first then
 * saves an upload. A single archiver does not pay for those requests. */
static tc_err catch_up(struct intake *in) {
    const uint64_t number = in->tails->number;
    if (in->shared_flushes == 0)
        return TC_OK;
    TC_TRY(intake__read_bundles(in));
    in->shared_flushes = in->tails->number != number ? SHARED_FLUSHES : in->shared_flushes - 1;
    return TC_OK;
}

/* Retry until the bundle is stored. If another archiver has bundled new entries of a group, that
 * group's pending entries are dropped (invalidate_group in intake.c) and its leader offers them
 * again. */
static tc_err store_pending(struct intake *in, uint64_t now_ms) {
    TC_TRY(catch_up(in));
    tc_err err = TC_EEXISTS;
    for (int tries = 0; err == TC_EEXISTS && in->pending_count > 0; tries++) {
        uint64_t number = in->tails->number;
        err = try_bundle(in, now_ms);
        if (err != TC_EEXISTS)
            break;
        in->counters.races_lost++;
        in->shared_flushes = SHARED_FLUSHES;
        TC_TRY(intake__read_bundles(in));
        if (in->tails->number == number || tries == PUTS_MAX)
            return TC_EUNAVAILABLE;
    }
    return err == TC_EEXISTS ? TC_OK : err; /* no pending entries are left */
}

static void clear_pending(struct intake *in, bool stored) {
    while (!tc_list_empty(&in->pending_groups)) {
        struct intake_group *g = pending_group(in->pending_groups.next);
        if (stored) {
            in->counters.bundled_runs++;
            in->counters.entries += g->pending.last - g->pending.first + 1;
            g->problem[0] = 0;
        }
        intake__drop_pending(in, g);
    }
    TC_ASSERT(in->pending_count == 0 && in->pending_bytes == 0);
    in->awaited = false;
}

tc_err intake_flush(struct intake *in, uint64_t now_ms) {
    in->why[0] = 0;
    if (in->pending_count == 0)
        return TC_OK;
    tc_err err = intake__check_timeline(in);
    if (err == TC_OK) /* a restore discards the pending entries of the old timeline */
        err = in->pending_count > 0 ? store_pending(in, now_ms) : TC_ESTALE;
    clear_pending(in, err == TC_OK);
    return err;
}
