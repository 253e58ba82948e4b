#include "router/exec/replicas/exec_replica_view.h"

#include "base/assert.h"
#include "base/utf8.h"
#include "router/api/replicas/api_replicas.h"
#include "schema/indexes.h"
#include "schema/kms_key.h"
#include "schema/settings.h"

enum replica_status {
    REPLICA_ACTIVE,
    REPLICA_CREATION_FAILED,
    REPLICA_UPDATING, /* this and the following states are transient */
    REPLICA_CREATING,
    REPLICA_DELETING,
};

static bool is_peer(const Tercet__Pb__GlobalState *g, const Tercet__Pb__GlobalMember *m) {
    return m->number != g->self && !schema_member_is_removed(g, m->number);
}

const Tercet__Pb__GlobalMember *exec__own_member(const Tercet__Pb__TableDescriptor *d) {
    const Tercet__Pb__GlobalState *g = d->global;
    if (g == NULL || g->config == NULL || g->stage == TERCET__PB__GLOBAL_STAGE__STAGE_DISSOLVING)
        return NULL;
    for (size_t i = 0; i < g->config->n_members; i++)
        if (is_peer(g, g->config->members[i]))
            return schema_member(g, g->self);
    return NULL;
}

const Tercet__Pb__GlobalMember *exec__member_in(const Tercet__Pb__TableDescriptor *d,
                                                struct tc_slice region) {
    size_t count = exec__own_member(d) ? d->global->config->n_members : 0;
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__GlobalMember *m = d->global->config->members[i];
        if (tc_slice_eq(tc_slice_str(m->region), region) &&
            !schema_member_is_removed(d->global, m->number))
            return m;
    }
    return NULL;
}

Tercet__Pb__TableStatus exec__local_status(const Tercet__Pb__TableDescriptor *d) {
    if (d->global == NULL || d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        return d->status;
    Tercet__Pb__GlobalDeparture departure = schema_own_departure(d->global);
    if (departure == TERCET__PB__GLOBAL_DEPARTURE__DEPARTURE_DELETE)
        return TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    if (schema_replica_is_creating(d) || d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING)
        return TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    if (departure != TERCET__PB__GLOBAL_DEPARTURE__DEPARTURE_NONE || exec__own_member(d) == NULL)
        return TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
    return d->status;
}

static enum replica_status status_of(const Tercet__Pb__GlobalState *g,
                                     const Tercet__Pb__GlobalMember *m) {
    const Tercet__Pb__GlobalPeer *peer = schema_peer(g, m->number);
    if (m->departure != TERCET__PB__GLOBAL_DEPARTURE__DEPARTURE_NONE)
        return REPLICA_DELETING;
    if (peer && *peer->failure)
        return REPLICA_CREATION_FAILED;
    if (peer && peer->stage == TERCET__PB__GLOBAL_STAGE__STAGE_DISSOLVING)
        return REPLICA_DELETING;
    if (peer == NULL || peer->stage != TERCET__PB__GLOBAL_STAGE__STAGE_SERVING)
        return REPLICA_CREATING;
    return peer->applied_number < g->config->number ? REPLICA_UPDATING : REPLICA_ACTIVE;
}

bool exec__members_are_changing(const Tercet__Pb__TableDescriptor *d) {
    size_t count = exec__own_member(d) ? d->global->config->n_members : 0;
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__GlobalMember *m = d->global->config->members[i];
        if (is_peer(d->global, m) && status_of(d->global, m) >= REPLICA_CREATING)
            return true;
    }
    return false;
}

static uint64_t if_different(uint64_t theirs, uint64_t ours) {
    return theirs != ours ? theirs : 0;
}

/* Like DynamoDB, report as an override whatever differs from the region that responds. Both
 * descriptors come from the same settings, so they have the same indexes. */
static void describe_overrides(const Tercet__Pb__TableDescriptor *theirs,
                               const Tercet__Pb__TableDescriptor *ours, struct tc_arena *arena,
                               struct api_replica_description *r) {
    r->table_class = theirs->table_class;
    if (*theirs->kms_key_arn && strcmp(theirs->kms_key_arn, SCHEMA_DEFAULT_KMS_KEY) != 0)
        r->kms_key = theirs->kms_key_arn;
    r->reads.read_units = if_different(theirs->rcu, ours->rcu);
    r->reads.max_read_units = if_different(theirs->max_read_units, ours->max_read_units);
    r->indexes = tc_arena_calloc(arena, theirs->n_indexes + 1, sizeof *r->indexes);
    TC_ASSERT(r->indexes != NULL);
    for (size_t i = 0; i < theirs->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = theirs->indexes[i], *own = ours->indexes[i];
        if (schema_is_gsi(x))
            r->indexes[r->index_count++] =
                (struct api_replica_reads){x->name, if_different(x->rcu, own->rcu),
                                           if_different(x->max_read_units, own->max_read_units)};
    }
}

static const char *failure_of(const Tercet__Pb__GlobalPeer *peer) {
    return peer && tc_utf8_valid(tc_slice_str(peer->failure)) ? peer->failure : "";
}

void exec__describe_replicas(const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena,
                             struct api_table_description *t) {
    static const char *const names[] = {"ACTIVE", "CREATION_FAILED", "UPDATING", "CREATING",
                                        "DELETING"};
    const Tercet__Pb__GlobalState *g = d->global;
    const Tercet__Pb__GlobalMember *self = exec__own_member(d);
    if (self == NULL)
        return;
    const Tercet__Pb__TableDescriptor *ours = schema_settings_unpack(g->config, self, arena);
    struct api_replica_description *list =
        tc_arena_calloc(arena, g->config->n_members, sizeof *list);
    TC_ASSERT(list != NULL);
    t->region = tc_slice_str(self->region);
    t->replicas = list;
    t->disassociation_protection = !g->may_disassociate;
    for (size_t i = 0; i < g->config->n_members; i++) {
        const Tercet__Pb__GlobalMember *m = g->config->members[i];
        if (!is_peer(g, m))
            continue;
        enum replica_status status = status_of(g, m);
        struct api_replica_description *r = &list[t->replica_count++];
        *r = (struct api_replica_description){.region = m->region,
                                              .status = names[status],
                                              .failure = failure_of(schema_peer(g, m->number)),
                                              .table_class = ""};
        const Tercet__Pb__TableDescriptor *theirs = schema_settings_unpack(g->config, m, arena);
        if (theirs && ours)
            describe_overrides(theirs, ours, arena, r);
        if (status >= REPLICA_UPDATING && t->status == API_TABLE_ACTIVE)
            t->status = API_TABLE_UPDATING;
    }
}
