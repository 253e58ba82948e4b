#include "scrubber/shell_peers.h"

#include "core/global/version.h"
#include "daemon/worker.h"
#include "proto/arena.h"
#include "schema/members.h"
#include "scrubber/shell_work.h"

#include <sys/random.h>

enum {
    CALL_DEADLINE_MS = 15000,
    STOPPING_DEADLINE_MS = 1000,
    ADMISSION_WAIT_MS = 30000,
};

static_assert((int)REGIONS_MEMBERS_MAX >= (int)SCHEMA_MEMBERS_MAX, "a session has all members");
static_assert(4 * REGIONS_RENEW_MS < GLOBAL_HOLD_MS, "a hold outlasts several failed renewals");

/* During a shutdown, only the releases are still sent. */
static tc_err call_replicator(void *user, const Tercet__Pb__RegionRequest *request,
                              struct tc_arena *arena, Tercet__Pb__RegionReply **ret_reply) {
    struct work *w = user;
    const bool is_stopping = work_is_stopping(w);
    if (is_stopping && !(request->hold && request->hold->release)) {
        *ret_reply = proto_arena_new(arena, &tercet__pb__region_reply__descriptor);
        return TC_ECLOSED;
    }
    return catalog_replicators_call(&w->peers.replicators, request,
                                    is_stopping ? STOPPING_DEADLINE_MS : CALL_DEADLINE_MS, arena,
                                    ret_reply);
}

static uint64_t mono_ms(void *user) {
    (void)user;
    return daemon_now_ns() / 1000000;
}

/* Read the table's record and find the replicators. Return NULL on failure. */
static const Tercet__Pb__TableDescriptor *read_table(struct work *w, const char *name) {
    struct peers *p = &w->peers;
    Tercet__Pb__TableDescriptor *d;
    tc_err err = catalog_get_table(&w->catalog, name, &p->arena, &d);
    if (err == TC_OK)
        err = catalog_replicators_find(&w->catalog, &p->arena, &p->replicators);
    catalog_disconnect(&w->catalog);
    return err == TC_OK ? d : NULL;
}

/* An invited member has no replica yet. */
static void add_members(struct regions_session *s, const Tercet__Pb__GlobalState *g) {
    s->members[s->member_count++].region = schema_member(g, g->self)->region;
    if (g->stage != TERCET__PB__GLOBAL_STAGE__STAGE_SERVING)
        regions_exclude(&s->members[0], "the replica is being filled or is becoming regional");
    for (size_t i = 0; i < g->config->n_members && s->member_count < REGIONS_MEMBERS_MAX; i++) {
        const Tercet__Pb__GlobalMember *m = g->config->members[i];
        if (m->number != g->self && m->incarnation != 0 && !schema_member_is_removed(g, m->number))
            s->members[s->member_count++].region = m->region;
    }
}

static enum item_type sort_type_of(const Tercet__Pb__TableDescriptor *d) {
    const char *type = d->n_keys > 1 ? d->keys[1]->type : "B";
    return type[0] == 'S' ? ITEM_S : type[0] == 'N' ? ITEM_N : ITEM_B;
}

/* After one futile wait, the following groups do not wait, so that the run is not held up. */
static void hold_floors(struct work *w) {
    struct peers *p = &w->peers;
    p->waited_in_vain = !regions_hold(&p->session, p->waited_in_vain ? 0 : ADMISSION_WAIT_MS);
}

struct regions_session *peers_hold_floors(void *work, uint64_t table_id) {
    struct work *w = work;
    struct regions_session *s = &w->peers.session;
    const char *name = records_global_table(&w->records, table_id);
    *s = (struct regions_session){.env = {call_replicator, w->env.pause, mono_ms, w}};
    tc_arena_reset(&w->peers.arena);
    const Tercet__Pb__TableDescriptor *d = name ? read_table(w, name) : NULL;
    if (d == NULL || d->table_id != table_id || d->global == NULL ||
        schema_member(d->global, d->global->self) == NULL)
        return NULL;
    s->table = d->name;
    s->id = d->global->config->id;
    s->sort_type = sort_type_of(d);
    add_members(s, d->global);
    if (s->member_count < 2)
        return NULL;
    if (getrandom(&s->holder, sizeof s->holder, 0) != (ssize_t)sizeof s->holder)
        s->holder = daemon_now_ns();
    hold_floors(w);
    return s;
}

void peers_renew(struct peers *p) {
    if (p->session.members[0].is_held)
        regions_renew(&p->session);
}

void peers_deinit(struct peers *p) {
    tc_arena_deinit(&p->arena);
}
