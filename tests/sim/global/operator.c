/* The requests of clients, operators and scrubbers. They run concurrently, and may be rejected. */
#include "schema/settings.h"
#include "sim/global/world.h"

static const Tercet__Pb__RegionReply *submit(struct region *r, Tercet__Pb__RegionChange *change,
                                             Tercet__Pb__RegionHold *hold) {
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    request.table = (char *)TABLE_NAME;
    request.change = change;
    request.hold = hold;
    const Tercet__Pb__RegionReply *reply = replicator_serve(r, NULL, &request, &world.arena);
    if (change != NULL)
        trace(r, "change %d of %s: %s", (int)change->kind, change->region,
              reply == NULL       ? "unknown"
              : reply->problem[0] ? reply->problem
                                  : "done");
    return reply != NULL && reply->fault == GLOBAL_FAULT(OK) ? reply : NULL;
}

bool operator_change(struct region *r, Tercet__Pb__RegionChangeKind kind,
                     const struct region *member) {
    Tercet__Pb__RegionChange change = TERCET__PB__REGION_CHANGE__INIT;
    change.kind = kind;
    change.region = (char *)member->name;
    world.disasters += kind == GLOBAL_CHANGE(FORCE);
    return submit(r, &change, NULL) != NULL;
}

void operator_add(struct region *r, struct region *added) {
    if (added->table != NULL && state_of(added) == NULL) {
        Tercet__Pb__TableDescriptor *d = table_copy(added);
        d->status = TABLE_STATUS(DELETING);
        table_save(added, d);
        table_administer(added);
    }
    operator_change(r, GLOBAL_CHANGE(CREATE), added);
}

void operator_create(struct region *r) {
    for (EACH_REGION(other))
        if (r->table == NULL || (state_of(r) == NULL && state_of(other) != NULL))
            r = other;
    for (int tries = 0; tries < 8 && r->table != NULL; tries++) {
        struct region *added = any_region();
        if (added != r && state_of(added) == NULL) {
            operator_add(r, added);
            return;
        }
    }
}

void operator_delete(struct region *r) {
    if (operator_change(r, GLOBAL_CHANGE(DELETE), any_region()))
        TC_PROBE("sim: deleted replicas");
}

void operator_disassociate(struct region *r) {
    if (state_of(r) == NULL)
        return;
    Tercet__Pb__TableDescriptor *d = table_copy(r);
    d->global->may_disassociate = true;
    table_save(r, d);
    if (operator_change(r, GLOBAL_CHANGE(DISASSOCIATE), r))
        TC_PROBE("sim: disassociated replicas");
}

void operator_force(struct region *r) {
    struct region *remover = any_region();
    if (operator_change(remover, GLOBAL_CHANGE(FORCE), r))
        TC_PROBE("sim: forced removals");
    if (one_in(3) && operator_change(r, GLOBAL_CHANGE(FORCE), remover))
        TC_PROBE("sim: mutual forced removals");
}

void operator_update(struct region *r) {
    if (state_of(r) == NULL)
        return;
    Tercet__Pb__TableDescriptor *d = table_copy(r);
    Tercet__Pb__RegionChange change = TERCET__PB__REGION_CHANGE__INIT;
    d->wcu = world.next_id++;
    change.kind = GLOBAL_CHANGE(UPDATE);
    change.number = d->global->config->number;
    change.settings = proto_bytes(schema_settings_of(d, &world.arena));
    if (submit(r, &change, NULL) == NULL || d->wcu < world.updated_wcu)
        return;
    TC_PROBE("sim: changed settings");
    world.updated_id = d->global->config->id;
    world.updated_wcu = d->wcu;
}

/* Until the next round, recovered records understate the floor, and comparisons are rejected. */
static void check_hold(const struct region *r, const Tercet__Pb__GlobalProgress *held) {
    TC_PROBE("sim: holds");
    for (const struct group *g = r->now.groups; g < r->now.groups + KEYS; g++)
        if (g->now.row.epoch == held->epoch &&
            g->now.row.floor_ns > max_u64(held->floor_ns, r->lost_floor_ns))
            fail("the floor of %s rose while it was held", r->name);
}

void operator_hold(struct region *r) {
    const unsigned disasters = world.disasters;
    Tercet__Pb__RegionHold hold = TERCET__PB__REGION_HOLD__INIT;
    hold.holder = world.next_id++;
    const Tercet__Pb__RegionReply *reply = submit(r, NULL, &hold);
    task_sleep(draw(0, 4000));
    if (reply != NULL && disasters == world.disasters && state_of(r) != NULL &&
        state_of(r)->config->id == reply->held->id)
        check_hold(r, reply->held);
    hold.release = true;
    while (!one_in(50) && submit(r, NULL, &hold) == NULL)
        task_sleep(1000);
}

void operator_repair(struct region *r) {
    const Tercet__Pb__GlobalState *g = state_of(r);
    const Tercet__Pb__GlobalProgress *p = records_progress(r);
    if (g == NULL)
        return;
    if (strstr(p->problem, "tercet region detach") != NULL) {
        if (world.disasters == 0)
            fail("%s needs an operator, although no member or record was lost: %s", r->name,
                 p->problem);
        TC_PROBE("sim: detached replicas");
        operator_change(r, GLOBAL_CHANGE(FORCE), r);
    }
    for (EACH_REGION(other)) {
        const Tercet__Pb__GlobalMember *m = schema_member_in(g, other->name);
        const Tercet__Pb__GlobalPeer *peer = m != NULL ? schema_peer(g, m->number) : NULL;
        if (peer != NULL && peer->failure[0] != 0 && m->incarnation == 0)
            operator_change(r, GLOBAL_CHANGE(DELETE), other);
    }
}
