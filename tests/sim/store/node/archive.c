/* The archiver and its object store, as seen by storage nodes. It keeps every group's log without
 * gaps and compares each offer with what it already has. */
#include "sim/store/world.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/probe.h"
#include "engine/store/store_offer.h"

#include <stdlib.h>

static uint64_t delay_ns(struct world *w) {
    return tc_prng_between(&w->streams.archive, 200000, 30 * (uint64_t)WORLD_MS_NS);
}

static bool is_reachable(struct world *w) {
    return w->now_ns >= w->archive_out_until_ns &&
           !tc_prng_chance(&w->streams.archive, w->swarm.net.drop_ppm, 1000000);
}

static void report_offer_lost(struct world *w, uint32_t node, uint64_t life, uint64_t group_id) {
    struct world_parcel *p = world_parcel_new(PARCEL_ARCHIVE_LOST, node);
    p->life = life;
    p->group_id = group_id;
    world_push(w, 500 * (uint64_t)WORLD_MS_NS, EVENT_ARCHIVE, node, 0, p);
}

void world_archive_offers(struct world_node *n) {
    struct world *w = n->w;
    struct store_offer offer;
    while (store_offer_next(n->store, &offer) == TC_OK) {
        store_offer_pack(&offer);
        if (is_reachable(w)) {
            struct world_parcel *p = world_parcel_new(PARCEL_ARCHIVE, n->id);
            p->life = n->life;
            p->group_id = offer.group_id;
            p->bytes = offer.packed;
            world_push(w, delay_ns(w), EVENT_OFFER, n->id, 0, p);
        } else {
            report_offer_lost(w, n->id, n->life, offer.group_id);
            tc_buf_deinit(&offer.packed);
        }
    }
}

/* ---- storing offered entries */

static uint64_t chain_at(const struct world_archive *a, uint64_t index) {
    return index == a->base ? a->base_chain : a->entries[index - 1 - a->base].chain;
}

static void store_entry(const struct world *w, struct world_archive *a,
                        const Tercet__Pb__LogEntry *e) {
    if (a->count - a->base == a->cap) {
        a->cap = a->cap ? 2 * a->cap : 256;
        a->entries = realloc(a->entries, a->cap * sizeof *a->entries);
        TC_ASSERT(a->entries != NULL);
    }
    struct world_entry *to = &a->entries[a->count++ - a->base];
    *to = (struct world_entry){.at_ns = w->now_ns,
                               .ballot = e->ballot,
                               .chain = e->chain,
                               .body_crc = e->body_crc,
                               .type = (uint16_t)e->type};
    tc_buf_append(&to->body, e->body.data, e->body.len);
}

static void take_entry(struct world *w, const Tercet__Pb__SegmentOffer *o, struct world_archive *a,
                       const Tercet__Pb__LogEntry *e) {
    if (tc_crc32c(0, e->body.data, e->body.len) != e->body_crc)
        world_fail(w, "archive: %s offers a damaged entry %lu of group %lu", o->node,
                   (unsigned long)e->index, (unsigned long)o->group_id);
    else if (e->index == a->count + 1)
        store_entry(w, a, e);
    else if (e->index > a->base && e->index <= a->count && chain_at(a, e->index) != e->chain)
        world_fail(w, "I1: %s committed an entry at %lu of group %lu that differs from the archive",
                   o->node, (unsigned long)e->index, (unsigned long)o->group_id);
}

/* Compare the chain hashes at both ends of the offer, where the archive has those entries. */
static void compare_chain_hashes(struct world *w, const Tercet__Pb__SegmentOffer *o,
                                 const struct world_archive *a) {
    bool differs = o->first <= a->base ||
                   (o->first - 1 <= a->count && chain_at(a, o->first - 1) != o->chain_before) ||
                   (o->last <= a->count && chain_at(a, o->last) != o->chain_after);
    if (differs)
        world_fail(w, "I9: the log of %s for group %lu differs from the archive in [%lu, %lu]",
                   o->node, (unsigned long)o->group_id, (unsigned long)o->first,
                   (unsigned long)o->last);
}

static void send_reply(struct world *w, uint32_t node, const struct world_parcel *offer,
                       const Tercet__Pb__SegmentReply *reply) {
    struct world_parcel *p = world_parcel_new(PARCEL_ARCHIVE, node);
    p->life = offer->life;
    p->group_id = offer->group_id;
    size_t size = tercet__pb__segment_reply__get_packed_size(reply);
    (void)tercet__pb__segment_reply__pack(reply, tc_buf_extend(&p->bytes, size));
    world_push(w, delay_ns(w), EVENT_ARCHIVE, node, 0, p);
}

static void acknowledge_offer(struct world *w, uint32_t node, const struct world_parcel *offer,
                              const struct world_archive *a) {
    Tercet__Pb__SegmentReply reply = TERCET__PB__SEGMENT_REPLY__INIT;
    Tercet__Pb__SegmentRange range = TERCET__PB__SEGMENT_RANGE__INIT, *ranges[1] = {&range};
    reply.archived = a->count;
    reply.archived_chain = chain_at(a, a->count);
    if (a->count > a->base && tc_prng_chance(&w->streams.archive, 1, 3)) {
        uint64_t first = a->count - a->base > 50 ? a->count - 50 : a->base + 1;
        range.first = tc_prng_between(&w->streams.archive, first, a->count);
        range.last = tc_prng_between(&w->streams.archive, range.first, a->count);
        reply.verify = ranges;
        reply.n_verify = 1;
    }
    send_reply(w, node, offer, &reply);
}

/* ---- returning entries to a replica */

enum {
    PAGE_MAX = 40,
};

/* Corrupt one entry of a page, in one of four ways. The store must reject the page. */
static void corrupt_page(struct world *w, Tercet__Pb__LogEntry *e, uint64_t count) {
    Tercet__Pb__LogEntry *bad = &e[tc_prng_below(&w->streams.archive, count)];
    switch (tc_prng_below(&w->streams.archive, 4)) {
    case 0:
        bad->chain ^= 1; /* an entry of a different history */
        break;
    case 1:
        bad->body_crc++;
        break;
    case 2:
        bad->index++;
        break;
    default:
        bad->ballot += 1000;
    }
}

static void return_entries(struct world *w, uint32_t node, const struct world_parcel *offer,
                           const Tercet__Pb__SegmentOffer *o, const struct world_archive *a) {
    Tercet__Pb__SegmentReply reply = TERCET__PB__SEGMENT_REPLY__INIT;
    Tercet__Pb__LogEntry page[PAGE_MAX], *pointers[PAGE_MAX];
    uint64_t most = tc_prng_between(&w->streams.archive, 1, PAGE_MAX);
    char none[] = "no entries are archived at that index";
    for (uint64_t i = o->read_first;
         reply.n_entries < most && i > a->base && i <= a->count && i <= o->read_last; i++) {
        const struct world_entry *e = &a->entries[i - 1 - a->base];
        Tercet__Pb__LogEntry *to = &page[reply.n_entries];
        tercet__pb__log_entry__init(to);
        to->index = i;
        to->ballot = e->ballot;
        to->chain = e->chain;
        to->type = e->type;
        to->body_crc = e->body_crc;
        to->body_len = (uint32_t)e->body.len;
        to->body = (ProtobufCBinaryData){.len = e->body.len, .data = e->body.data};
        pointers[reply.n_entries++] = to;
    }
    reply.entries = pointers;
    if (reply.n_entries == 0)
        reply.problem = none;
    else if (!w->calm && tc_prng_chance(&w->streams.archive, 1, 8))
        corrupt_page(w, page, reply.n_entries);
    world_trace(w, "archive  group %lu returns %lu entries from index %lu to %u",
                (unsigned long)o->group_id, (unsigned long)reply.n_entries,
                (unsigned long)o->read_first, node);
    send_reply(w, node, offer, &reply);
}

/* Return false if the parent's archived log has a different chain hash at index. */
static bool continues_parent_log(const struct world_archive *parent, uint64_t index,
                                 uint64_t chain) {
    return index < parent->base || index > parent->count || chain_at(parent, index) == chain;
}

/* Start a child's log. It must continue the archived logs of its parents from where they were
 * sealed. */
static void begin_child(struct world *w, uint32_t group, const Tercet__Pb__SegmentOffer *o) {
    struct world_archive *a = &w->archives[group];
    const struct world_group *g = &w->groups[group];
    bool merged = g->right != 0;
    if (g->parent == group || o->parent_group_id != w->groups[g->parent].group_id ||
        o->right_group_id != (merged ? w->groups[g->right].group_id : 0))
        world_fail(w, "archive: group %lu names groups %lu and %lu as its parents",
                   (unsigned long)o->group_id, (unsigned long)o->parent_group_id,
                   (unsigned long)o->right_group_id);
    else if (a->base != 0 && (a->base != o->base_index || a->base_chain != o->base_chain))
        world_fail(w, "archive: the base of group %lu has changed", (unsigned long)o->group_id);
    else if (!continues_parent_log(&w->archives[g->parent],
                                   merged ? o->parent_index : o->base_index, o->parent_chain) ||
             (merged &&
              !continues_parent_log(&w->archives[g->right], o->right_index, o->right_chain)))
        world_fail(w, "I9: group %lu does not continue its parents' logs",
                   (unsigned long)o->group_id);
    if (a->base != 0 || w->failed)
        return;
    a->base = a->count = o->base_index;
    a->base_chain = o->base_chain;
}

void world_archive_take(struct world *w, uint32_t node, struct world_parcel *offer) {
    struct world_archive *a = &w->archives[world_group_of(w, offer->group_id)];
    Tercet__Pb__SegmentOffer *o =
        tercet__pb__segment_offer__unpack(NULL, offer->bytes.len, offer->bytes.data);
    TC_ASSERT(o != NULL && o->group_id == offer->group_id);
    if (o->parent_group_id)
        begin_child(w, world_group_of(w, offer->group_id), o);
    /* A real archiver stops if a replica believes that more is archived than actually is. */
    if (o->known_archived > a->count)
        world_fail(w,
                   "archive: %s believes that index %lu of group %lu is archived, but the archive "
                   "ends at %lu",
                   o->node, (unsigned long)o->known_archived, (unsigned long)o->group_id,
                   (unsigned long)a->count);
    uint64_t before = a->count;
    for (size_t i = 0; i < o->n_entries; i++)
        take_entry(w, o, a, o->entries[i]);
    if (o->first > 0)
        compare_chain_hashes(w, o, a);
    if (a->count > before)
        world_trace(w, "archive  group %lu [%lu, %lu] from %u", (unsigned long)o->group_id,
                    (unsigned long)before + 1, (unsigned long)a->count, node);
    if (is_reachable(w) && o->read_first != 0)
        return_entries(w, node, offer, o, a);
    else if (is_reachable(w))
        acknowledge_offer(w, node, offer, a);
    else
        report_offer_lost(w, node, offer->life,
                          offer->group_id); /* stored, but the response is lost */
    tercet__pb__segment_offer__free_unpacked(o, NULL);
    world_parcel_free(offer);
}

void world_archive_deinit(struct world_archive *a) {
    for (uint64_t i = 0; i < a->count - a->base; i++)
        tc_buf_deinit(&a->entries[i].body);
    free(a->entries);
    *a = (struct world_archive){0};
}
