#include "engine/store/group/members.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/cluster/addresses.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/schema.h"

#include <stdlib.h>

static void members_learn_all(struct replica *r, const Tercet__Pb__Partition *p, bool logged);
/* Learn the members in a CONF entry's driver bytes. Undecodable bytes are ignored. */
static void members_learn_driver(struct replica *r, struct tc_slice driver);

/* ---- known members */

/* Copy a member, with its latest known address. */
static Tercet__Pb__Member *member_dup(const struct store *s, const Tercet__Pb__Member *m) {
    Tercet__Pb__Member *copy = (Tercet__Pb__Member *)proto_dup(&m->base);
    store__addresses_correct(s, copy->store_uuid, &copy->addr);
    return copy;
}

static void member_free(Tercet__Pb__Member *m) {
    tercet__pb__member__free_unpacked(m, NULL);
}

static size_t find_index(const struct replica *r, uint32_t replica_id) {
    size_t at = 0;
    while (at < r->group.members.count && r->group.members.items[at]->replica_id != replica_id)
        at++;
    return at;
}

const Tercet__Pb__Member *store__members_find(const struct replica *r, uint32_t replica_id) {
    size_t at = find_index(r, replica_id);
    return at < r->group.members.count ? r->group.members.items[at] : NULL;
}

bool store__members_valid(const Tercet__Pb__Member *m) {
    return m->replica_id != 0 && m->replica_id < QUORUM_RID_MAX &&
           m->store_uuid.len == STORE_UUID_BYTES && strlen(m->addr) < STORE_ADDR_BYTES_MAX &&
           strlen(m->node) < STORE_NAME_BYTES_MAX && strlen(m->zone) <= QUORUM_ZONE_BYTES_MAX;
}

bool store__members_all_valid(const Tercet__Pb__Partition *p, uint64_t group_id) {
    bool sound = p->group_id == group_id && p->n_members > 0 && p->n_members <= QUORUM_VOTERS_MAX;
    for (size_t i = 0; i < p->n_members && sound; i++)
        sound = store__members_valid(p->members[i]);
    return sound;
}

static void forget_at(struct store_members *l, size_t at) {
    member_free(l->items[at]);
    memmove(&l->items[at], &l->items[at + 1], (l->count - at - 1) * sizeof(Tercet__Pb__Member *));
    l->count--;
}

/* Evict the oldest member that is not a voter in the current configuration. */
static void make_room(struct replica *r) {
    const struct quorum_config *c = r->paxos ? paxos_config(r->paxos) : NULL;
    size_t at = 0;
    while (at + 1 < r->group.members.count && c &&
           quorum_may_vote(c, r->group.members.items[at]->replica_id))
        at++;
    forget_at(&r->group.members, at);
}

void store__members_learn(struct replica *r, const Tercet__Pb__Member *m, bool logged) {
    struct store_members *l = &r->group.members;
    size_t at = find_index(r, m->replica_id);
    if (!store__members_valid(m) || (at < l->count && !logged))
        return;
    store__addresses_learn(r->store, proto_slice(m->store_uuid), m->addr, /* newer= */ logged);
    if (at < l->count) {
        member_free(l->items[at]);
        l->items[at] = member_dup(r->store, m);
        return;
    }
    if (l->count == MEMBERS_MAX)
        make_room(r);
    l->items = realloc(l->items, (l->count + 1) * sizeof(Tercet__Pb__Member *));
    TC_ASSERT(l->items != NULL);
    l->items[l->count++] = member_dup(r->store, m);
}

static void members_learn_all(struct replica *r, const Tercet__Pb__Partition *p, bool logged) {
    for (size_t i = 0; i < p->n_members; i++)
        store__members_learn(r, p->members[i], logged);
}

void store__members_init(struct replica *r) {
    members_learn_all(r, r->desc->partition, /* logged= */ true);
    store__addresses_correct_partition(r->store, r->desc->partition);
}

void store__members_deinit(struct replica *r) {
    while (r->group.members.count > 0)
        forget_at(&r->group.members, r->group.members.count - 1);
    free(r->group.members.items);
    r->group.members.items = NULL;
}

void store__members_self(const struct replica *r, Tercet__Pb__Member *m) {
    struct store *s = r->store;
    tercet__pb__member__init(m);
    m->replica_id = r->replica_id;
    m->node = s->node;
    m->zone = s->zone;
    m->addr = s->addr;
    m->role = r->status.log_only ? TERCET__PB__MEMBER_ROLE__MEMBER_LOG
                                 : TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE;
    m->store_uuid = proto_bytes(tc_slice(s->uuid, STORE_UUID_BYTES));
}

/* ---- the driver bytes of CONF entries */

static void members_learn_driver(struct replica *r, struct tc_slice driver) {
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, driver.len, driver.data);
    if (p == NULL)
        return; /* the entry was agreed on, so it cannot be rejected here */
    members_learn_all(r, p, /* logged= */ true);
    tercet__pb__partition__free_unpacked(p, NULL);
}

void store__members_logged(struct replica *r, const struct paxos_entry *entries, size_t count) {
    for (size_t i = 0; i < count; i++) {
        struct quorum_config c;
        struct tc_slice driver;
        if (entries[i].type == PAXOS_CONF && entries[i].body &&
            paxos_conf_decode(tc_blob_slice(entries[i].body), &c, &driver) == TC_OK)
            members_learn_driver(r, driver);
    }
}

void store__members_encode(const struct replica *r, const struct quorum_config *c,
                           struct tc_slice schema, struct tc_buf *out) {
    Tercet__Pb__Member *members[QUORUM_VOTERS_MAX];
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    struct quorum_replica_ids replica_ids = quorum_voters(c);
    p.group_id = r->group_id;
    p.members = members;
    p.schema = proto_bytes(schema);
    for (uint32_t i = 0; i < replica_ids.count; i++) {
        size_t at = find_index(r, replica_ids.replica_ids[i]);
        if (at < r->group.members.count)
            members[p.n_members++] = r->group.members.items[at];
    }
    proto_append(out, &p.base);
}

/* ---- applying a committed configuration */

uint64_t store__members_version(const struct replica *r) {
    return r->desc->config_version ? r->desc->config_version : 1;
}

/* A descriptor that still lags when everything is applied, as one from an older release may,
 * catches up only with the next CONF entry. */
bool store__members_settled(const struct replica *r) {
    return r->status.config_settled &&
           (store__members_version(r) >= paxos_config(r->paxos)->version ||
            r->data.applied.index >= r->status.commit);
}

/* Build a member record from the configuration, with the address if it is known. */
static Tercet__Pb__Member *member_of(const struct replica *r, const struct quorum_member *q) {
    Tercet__Pb__Member m = TERCET__PB__MEMBER__INIT;
    const Tercet__Pb__Member *known = store__members_find(r, q->replica_id);
    if (known)
        m = *known;
    else
        TC_PROBE("store: a member whose address is not known");
    m.replica_id = q->replica_id;
    m.role = q->role == QUORUM_LOG ? TERCET__PB__MEMBER_ROLE__MEMBER_LOG
                                   : TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE;
    m.zone = (char *)(uintptr_t)q->zone;
    m.store_uuid = proto_bytes(tc_slice(q->store, QUORUM_UUID_BYTES));
    return (Tercet__Pb__Member *)proto_dup(&m.base);
}

static void replace_members(const struct replica *r, Tercet__Pb__Partition *p,
                            Tercet__Pb__Member **members_take, size_t count) {
    for (size_t i = 0; i < p->n_members; i++)
        tercet__pb__member__free_unpacked(p->members[i], NULL);
    free((void *)p->members);
    p->members = members_take;
    p->n_members = count;
    store__addresses_correct_partition(r->store, p);
}

static Tercet__Pb__Member **new_members(size_t count) {
    Tercet__Pb__Member **members = calloc(count + 1, sizeof(Tercet__Pb__Member *));
    TC_ASSERT(members != NULL);
    return members;
}

static void set_members_of(const struct replica *r, Tercet__Pb__Partition *p,
                           const struct quorum_config *c) {
    struct quorum_replica_ids replica_ids = quorum_voters(c);
    Tercet__Pb__Member **members = new_members(replica_ids.count);
    for (uint32_t i = 0; i < replica_ids.count; i++)
        members[i] = member_of(r, quorum_find(c, replica_ids.replica_ids[i]));
    replace_members(r, p, members, replica_ids.count);
}

static void copy_members(const struct replica *r, Tercet__Pb__Partition *to,
                         const Tercet__Pb__Partition *from) {
    Tercet__Pb__Member **members = new_members(from->n_members);
    for (size_t i = 0; i < from->n_members; i++)
        members[i] = (Tercet__Pb__Member *)proto_dup(&from->members[i]->base);
    replace_members(r, to, members, from->n_members);
}

/* ---- the descriptor */

/* Copy the descriptor for modification. Until the first trim, only the original member list
 * records the log's initial configuration, so the copy saves it in base_config. */
static Tercet__Pb__CreateReplicaRequest *desc_copy(const struct replica *r) {
    Tercet__Pb__CreateReplicaRequest *desc = store__desc_copy(r);
    struct tc_buf b = {0};
    struct quorum_config first;
    if (desc->base_config.len == 0 && store__replica_first_config(r->desc, &first) == TC_OK) {
        quorum_encode(&first, &b);
        desc->base_config = (ProtobufCBinaryData){.len = b.len, .data = b.data};
    }
    return desc;
}

/* ---- CONF entries and snapshots */

static void take_schema(Tercet__Pb__Partition *to, struct tc_slice driver) {
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, driver.len, driver.data);
    if (p == NULL)
        return;
    store__schema_keep_newer(to, proto_slice(p->schema));
    tercet__pb__partition__free_unpacked(p, NULL);
}

tc_err store__members_apply(struct replica *r, struct tc_slice body) {
    struct quorum_config c;
    struct tc_slice driver;
    TC_TRY(paxos_conf_decode(body, &c, &driver));
    members_learn_driver(r, driver);
    uint64_t before = store__members_version(r);
    if (c.version <= before)
        return TC_OK;
    TC_TRY(store__desc_may_change(r));
    Tercet__Pb__CreateReplicaRequest *desc = desc_copy(r);
    desc->config_version = c.version;
    desc->partition->epoch += c.version - before;
    set_members_of(r, desc->partition, &c);
    take_schema(desc->partition, driver);
    store__desc_replace(r, desc);
    return TC_EPENDING;
}

tc_err store__members_installed(struct replica *r, const Tercet__Pb__Partition *p,
                                uint64_t config_version) {
    members_learn_all(r, p, /* logged= */ false);
    /* A leader whose own descriptor lagged may have sent newer members with an older schema. */
    bool has_members = config_version <= store__members_version(r);
    if (has_members && index_schema_version(proto_slice(p->schema)) <=
                           index_schema_version(proto_slice(r->desc->partition->schema)))
        return TC_OK;
    TC_TRY(store__desc_may_change(r));
    Tercet__Pb__CreateReplicaRequest *desc = desc_copy(r);
    Tercet__Pb__Partition *to = desc->partition;
    if (!has_members) {
        copy_members(r, to, p);
        to->epoch = p->epoch > to->epoch ? p->epoch : to->epoch;
        desc->config_version = config_version;
    }
    store__schema_keep_newer(to, proto_slice(p->schema));
    store__desc_replace(r, desc);
    return TC_EPENDING;
}
