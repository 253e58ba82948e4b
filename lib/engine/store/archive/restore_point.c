/* Computes the time up to which everything in this node's logs is archived. The scrubber combines
 * the results of all nodes into a restore point (services/scrubber/shell_recorder.h). */
#include "base/minmax.h"
#include "core/paxos/ballot.h"
#include "engine/archive/positions.h"
#include "engine/store/archive/archive.h"
#include "engine/store/archive/gap.h"
#include "engine/store/cluster/clock.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/log.h"
#include "engine/store/group/log_fetch.h"

enum {
    IN_FLIGHT_MS = 200, /* margin for entries that this node has not received yet */
    UNDATED_MS = 2000,  /* assumed age of an entry without a time when it is first seen */
};

static uint64_t entry_time_ms(struct replica *r, const struct paxos_entry *e) {
    struct tc_blob *body = NULL;
    if ((e->flags & PAXOS_FAULTY) || store__log_body(r, e, &body) != TC_OK)
        return 0;
    uint64_t hlc_ns = store__hybrid_time_of(e->type, tc_blob_slice(body));
    tc_blob_unref(body);
    return hlc_ns / STORE_MS_NS;
}

static bool entry_changes_data(const struct paxos_entry *e) {
    return e == NULL || e->type == PAXOS_WRITE || paxos_entry_seals(e->type);
}

/* Return true if the archive does not know the group yet. It must, even if the group has no
 * writes. */
static bool is_new_group(const struct replica *r, uint64_t archived) {
    return archived <= r->desc->base_index && r->status.last.index > r->desc->base_index;
}

static uint64_t archived_index(const struct replica *r) {
    return max_u64(r->archive.archived, r->status.archived);
}

/* Return the index of the first entry that still needs archiving, or 0. */
static uint64_t first_waiting(const struct replica *r) {
    const uint64_t archived = archived_index(r);
    if (is_new_group(r, archived))
        return r->desc->base_index + 1;
    uint64_t at = archived + 1;
    while (at <= r->status.last.index && !entry_changes_data(paxos_entry_at(r->paxos, at)))
        at++;
    return at <= r->status.last.index ? at : 0;
}

static uint64_t replica_restore_point_ms(struct replica *r, uint64_t now_ms) {
    if (store__gap_is_suspected(r, store__now_ns(r->store)))
        return ARCHIVE_HELD_MS;
    uint64_t first = first_waiting(r);
    if (first == 0 || first != r->archive.pending_index) {
        const struct paxos_entry *e = first ? paxos_entry_at(r->paxos, first) : NULL;
        if (e && entry_changes_data(e) && !store__log_has_body(r, e)) {
            store__log_fetch(r, STORE_FETCH_TIME, first);
            return r->archive.pending_ms; /* an earlier bound, or 0 */
        }
        uint64_t ms = e && entry_changes_data(e) ? entry_time_ms(r, e) : 0;
        r->archive.pending_index = first;
        r->archive.pending_ms = ms ? ms - 1 : now_ms - UNDATED_MS;
    }
    return first ? r->archive.pending_ms : now_ms;
}

void store__archive_time_fetched(struct replica *r) {
    uint64_t now_ms = store__wall_ns(r->store) / STORE_MS_NS;
    if (now_ms >= UNDATED_MS)
        (void)replica_restore_point_ms(r, now_ms);
}

uint64_t store_archived_until_ms(struct store *s) {
    uint64_t now_ms = store__wall_ns(s) / STORE_MS_NS;
    if (!s->options.archive_required || !store__clock_known(s) || now_ms < UNDATED_MS)
        return 0;
    uint64_t least_ms = now_ms - IN_FLIGHT_MS;
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *r = s->replicas[i];
        uint64_t ms = r->paxos ? replica_restore_point_ms(r, now_ms) : 0;
        least_ms = ms < least_ms ? ms : least_ms;
    }
    return least_ms;
}

/* The base of a child's log is in its parents' archive. */
static struct archive_position archived_position(const struct replica *r) {
    const uint64_t index = archived_index(r);
    if (r->desc->parent_group_id != 0 && index <= r->desc->base_index)
        return (struct archive_position){.group_id = r->group_id};
    const struct paxos_entry *e = paxos_entry_at(r->paxos, index);
    return (struct archive_position){
        .group_id = r->group_id,
        .generation = paxos_ballot_generation(e ? e->ballot : r->status.base.ballot),
        .index = index};
}

void store__archive_append_report(struct store *s, Tercet__Pb__NodeInfoReply *reply,
                                  struct tc_buf *out) {
    struct tc_buf positions = {0};
    reply->archived_ms = store_archived_until_ms(s); /* 0 if a replica has no log */
    for (size_t i = 0; reply->archived_ms != 0 && i < s->replica_count; i++) {
        const struct archive_position p = archived_position(s->replicas[i]);
        archive_position_encode(&p, &positions);
        reply->restorable_from_ms =
            max_u64(reply->restorable_from_ms, s->replicas[i]->archive.gap.restorable_from_ms);
    }
    reply->archived_positions = proto_bytes(tc_buf_slice(&positions));
    proto_append(out, &reply->base);
    tc_buf_deinit(&positions);
}
