/* Synchronization with peers: converts between Perkle responses and protobuf. */
#include "base/assert.h"
#include "memds/map/map_private.h"
#include "proto/bytes.h"

static void *allocate(struct tc_arena *arena, size_t count, size_t size) {
    void *memory = tc_arena_calloc(arena, count + 1, size);
    TC_ASSERT(memory != NULL);
    return memory;
}

/* ---- responding */

static void fill_children(const struct perkle_answer *a, struct tc_arena *arena,
                          Tercet__Pb__SyncReply *reply) {
    Tercet__Pb__SyncChild *c = allocate(arena, a->child_count, sizeof *c);
    reply->children = (Tercet__Pb__SyncChild **)allocate(arena, a->child_count, sizeof(void *));
    for (size_t i = 0; i < a->child_count; i++, c++) {
        const struct perkle_part *part = &a->children[i];
        tercet__pb__sync_child__init(c);
        c->prefix = proto_bytes(part->prefix);
        c->hash_lo = part->hash.lo;
        c->hash_hi = part->hash.hi;
        reply->children[reply->n_children++] = c;
    }
}

static void fill_records(const struct perkle_answer *a, struct tc_arena *arena,
                         Tercet__Pb__SyncReply *reply) {
    Tercet__Pb__SyncRecord *to = allocate(arena, a->record_count, sizeof *to);
    reply->records = (Tercet__Pb__SyncRecord **)allocate(arena, a->record_count, sizeof(void *));
    for (size_t i = 0; i < a->record_count; i++, to++) {
        const struct perkle_record *r = &a->records[i];
        tercet__pb__sync_record__init(to);
        to->key = proto_bytes(r->key);
        to->value = proto_bytes(r->value);
        to->version = r->version.major;
        to->version_minor = r->version.minor;
        to->dead_until_ms = r->dead_until_ms;
        reply->records[reply->n_records++] = to;
    }
}

tc_err map_append_sync(struct map *m, const Tercet__Pb__SyncRequest *request, struct map_time now,
                       struct tc_buf *out) {
    if (request->prefix.len > PERKLE_KEY_BYTES_MAX)
        return TC_ELIMIT;
    struct tc_arena arena = {0};
    struct perkle_answer answer;
    perkle_answer(&m->tree, proto_slice(request->prefix), request->want_records, &arena, &answer);
    Tercet__Pb__SyncReply reply = TERCET__PB__SYNC_REPLY__INIT;
    fill_children(&answer, &arena, &reply);
    fill_records(&answer, &arena, &reply);
    reply.prefix = request->prefix;
    reply.hash_lo = answer.hash.lo;
    reply.hash_hi = answer.hash.hi;
    reply.warm = map_warm(m, now.ns);
    reply.told_ms_ago = map_reported_ms_ago(m, now);
    proto_append(out, &reply.base);
    tc_arena_deinit(&arena);
    return TC_OK;
}

/* ---- requesting and merging */

/* A cold map lacks most records, so comparing small subtrees would only add requests. */
Tercet__Pb__SyncRequest map_sync_request(const struct map *m, struct tc_slice prefix,
                                         uint64_t now_ns) {
    Tercet__Pb__SyncRequest request = TERCET__PB__SYNC_REQUEST__INIT;
    request.prefix = proto_bytes(prefix);
    request.want_records = !map_warm(m, now_ns);
    return request;
}

static bool table_fits(const struct perkle_record *r, struct tc_buf *key) {
    Tercet__Pb__TableRecord *t =
        tercet__pb__table_record__unpack(NULL, r->value.len, r->value.data);
    if (t == NULL)
        return false;
    map__table_key(key, t->name);
    const bool fits = tc_slice_eq(tc_buf_slice(key), r->key) && t->version == r->version.major &&
                      r->version.minor == 0 && !t->deleted;
    tercet__pb__table_record__free_unpacked(t, NULL);
    return fits;
}

static bool partition_fits(const struct perkle_record *r, struct tc_buf *key) {
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, r->value.len, r->value.data);
    if (p == NULL)
        return false;
    map__partition_key(key, p->table_id, proto_slice(p->start));
    const bool fits = tc_slice_eq(tc_buf_slice(key), r->key) && p->epoch == r->version.major &&
                      p->leader_round == r->version.minor;
    tercet__pb__partition__free_unpacked(p, NULL);
    return fits;
}

/* Lookups trust the tree, so each record is validated against its key before it is inserted. */
static bool record_fits(const struct perkle_record *r, struct tc_buf *key) {
    if (r->dead_until_ms != 0)
        return r->value.len == 0;
    if (tc_slice_has_prefix(r->key, TC_SLICE_LIT("t/")))
        return table_fits(r, key);
    return tc_slice_has_prefix(r->key, TC_SLICE_LIT(MAP__PARTITION_PREFIX)) &&
           partition_fits(r, key);
}

static tc_err read_records(const Tercet__Pb__SyncReply *reply, struct perkle_answer *a) {
    struct tc_buf key = {0};
    bool fits = true;
    for (size_t i = 0; fits && i < reply->n_records; i++) {
        const Tercet__Pb__SyncRecord *from = reply->records[i];
        a->records[i] = (struct perkle_record){
            .key = proto_slice(from->key),
            .value = proto_slice(from->value),
            .version = {from->version, from->version_minor},
            .dead_until_ms = from->dead_until_ms,
        };
        fits = record_fits(&a->records[i], &key);
    }
    a->record_count = reply->n_records;
    tc_buf_deinit(&key);
    return fits ? TC_OK : TC_ECORRUPT;
}

static void read_children(const Tercet__Pb__SyncReply *reply, struct perkle_answer *a) {
    a->child_count = reply->n_children;
    for (size_t i = 0; i < reply->n_children; i++) {
        const Tercet__Pb__SyncChild *from = reply->children[i];
        a->children[i] = (struct perkle_part){
            .prefix = proto_slice(from->prefix),
            .hash = {from->hash_lo, from->hash_hi},
        };
    }
}

tc_err map_merge_sync(struct perkle_sync *round, struct tc_slice prefix,
                      const Tercet__Pb__SyncReply *reply, uint64_t now_ms,
                      struct map_peer_state *ret_state) {
    struct tc_arena arena = {0};
    struct perkle_answer a = {.prefix = prefix, .hash = {reply->hash_lo, reply->hash_hi}};
    tc_err err = TC_ECORRUPT;
    if (reply->n_children <= PERKLE_CHILDREN_MAX && reply->n_records <= PERKLE_BULK_RECORDS_MAX) {
        a.children = allocate(&arena, reply->n_children, sizeof *a.children);
        a.records = allocate(&arena, reply->n_records, sizeof *a.records);
        read_children(reply, &a);
        err = read_records(reply, &a);
    }
    if (err == TC_OK)
        err = perkle_sync_take(round, &a, now_ms);
    else
        perkle_sync_lost(round);
    tc_arena_deinit(&arena);
    if (err == TC_OK)
        *ret_state = (struct map_peer_state){reply->warm, reply->told_ms_ago};
    return err;
}
