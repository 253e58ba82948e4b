#include "replicator/global/member/config.h"

#include "base/minmax.h"
#include "core/global/version.h"
#include "engine/system/system.h"
#include "schema/settings.h"

/* Leaves room for any number of increments. */
#define COUNTER_MAX (UINT64_C(1) << 62)

/* ---- validation */

static bool is_name(const char *name, size_t min_bytes, size_t max_bytes) {
    const size_t len =
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");
    return name[len] == 0 && len >= min_bytes && len <= max_bytes;
}

bool global_table_name_is_valid(const char *name) {
    return is_name(name, 3, API_NAME_BYTES_MAX) &&
           !tc_slice_has_prefix(tc_slice_str(name), TC_SLICE_LIT(SYSTEM_TABLE_PREFIX));
}

static bool is_valid_member(const Tercet__Pb__GlobalConfig *c, size_t at) {
    const Tercet__Pb__GlobalMember *m = c->members[at];
    for (size_t i = 0; i < at; i++)
        if (c->members[i]->number >= m->number || strcmp(c->members[i]->region, m->region) == 0)
            return false;
    return m->number > 0 && m->number < c->next_member &&
           is_name(m->region, 1, SCHEMA_REGION_BYTES_MAX) &&
           (unsigned)m->departure <= GLOBAL_DEPARTURE(DISASSOCIATE) &&
           (m->overrides == NULL ||
            schema_settings_are_valid(proto_slice(c->settings), m->overrides));
}

bool global_config_is_valid(const Tercet__Pb__GlobalConfig *c) {
    if (c == NULL || c->id == 0 || c->number > COUNTER_MAX || c->epoch > COUNTER_MAX ||
        c->n_members == 0 || c->n_members > SCHEMA_MEMBERS_MAX ||
        c->next_member > GLOBAL_MEMBER_NUMBER_MAX)
        return false;
    for (size_t i = 0; i < c->n_members; i++)
        if (!is_valid_member(c, i))
            return false;
    return schema_settings_are_valid(proto_slice(c->settings), NULL);
}

bool global_state_is_valid(const Tercet__Pb__GlobalState *g) {
    if (g == NULL || !global_config_is_valid(g->config))
        return false;
    for (size_t i = 0; i < g->n_removed; i++)
        if (g->removed[i] <= (i > 0 ? g->removed[i - 1] : 0) ||
            g->removed[i] >= GLOBAL_MEMBER_NUMBER_MAX)
            return false;
    return global_config_member(g->config, g->self) && g->incarnation != 0 &&
           (unsigned)g->stage <= GLOBAL_STAGE(DISSOLVING) && g->highest_epoch < COUNTER_MAX &&
           g->fence_floor_ns < GLOBAL_TIME_NS_MAX && g->cut_ns < GLOBAL_TIME_NS_MAX;
}

/* ---- configurations */

Tercet__Pb__GlobalMember *global_config_member(const Tercet__Pb__GlobalConfig *c, uint32_t number) {
    for (size_t i = 0; i < c->n_members; i++)
        if (c->members[i]->number == number)
            return c->members[i];
    return NULL;
}

Tercet__Pb__GlobalMember *global_config_invite(Tercet__Pb__GlobalConfig *c, const char *region,
                                               struct tc_arena *arena) {
    Tercet__Pb__GlobalMember *m = proto_arena_new(arena, &tercet__pb__global_member__descriptor);
    m->number = c->next_member++;
    m->region = proto_arena_text(arena, tc_slice_str(region));
    c->members = proto_arena_grow(arena, c->members, c->n_members, sizeof(void *));
    c->members[c->n_members++] = m;
    m->inviter = c->members[0]->number;
    return m;
}

/* ---- a region's state */

void global_state_remove(Tercet__Pb__GlobalState *g, uint32_t number, struct tc_arena *arena) {
    if (schema_member_is_removed(g, number))
        return;
    g->removed = proto_arena_grow(arena, g->removed, g->n_removed, sizeof *g->removed);
    size_t at = g->n_removed++;
    for (; at > 0 && g->removed[at - 1] > number; at--)
        g->removed[at] = g->removed[at - 1];
    g->removed[at] = number;
}

const Tercet__Pb__GlobalMember *global_state_sequencer(const Tercet__Pb__GlobalState *g) {
    for (size_t i = 0; i < g->config->n_members; i++)
        if (!schema_member_is_removed(g, g->config->members[i]->number))
            return g->config->members[i];
    return NULL;
}

bool global_state_is_alone(const Tercet__Pb__GlobalState *g) {
    size_t remaining = 0;
    for (size_t i = 0; i < g->config->n_members; i++)
        remaining += !schema_member_is_removed(g, g->config->members[i]->number);
    return remaining < 2 || schema_member_is_removed(g, g->self);
}

bool global_state_is_rival(const Tercet__Pb__GlobalState *g, const Tercet__Pb__GlobalConfig *c) {
    const Tercet__Pb__GlobalMember *listed = global_config_member(c, g->self);
    return listed && listed->inviter != global_config_member(g->config, g->self)->inviter;
}

bool global_state_is_in_epoch(const Tercet__Pb__GlobalState *g) {
    const Tercet__Pb__GlobalMember *self = schema_member(g, g->self);
    return self && self->incarnation == g->incarnation && g->config->epoch != 0;
}

bool global_state_replicates(const Tercet__Pb__GlobalState *g) {
    return !global_state_is_alone(g) && g->accepts_epoch != 0 &&
           g->accepts_epoch == g->config->epoch;
}

/* The region stays a member, so that its overrides remain in effect. */
void global_state_dissolve(Tercet__Pb__GlobalState *g) {
    Tercet__Pb__GlobalMember *self = global_config_member(g->config, g->self);
    self->departure = GLOBAL_DEPARTURE(NONE);
    g->config->members[0] = self;
    g->config->n_members = 1;
    g->n_removed = g->n_peers = 0;
    g->stage = GLOBAL_STAGE(DISSOLVING);
    g->highest_epoch = max_u64(g->highest_epoch, g->config->epoch) + 1;
}
