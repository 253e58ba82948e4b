/* Builds the offers that are sent to the archiver. */
#include "engine/store/archive/offer.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "core/cluster/format_levels.h"
#include "core/paxos/archive_end.h"
#include "engine/store/archive/gap.h"
#include "engine/store/archive/restore.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/cluster/keys.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/group/log_fetch.h"
#include "engine/store/runtime/wire.h"

#include <stdlib.h>

enum {
    SHORT_BYTES_MAX = 64 * 1024,
    OFFER_ENTRIES_MAX = 8192,
};

static void fill_common(const struct replica *r, Tercet__Pb__SegmentOffer *o) {
    tercet__pb__segment_offer__init(o);
    o->group_id = r->group_id;
    o->table_id = r->desc->partition->table_id;
    o->table = r->desc->table_name;
    o->node = r->store->node;
    o->replica_id = r->replica_id;
    o->cluster_id = store__directory_cluster_id(r->store);
    const Tercet__Pb__EncryptionTarget *encryption = store__keys_target(r->store);
    o->encrypted = encryption != NULL;
    o->development_key = encryption && encryption->development;
    o->start = r->desc->partition->start;
    o->end = r->desc->partition->end;
    /* Without an archive, applied entries merely count as archived. The base of a child's log
     * proves nothing either, because it is in the parents' archive. */
    bool known = r->store->options.archive_required && r->status.archived > r->desc->base_index;
    o->known_archived = known ? r->status.archived : 0;
    o->allows_gap = store__gap_is_allowed(r->store);
    o->parent_group_id = r->desc->parent_group_id;
    if (o->parent_group_id) {
        o->base_index = r->desc->base_index;
        o->base_chain = r->desc->base_chain;
        o->parent_chain = r->desc->parent_chain;
        o->parent_index = r->desc->parent_index;
        o->right_group_id = r->desc->right_group_id;
        o->right_index = r->desc->right_index;
        o->right_chain = r->desc->right_chain;
    }
}

/* ---- a leader's entries */

static void collect_entries(struct replica *r, struct store_offer *offer) {
    if (r->group.committed <= r->archive.archived)
        return;
    const size_t cap = min_u64(r->group.committed - r->archive.archived, OFFER_ENTRIES_MAX);
    while (offer->entry_count < cap && offer->entry_bytes < r->store->options.segment_offer_bytes) {
        const uint64_t at = r->archive.archived + 1 + offer->entry_count;
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        struct tc_blob *body = NULL;
        if (e == NULL)
            return;
        bool at_hand = store__log_has_body(r, e);
        if (!at_hand && offer->entry_count == 0)
            store__log_fetch(r, STORE_FETCH_ARCHIVE, at);
        if (!at_hand || store__log_body(r, e, &body) != TC_OK)
            return;
        if (offer->entries == NULL)
            offer->entries = tc_malloc(cap * sizeof *offer->entries);
        offer->entries[offer->entry_count] = *e;
        offer->entries[offer->entry_count++].body = body;
        offer->entry_bytes += WAL_HEADER_BYTES + body->len;
    }
}

/* Return the time of the first or last write, or 0 if there is none. */
static uint64_t write_time_ns(const struct store_offer *offer, bool last) {
    for (size_t i = 0; i < offer->entry_count; i++) {
        const struct paxos_entry *e = &offer->entries[last ? offer->entry_count - 1 - i : i];
        struct entry_write w;
        if (e->type == PAXOS_WRITE && entry_write_decode(tc_blob_slice(e->body), &w) == TC_OK)
            return w.hlc_ns;
    }
    return 0;
}

/* Mutant: entries count as archived as soon as they are sent. */
static void count_unverified(struct replica *r, uint64_t last) {
    struct paxos_event ev = {.type = PAXOS_EV_ARCHIVED, .index = last};
    if (TC_MUTANT("archived-before-verified"))
        (void)store__group_step(r, &ev);
}

static void archive_fork_fill(struct replica *r, Tercet__Pb__SegmentOffer *offer) {
    if (!r->archive.forks)
        return;
    struct paxos_mark forced = paxos_forced(r->paxos);
    offer->forced_index = forced.index;
    offer->forced_chain = forced.chain;
    r->archive.forks = false;
}

bool store__offer_entries(struct replica *r, struct store_offer *offer) {
    Tercet__Pb__SegmentOffer o;
    uint64_t before = 0;
    if (!store__log_chain_at(r, r->archive.archived, &before))
        return false;
    collect_entries(r, offer);
    if (offer->entry_count == 0)
        return false;
    store__log_fetch_release(r, STORE_FETCH_ARCHIVE, UINT64_MAX);
    fill_common(r, &o);
    o.first = offer->entries[0].index;
    o.last = offer->entries[offer->entry_count - 1].index;
    o.chain_before = before;
    o.chain_after = offer->entries[offer->entry_count - 1].chain;
    /* A wrong clock may have put entry times in the future, so cap them at the current time. */
    uint64_t wall_ns = store__wall_ns(r->store);
    o.first_ms = store__min_ns(write_time_ns(offer, /* last= */ false), wall_ns) / STORE_MS_NS;
    o.last_ms = store__min_ns(write_time_ns(offer, /* last= */ true), wall_ns) / STORE_MS_NS;
    o.format_level = store__directory_level(r->store);
    o.awaited = store__offer_is_awaited(r);
    r->archive.is_short = store__offer_has_bundles(r) && offer->entry_bytes <= SHORT_BYTES_MAX;
    r->archive.is_first = o.known_archived == 0;
    archive_fork_fill(r, &o);
    proto_append(&offer->packed, &o.base);
    count_unverified(r, o.last);
    return true;
}

/* Two concatenated messages decode as one that has the fields of both. */
void store_offer_pack(struct store_offer *offer) {
    if (offer->entry_count == 0)
        return;
    Tercet__Pb__SegmentOffer o = TERCET__PB__SEGMENT_OFFER__INIT;
    Tercet__Pb__LogEntry *entries = tc_malloc(offer->entry_count * sizeof *entries);
    o.n_entries = offer->entry_count;
    o.entries = tc_calloc(o.n_entries, sizeof(Tercet__Pb__LogEntry *));
    for (size_t i = 0; i < o.n_entries; i++) {
        o.entries[i] = &entries[i];
        store__wire_put_entry(&entries[i], &offer->entries[i]);
        entries[i].flags = 0; /* they describe only the local copy */
    }
    proto_append(&offer->packed, &o.base);
    for (size_t i = 0; i < o.n_entries; i++)
        tc_blob_unref(offer->entries[i].body);
    free((void *)o.entries);
    free(entries);
    free(offer->entries);
    *offer = (struct store_offer){.group_id = offer->group_id, .packed = offer->packed};
}

/* ---- verification, fetches and queries */

bool store__offer_pack_verify(struct replica *r, struct tc_buf *out) {
    Tercet__Pb__SegmentOffer o;
    fill_common(r, &o);
    o.first = r->archive.verify_first;
    o.last = r->archive.verify_last;
    r->archive.verify_first = 0;
    if (o.first == 0 || o.last > r->group.committed ||
        !store__log_chain_at(r, o.first - 1, &o.chain_before) ||
        !store__log_chain_at(r, o.last, &o.chain_after))
        return false;
    proto_append(out, &o.base);
    return true;
}

bool store__offer_pack_read(struct replica *r, uint64_t now_ns, struct tc_buf *out) {
    Tercet__Pb__SegmentOffer o;
    fill_common(r, &o);
    if (!store__restore_offer(r, now_ns, &o))
        return false;
    proto_append(out, &o.base);
    return true;
}

bool store__offer_pack_query(struct replica *r, uint64_t now_ns, struct tc_buf *out) {
    Tercet__Pb__SegmentOffer o;
    fill_common(r, &o);
    o.guards_election = paxos_lags_archive(r->paxos) ||
                        (r->status.last.index > 0 && !paxos_knows_leader(r->paxos, now_ns));
    o.awaited = r->rollback.doubts_end;
    o.rejected_index = r->archive.rejected.index;
    o.rejected_chain = r->archive.rejected.chain;
    r->archive.rejected = (struct paxos_mark){0};
    proto_append(out, &o.base);
    return true;
}

bool store__offer_has_bundles(const struct replica *r) {
    return store__directory_level(r->store) >= FORMAT_LEVEL_BUNDLES;
}

bool store__offer_is_awaited(const struct replica *r) {
    return r->archive.archived < r->archive.urgent_index &&
           r->archive.urgent_index <= r->group.committed;
}
