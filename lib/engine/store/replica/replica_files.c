/* A replica's B-tree: its path and options, the blob in its stamp, and its first configuration. */
#include "base/assert.h"
#include "base/reader.h"
#include "core/quorum/quorum.h"
#include "engine/store/replica/replica.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    BLOB_VERSION = 1,
    BLOB_VERSION_AUX = 2,       /* with auxiliary rows */
    BLOB_VERSION_LOCALS = 3,    /* as 2, with counts per local index */
    BLOB_VERSION_TIME = 4,      /* as 3, with the hybrid time */
    DIRTY_CHECKPOINTS = 4,      /* limit of dirty pages, as a multiple of checkpoint_bytes */
    DIRTY_BYTES_MIN = 64 << 20, /* lower bound of that limit; applying waits above the limit */
};

void store__replica_tree_path(const struct store *s, uint64_t group_id, char *path, size_t cap) {
    (void)snprintf(path, cap, "%s/replica-%016" PRIx64 ".tree", s->dir, group_id);
}

struct btree_keys store__tree_keys(const struct store *s) {
    return (struct btree_keys){.ring = s->ring, .random = s->env.key_random};
}

struct btree_opts store__replica_tree_opts(const struct replica *r, bool create) {
    const struct store_options *o = &r->store->options;
    uint64_t dirty_bytes = o->checkpoint_bytes * DIRTY_CHECKPOINTS;
    return (struct btree_opts){.group_id = r->group_id,
                               .pool = r->store->trees,
                               .user = (void *)(uintptr_t)r,
                               .dirty_bytes_max =
                                   dirty_bytes > DIRTY_BYTES_MIN ? dirty_bytes : DIRTY_BYTES_MIN,
                               .keys = store__tree_keys(r->store),
                               .create = create};
}

static void append_aux(struct tc_buf *out, const struct store_aux *aux) {
    tc_buf_append_u64(out, aux->count);
    tc_buf_append_u64(out, aux->bytes);
    tc_buf_append_u64(out, aux->outbox_count);
    tc_buf_append_u8(out, (uint8_t)aux->local_count);
    for (size_t i = 0; i < aux->local_count; i++) {
        tc_buf_append_u8(out, aux->locals[i].id);
        tc_buf_append_u64(out, aux->locals[i].count);
        tc_buf_append_u64(out, aux->locals[i].bytes);
    }
}

static bool read_aux(struct tc_reader *r, uint8_t version, struct store_aux *aux) {
    if (version == BLOB_VERSION)
        return true;
    aux->count = tc_reader_u64(r);
    aux->bytes = tc_reader_u64(r);
    aux->outbox_count = tc_reader_u64(r);
    aux->uncounted = version == BLOB_VERSION_AUX;
    if (aux->uncounted)
        return true;
    const size_t count = tc_reader_u8(r);
    if (count > STORE_AUX_LOCALS_MAX)
        return false;
    for (size_t i = 0; i < count; i++) {
        aux->locals[i].id = tc_reader_u8(r);
        aux->locals[i].count = tc_reader_u64(r);
        aux->locals[i].bytes = tc_reader_u64(r);
    }
    aux->local_count = count;
    return true;
}

void store__replica_blob(struct tc_buf *out, const struct paxos_mark *base,
                         const struct quorum_config *config, const struct store_aux *aux,
                         uint64_t time_ns) {
    const uint8_t untimed = aux->count > 0 ? BLOB_VERSION_LOCALS : BLOB_VERSION;
    const uint8_t version = time_ns != 0 ? BLOB_VERSION_TIME : untimed;
    tc_buf_append_u8(out, version);
    tc_buf_append_u64(out, base->index);
    tc_buf_append_u64(out, base->ballot);
    tc_buf_append_u64(out, base->chain);
    if (version == BLOB_VERSION_TIME)
        tc_buf_append_u64(out, time_ns);
    if (version != BLOB_VERSION)
        append_aux(out, aux);
    quorum_encode(config, out);
}

uint64_t store__replica_blob_time(struct tc_slice blob) {
    struct tc_reader r = tc_reader(blob);
    uint8_t version = tc_reader_u8(&r);
    for (int i = 0; i < 3; i++)
        (void)tc_reader_u64(&r); /* the base */
    uint64_t time_ns = tc_reader_u64(&r);
    return version == BLOB_VERSION_TIME && tc_reader_ok(&r) ? time_ns : 0;
}

tc_err store__replica_blob_decode(struct tc_slice blob, struct paxos_mark *ret_base,
                                  struct quorum_config *ret_config, struct store_aux *ret_aux) {
    struct tc_reader r = tc_reader(blob);
    uint8_t version = tc_reader_u8(&r);
    struct paxos_mark base;
    struct store_aux aux = {0};
    base.index = tc_reader_u64(&r);
    base.ballot = tc_reader_u64(&r);
    base.chain = tc_reader_u64(&r);
    if (version == BLOB_VERSION_TIME)
        (void)tc_reader_u64(&r);
    if (version < BLOB_VERSION || version > BLOB_VERSION_TIME || !read_aux(&r, version, &aux) ||
        !tc_reader_ok(&r))
        return TC_ECORRUPT;
    TC_TRY(quorum_decode(r.rest, ret_config));
    *ret_base = base;
    *ret_aux = aux;
    return TC_OK;
}

/* The first configuration of a group is the one its members were created with. */
static tc_err config_of(const Tercet__Pb__Partition *p, struct quorum_config *ret) {
    struct quorum_config c = {.version = 1};
    if (p->n_members > QUORUM_MEMBERS_MAX)
        return TC_EINVAL;
    c.sets[0].count = (uint32_t)p->n_members;
    for (size_t i = 0; i < p->n_members; i++) {
        struct quorum_member *m = &c.sets[0].members[i];
        m->replica_id = p->members[i]->replica_id;
        m->role = p->members[i]->role == TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE ? QUORUM_STORAGE
                                                                                 : QUORUM_LOG;
        if (p->members[i]->store_uuid.len != QUORUM_UUID_BYTES)
            return TC_EINVAL;
        memcpy(m->store, p->members[i]->store_uuid.data, QUORUM_UUID_BYTES);
        size_t zone = strlen(p->members[i]->zone);
        memcpy(m->zone, p->members[i]->zone,
               zone < QUORUM_ZONE_BYTES_MAX ? zone : QUORUM_ZONE_BYTES_MAX);
    }
    if (!quorum_valid(&c))
        return TC_EINVAL;
    *ret = c;
    return TC_OK;
}

tc_err store__replica_first_config(const Tercet__Pb__CreateReplicaRequest *desc,
                                   struct quorum_config *ret_config) {
    if (desc->base_config.len > 0)
        return quorum_decode(proto_slice(desc->base_config), ret_config);
    return config_of(desc->partition, ret_config);
}

void store__set_bytes(ProtobufCBinaryData *to, struct tc_slice from) {
    free(to->data);
    *to = (ProtobufCBinaryData){.len = from.len};
    if (from.len == 0)
        return;
    to->data = malloc(from.len);
    TC_ASSERT(to->data != NULL);
    memcpy(to->data, from.data, from.len);
}
