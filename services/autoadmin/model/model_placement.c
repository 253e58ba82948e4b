/* Placement records in about 40 bytes instead of 250. Members and schemas repeat in many records,
 * so a record refers to them by number. It consists of:
 *
 *   u16       the length of the rest
 *   varint    the schema's number
 *   varint    the number of members, and for each: varint member's number, varint replica id
 *   varint    the record's version
 *   bytes     the packed Partition without its ids, members and schema
 */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/map_free.h"
#include "base/reader.h"
#include "model_private.h"
#include "proto/arena.h"
#include "proto/bytes.h"

/* ---- shared strings */

struct shared_string {
    uint32_t number;
    uint32_t refs;
    size_t len;
    uint8_t bytes[];
};

static struct shared_string **slot_of(const struct model_shared *s, uint64_t number) {
    return (struct shared_string **)(void *)s->by_number.data + (number - 1);
}

static struct tc_slice shared_bytes(const struct model_shared *s, uint64_t number) {
    const struct shared_string *x = *slot_of(s, number);
    return tc_slice(x->bytes, x->len);
}

static uint32_t take_number(struct model_shared *s) {
    uint32_t number;
    if (s->unused.len == 0) {
        (void)tc_buf_extend(&s->by_number, sizeof(void *));
        return (uint32_t)(s->by_number.len / sizeof(void *));
    }
    s->unused.len -= sizeof number;
    memcpy(&number, s->unused.data + s->unused.len, sizeof number);
    return number;
}

/* Return the string's number, and count the reference. The empty string has the number 0. */
static uint32_t share(struct model_shared *s, struct tc_slice bytes) {
    if (bytes.len == 0)
        return 0;
    struct shared_string *x = tc_map_get(&s->by_bytes, bytes);
    if (x == NULL) {
        x = tc_malloc(sizeof *x + bytes.len);
        *x = (struct shared_string){.number = take_number(s), .len = bytes.len};
        memcpy(x->bytes, bytes.data, bytes.len);
        *slot_of(s, x->number) = x;
        (void)tc_map_put(&s->by_bytes, bytes, x);
    }
    x->refs++;
    return x->number;
}

static void release(struct model_shared *s, uint64_t number) {
    struct shared_string *x = number ? *slot_of(s, number) : NULL;
    if (x == NULL || --x->refs > 0)
        return;
    (void)tc_map_del(&s->by_bytes, tc_slice(x->bytes, x->len));
    tc_buf_append(&s->unused, &x->number, sizeof x->number);
    free(x);
}

static struct tc_slice read_shared(const struct model_shared *s, struct tc_reader *r) {
    uint64_t number = tc_reader_varint(r);
    return number ? shared_bytes(s, number) : TC_SLICE_EMPTY;
}

void model__free_shared(struct model_shared *s) {
    tc_map_free_all(&s->by_bytes);
    tc_buf_deinit(&s->by_number);
    tc_buf_deinit(&s->unused);
}

/* ---- records */

static struct tc_slice body_of(const uint8_t *record) {
    return tc_slice(record + 2, (size_t)record[0] | (size_t)record[1] << 8);
}

static void release_all(struct model *m, struct tc_slice body) {
    struct tc_reader r = tc_reader(body);
    release(&m->schemas, tc_reader_varint(&r));
    for (uint64_t count = tc_reader_varint(&r); count > 0; count--) {
        release(&m->members, tc_reader_varint(&r));
        (void)tc_reader_varint(&r);
    }
}

static void encode_body(struct model *m, const Tercet__Pb__Partition *p, uint64_t version,
                        struct tc_buf *out) {
    Tercet__Pb__Partition rest = *p;
    struct tc_buf packed = {0};
    tc_buf_append_varint(out, share(&m->schemas, proto_slice(p->schema)));
    tc_buf_append_varint(out, p->n_members);
    for (size_t i = 0; i < p->n_members; i++) {
        Tercet__Pb__Member member = *p->members[i];
        member.replica_id = 0;
        tc_buf_clear(&packed);
        proto_append(&packed, &member.base);
        tc_buf_append_varint(out, share(&m->members, tc_buf_slice(&packed)));
        tc_buf_append_varint(out, p->members[i]->replica_id);
    }
    tc_buf_append_varint(out, version);
    rest.group_id = rest.table_id = 0;
    rest.n_members = rest.schema.len = 0;
    proto_append(out, &rest.base);
    tc_buf_deinit(&packed);
}

void model__delete_placement(struct model *m, struct model_group *g) {
    if (g->record == NULL)
        return;
    release_all(m, body_of(g->record));
    free(g->record);
    g->record = NULL;
    m->record_changes++;
    model__touch(m, g);
}

/* Take over the body's references. */
static void store_body(struct model *m, const Tercet__Pb__Partition *p, struct tc_slice body) {
    struct model_group *g = model__add_group(m, p->group_id, p->table_id);
    model__unmark(g, MODEL_STALE);
    if (g->record && g->table_id == p->table_id && tc_slice_eq(body_of(g->record), body)) {
        release_all(m, body);
        return;
    }
    model__delete_placement(m, g);
    g->record = tc_malloc(2 + body.len);
    g->record[0] = (uint8_t)body.len;
    g->record[1] = (uint8_t)(body.len >> 8);
    memcpy(g->record + 2, body.data, body.len);
    g->record_epoch = (uint8_t)p->epoch;
    m->record_changes++;
    model__set_table_id(m, g, p->table_id);
    model__touch(m, g);
}

tc_err model__put_placement(struct model *m, const struct system_record *r) {
    struct tc_arena arena = {0};
    struct tc_buf body = {0};
    char name[MODEL_NAME_BYTES];
    const Tercet__Pb__Partition *p =
        proto_arena_unpack(&arena, &tercet__pb__partition__descriptor, r->data);
    bool valid = p && tc_slice_eq(r->name, model_id_name(p->group_id, name));
    if (valid)
        encode_body(m, p, r->version, &body);
    valid = valid && body.len <= UINT16_MAX; /* far more than two keys need */
    if (valid)
        store_body(m, p, tc_buf_slice(&body));
    else
        release_all(m, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    tc_arena_deinit(&arena);
    return valid ? TC_OK : TC_ECORRUPT;
}

Tercet__Pb__Partition *model_placement(const struct model *m, const struct model_group *g,
                                       struct tc_arena *arena, uint64_t *ret_version) {
    struct tc_reader r = tc_reader(body_of(g->record));
    struct tc_slice schema = read_shared(&m->schemas, &r);
    size_t count = (size_t)tc_reader_varint(&r);
    Tercet__Pb__Member **members = tc_arena_calloc(arena, count + 1, sizeof(void *));
    TC_ASSERT(members != NULL);
    for (size_t i = 0; i < count; i++) {
        members[i] = proto_arena_unpack(arena, &tercet__pb__member__descriptor,
                                        read_shared(&m->members, &r));
        members[i]->replica_id = (uint32_t)tc_reader_varint(&r);
    }
    *ret_version = tc_reader_varint(&r);
    Tercet__Pb__Partition *p =
        proto_arena_unpack(arena, &tercet__pb__partition__descriptor, r.rest);
    TC_ASSERT(p != NULL && tc_reader_ok(&r));
    p->group_id = g->id;
    p->table_id = g->table_id;
    p->members = members;
    p->n_members = count;
    p->schema = proto_bytes(schema);
    return p;
}

bool model_places_on(const struct model *m, struct tc_slice store_uuid) {
    struct tc_arena arena = {0};
    struct tc_slice packed;
    void *string;
    bool found = false;
    for (size_t at = 0; !found && tc_map_next(&m->members.by_bytes, &at, &packed, &string);) {
        if (!tc_slice_contains(packed, store_uuid))
            continue;
        const Tercet__Pb__Member *member =
            proto_arena_unpack(&arena, &tercet__pb__member__descriptor, packed);
        found = tc_slice_eq(proto_slice(member->store_uuid), store_uuid);
    }
    tc_arena_deinit(&arena);
    return found;
}
