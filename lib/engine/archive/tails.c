#include "engine/archive/tails.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/crc32c.h"
#include "core/entry/entry.h"
#include "core/paxos/paxos.h"

enum {
    NS_PER_MS = 1000000,
    OBSOLETE_MAX = 512, /* bundles below the floor whose entries a reader may hold */
    DROP_FROM_BYTES = ARCHIVE_TAIL_BYTES / 2 * 3,
};

struct archive_tails *archive_tails_new(struct objstore *store) {
    struct archive_tails *t = tc_calloc(1, sizeof *t);
    t->store = store;
    tc_list_init(&t->oldest_first);
    return t;
}

struct archive_tails *archive_tails_new_reader(struct objstore *store) {
    struct archive_tails *t = archive_tails_new(store);
    t->drops = true;
    return t;
}

static void free_tail(struct archive_tail *tail) {
    for (struct archive_tail *earlier; tail != NULL; tail = earlier) {
        earlier = tail->before_damage;
        tc_list_remove(&tail->link);
        tc_buf_deinit(&tail->entries);
        free(tail);
    }
}

void archive_tails_clear(struct archive_tails *t) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&t->groups, &at, &key, &value))
        free_tail(value);
    tc_map_deinit(&t->groups);
    t->groups = (struct tc_map){0};
    t->bytes = t->number = t->floor = t->damaged = 0;
}

void archive_tails_free(struct archive_tails *t) {
    if (t == NULL)
        return;
    archive_tails_clear(t);
    free(t);
}

struct archive_tail *archive_tails_find(const struct archive_tails *t, uint64_t group_id) {
    return tc_map_get(&t->groups, tc_map_u64_key(&group_id));
}

struct archive_tail *archive_tails_next_oldest(const struct archive_tails *t,
                                               const struct archive_tail *after) {
    struct tc_list *next = after ? after->link.next : t->oldest_first.next;
    return next == &t->oldest_first ? NULL : TC_CONTAINER(next, struct archive_tail, link);
}

void archive_tails_forget(struct archive_tails *t, uint64_t group_id) {
    struct archive_tail *tail = tc_map_del(&t->groups, tc_map_u64_key(&group_id));
    if (tail == NULL)
        return;
    t->bytes -= tail->entries.len;
    free_tail(tail);
}

/* ---- invariants */

static const char *tail_violation(const struct archive_tails *t, const struct archive_tail *tail) {
    const struct archive_segment *run = &tail->run;
    if (archive_tails_find(t, run->group_id) != tail)
        return "a tail is filed under another group's id";
    if (run->first == 0 || run->last < run->first || tail->entries.len == 0)
        return "a tail is empty";
    if (run->entries.data != tail->entries.data || run->entries.len != tail->entries.len)
        return "a tail's range does not refer to its entries";
    if (tail->since == 0 || tail->since > t->number)
        return "a tail begins in a bundle that has not been applied";
    const struct archive_tail *next = archive_tails_next_oldest(t, tail);
    if (tc_list_empty(&tail->link) || (next != NULL && next->since < tail->since))
        return "the tails are not listed in the order of their age";
    return NULL;
}

const char *archive_tails_violation(const struct archive_tails *t) {
    uint64_t bytes = 0;
    struct tc_slice key;
    void *value;
    for (size_t at = 0; tc_map_next(&t->groups, &at, &key, &value);) {
        const struct archive_tail *tail = value;
        const char *violation = tail_violation(t, tail);
        if (violation != NULL)
            return violation;
        bytes += tail->entries.len;
    }
    if (bytes != t->bytes)
        return "the byte count differs from the total size of the tails";
    if (t->floor > t->number)
        return "the floor is above the newest bundle";
    if (t->damaged > t->number)
        return "the damaged bundle is above the newest bundle";
    return NULL;
}

/* ---- one tail */

/* Return the tail's entries after `index`, and the chain hash at `index`. */
static struct tc_slice entries_after(const struct archive_tail *tail, uint64_t index,
                                     uint64_t *ret_chain) {
    struct tc_slice rest = tail->run.entries;
    if (index == tail->run.last) { /* every append gets here, so it must not walk the tail */
        *ret_chain = tail->run.chain_after;
        return TC_SLICE_EMPTY;
    }
    struct archive_entry e = {.index = tail->run.first - 1, .chain = tail->run.chain_before};
    while (e.index < index && archive_entry_next(&rest, &e)) {
    }
    *ret_chain = e.chain;
    return rest;
}

bool archive_tail_chain_at(const struct archive_tail *tail, uint64_t index, uint64_t *ret_chain) {
    if (index + 1 < tail->run.first || index > tail->run.last)
        return false;
    (void)entries_after(tail, index, ret_chain);
    return true;
}

bool archive_tail_continues(const struct archive_tail *tail, uint64_t last, uint64_t chain) {
    uint64_t here = 0;
    return last < tail->run.last && archive_tail_chain_at(tail, last, &here) && here == chain;
}

static void append_piece(struct archive_tail *tail, const struct archive_segment *p) {
    struct archive_segment *run = &tail->run;
    struct archive_entry e;
    for (struct tc_slice rest = p->entries; archive_entry_next(&rest, &e);)
        tail->last_ballot = e.ballot;
    tc_buf_append_slice(&tail->entries, p->entries);
    run->entries = tc_buf_slice(&tail->entries);
    run->last = p->last;
    run->chain_after = p->chain_after;
    run->first_ms = run->first_ms ? run->first_ms : p->first_ms;
    run->last_ms = p->last_ms ? p->last_ms : run->last_ms;
}

static void begin_tail(struct archive_tails *t, struct archive_tail *tail,
                       const struct archive_segment *p, uint64_t number) {
    tc_list_remove(&tail->link);
    tc_list_push_back(&t->oldest_first, &tail->link);
    tc_buf_clear(&tail->entries);
    tail->since = tail->until = number;
    tail->dropped = 0;
    tail->apart = false;
    tail->run = (struct archive_segment){
        .group_id = p->group_id, .first = p->first, .chain_before = p->chain_before};
    append_piece(tail, p);
}

static void salvage_entries(struct archive_tail *tail) {
    struct archive_tail *kept = tc_malloc(sizeof *kept);
    *kept = *tail;
    tc_list_init(&kept->link);
    tail->entries = (struct tc_buf){0};
    tail->before_damage = kept;
}

/* Keep at most the last ARCHIVE_TAIL_BYTES. The tail may be empty until the next piece is added. */
static void drop_first_entries(struct archive_tail *tail) {
    struct tc_slice rest = tc_buf_slice(&tail->entries);
    struct archive_entry e;
    while (rest.len > ARCHIVE_TAIL_BYTES && archive_entry_next(&rest, &e)) {
        tail->run.first = e.index + 1;
        tail->run.chain_before = e.chain;
        tail->dropped++;
    }
    memmove(tail->entries.data, rest.data, rest.len);
    tail->entries.len = rest.len;
}

static void apply_piece(struct archive_tails *t, const struct archive_segment *p, uint64_t number) {
    struct archive_tail *tail = archive_tails_find(t, p->group_id);
    uint64_t chain = 0;
    if (tail == NULL) {
        tail = tc_calloc(1, sizeof *tail);
        tc_list_init(&tail->link);
        (void)tc_map_put(&t->groups, tc_map_u64_key(&p->group_id), tail);
        begin_tail(t, tail, p, number);
        t->bytes += tail->entries.len;
        return;
    }
    t->bytes -= tail->entries.len;
    bool continues = p->first > tail->run.first &&
                     archive_tail_chain_at(tail, p->first - 1, &chain) && chain == p->chain_before;
    if (!continues) {
        if (t->salvages && t->damaged != 0 && p->first > tail->run.last + 1)
            salvage_entries(tail);
        begin_tail(t, tail, p, number);
    } else if (!archive_tail_chain_at(tail, p->last, &chain) || chain != p->chain_after) {
        tail->entries.len -= entries_after(tail, p->first - 1, &chain).len;
        if (t->drops && tail->entries.len > DROP_FROM_BYTES)
            drop_first_entries(tail);
        append_piece(tail, p);
    }
    tail->until = number;
    t->bytes += tail->entries.len;
}

static void forget_tails_below(struct archive_tails *t, uint64_t floor) {
    const struct archive_tail *next = archive_tails_next_oldest(t, NULL);
    while (next != NULL && next->since < floor) {
        const struct archive_tail *tail = next;
        next = archive_tails_next_oldest(t, tail);
        if (tail->until < floor)
            archive_tails_forget(t, tail->run.group_id);
    }
}

void archive_tails_apply(struct archive_tails *t, const struct archive_bundle *b) {
    struct tc_slice rest = b->pieces;
    struct archive_segment piece;
    while (archive_piece_next(&rest, &piece))
        apply_piece(t, &piece, b->number);
    if (t->drops && b->floor > t->floor)
        forget_tails_below(t, b->floor);
    t->number = b->number;
    t->floor = b->floor;
    if (t->damaged < t->floor)
        t->damaged = 0;
}

/* ---- with a manifest */

static void note_ballots(struct archive_segment_ref *ref, struct tc_slice entries) {
    struct archive_entry e;
    while (archive_entry_next(&entries, &e)) {
        ref->first_ballot = ref->first_ballot ? ref->first_ballot : e.ballot;
        ref->last_ballot = e.ballot;
    }
}

/* Recompute the times for a suffix of the tail, so that they do not overlap the previous
 * segment's. */
static void note_times(struct archive_segment_ref *ref, struct tc_slice entries) {
    struct archive_entry e;
    struct entry_write w;
    ref->first_ms = ref->last_ms = 0;
    while (archive_entry_next(&entries, &e)) {
        if (e.type != PAXOS_WRITE || entry_write_decode(e.body, &w) != TC_OK)
            continue;
        ref->last_ms = w.hlc_ns / NS_PER_MS;
        ref->first_ms = ref->first_ms ? ref->first_ms : ref->last_ms;
    }
}

bool archive_tail_join(const struct archive_tail *tail, struct archive_manifest *m) {
    uint64_t chain = 0, last = archive_manifest_last(m, &chain);
    TC_ASSERT(m->tail.len == 0);
    if (!archive_tail_continues(tail, last, chain))
        return false;
    struct tc_slice entries = entries_after(tail, last, &chain);
    struct archive_segment_ref ref = {.first = last + 1,
                                      .last = tail->run.last,
                                      .chain_before = chain,
                                      .chain_after = tail->run.chain_after,
                                      .first_ms = tail->run.first_ms,
                                      .last_ms = tail->run.last_ms,
                                      .bytes = entries.len};
    note_ballots(&ref, entries);
    if (tail->run.first - tail->dropped <= last)
        note_times(&ref, entries);
    if (archive_manifest_add_segment(m, &ref) != TC_OK)
        return false;
    tc_buf_append_slice(&m->tail, entries);
    return true;
}

bool archive_tail_segment(const struct archive_manifest *m, const struct archive_segment_ref *ref,
                          struct archive_segment *ret_segment) {
    struct tc_slice rest = tc_buf_slice(&m->tail);
    struct archive_entry e;
    if (!archive_entry_next(&rest, &e) || e.index != ref->first)
        return false;
    *ret_segment = (struct archive_segment){.group_id = m->group_id,
                                            .table_id = m->table_id,
                                            .table = tc_buf_slice(&m->table),
                                            .start = tc_buf_slice(&m->start),
                                            .end = tc_buf_slice(&m->end),
                                            .first = ref->first,
                                            .last = ref->last,
                                            .chain_before = ref->chain_before,
                                            .chain_after = ref->chain_after,
                                            .first_ms = ref->first_ms,
                                            .last_ms = ref->last_ms,
                                            .entries = tc_buf_slice(&m->tail)};
    return true;
}

/* The segment already exists. Accept it if it has the same entries; its compression may differ. */
static tc_err adopt_existing_segment(struct objstore *o, const char *key,
                                     const struct archive_segment *s, struct tc_buf *object) {
    struct tc_buf scratch = {0};
    struct archive_segment there;
    tc_buf_clear(object);
    tc_err err = objstore_get(o, key, object);
    if (err == TC_OK)
        err = archive_segment_decode(tc_buf_slice(object), &scratch, &there);
    if (err == TC_OK && (there.group_id != s->group_id || !tc_slice_eq(there.entries, s->entries)))
        err = TC_ECORRUPT;
    tc_buf_deinit(&scratch);
    return err;
}

tc_err archive_tail_store_segment(struct objstore *o, struct archive_manifest *m, bool compress) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    struct archive_segment s;
    struct archive_segment_ref *ref = m->segments + m->segment_count - (m->segment_count > 0);
    if (!archive_tail_segment(m, ref, &s))
        return TC_OK;
    archive_segment_key(s.group_id, s.first, s.last, s.chain_after, key);
    tc_err err = archive_segment_encode(&s, compress, &object);
    if (err == TC_OK)
        err = objstore_put(o, key, tc_buf_slice(&object));
    if (err == TC_EEXISTS)
        err = adopt_existing_segment(o, key, &s, &object);
    if (err == TC_OK) {
        ref->bytes = object.len;
        ref->crc = tc_crc32c(0, object.data, object.len);
        tc_buf_deinit(&m->tail);
    }
    tc_buf_deinit(&object);
    return err;
}

tc_err archive_tail_store(struct objstore *o, struct archive_manifest *m) {
    if (m->tail.len == 0)
        return TC_OK;
    TC_TRY(archive_tail_store_segment(o, m, /* compress= */ true));
    return archive_manifest_store(o, m);
}

/* A reader's tails keep the entries that have moved into segments. Starting again at the floor
 * drops those entries, and at most doubles the number of bundles read. */
static tc_err drop_obsolete_entries(struct archive_tails *t) {
    const struct archive_tail *oldest = archive_tails_next_oldest(t, NULL);
    if (oldest == NULL || oldest->since + OBSOLETE_MAX >= t->floor)
        return TC_OK;
    archive_tails_clear(t);
    return archive_tails_refresh(t);
}

tc_err archive_log_load_known(const struct archive_tails *t, uint64_t group_id,
                              struct archive_manifest *ret_manifest) {
    TC_TRY(archive_manifest_load(t->store, group_id, ret_manifest));
    const struct archive_tail *tail = archive_tails_find(t, group_id);
    while (tail != NULL && !archive_tail_join(tail, ret_manifest))
        tail = tail->before_damage;
    return TC_OK;
}

/* This happens if the manifest is stale, or if an older archiver has let the tail grow. */
static bool needs_dropped_entries(const struct archive_tails *t, const struct archive_manifest *m) {
    const struct archive_tail *tail = archive_tails_find(t, m->group_id);
    uint64_t chain = 0, next = archive_manifest_last(m, &chain) + 1;
    return tail != NULL && next < tail->run.first && next >= tail->run.first - tail->dropped;
}

static tc_err read_whole_tails(struct archive_tails *t) {
    archive_tails_clear(t);
    t->drops = false;
    tc_err err = archive_tails_refresh(t);
    t->drops = true;
    return err;
}

tc_err archive_log_load(struct objstore *o, struct archive_tails *t, uint64_t group_id,
                        struct archive_manifest *ret_manifest) {
    bool restored = false;
    if (t == NULL)
        return archive_manifest_load(o, group_id, ret_manifest);
    TC_TRY(archive_timeline_check(o, &t->timeline, &restored));
    if (restored)
        archive_tails_clear(t);
    TC_TRY(archive_tails_refresh(t));
    TC_TRY(drop_obsolete_entries(t));
    TC_TRY(archive_log_load_known(t, group_id, ret_manifest));
    if (!needs_dropped_entries(t, ret_manifest))
        return TC_OK;
    archive_manifest_deinit(ret_manifest);
    TC_TRY(read_whole_tails(t));
    return archive_log_load_known(t, group_id, ret_manifest);
}
