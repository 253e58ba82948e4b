#include "replicator/global/member/view.h"

#include "base/assert.h"
#include "base/minmax.h"

enum {
    FAILURE_BYTES_MAX = 512,
};

/* ---- responses */

static void adopt(Tercet__Pb__GlobalState *g, const Tercet__Pb__GlobalState *other,
                  struct tc_arena *arena) {
    for (size_t i = 0; i < other->n_removed; i++)
        global_state_remove(g, other->removed[i], arena);
    if (other->config->number > g->config->number)
        g->config = proto_arena_copy(arena, &other->config->base);
}

static bool is_valid_status(const Tercet__Pb__GlobalState *g, uint32_t member,
                            const Tercet__Pb__MemberStatus *s) {
    if (s == NULL || s->progress == NULL || !global_state_is_valid(s->state))
        return false;
    const Tercet__Pb__GlobalMember *self = global_config_member(s->state->config, g->self);
    return s->state->self == member && s->state->config->id == g->config->id && self &&
           strcmp(self->region, global_config_member(g->config, g->self)->region) == 0;
}

void global_view_add(struct global_view *v, const Tercet__Pb__GlobalMember *m,
                     const Tercet__Pb__RegionReply *reply, const char *problem,
                     struct tc_arena *arena) {
    Tercet__Pb__GlobalState *g = v->state;
    if (schema_member(g, m->number) == NULL)
        return; /* an earlier response has removed it */
    TC_ASSERT(v->count < SCHEMA_MEMBERS_MAX);
    struct global_seen *seen = &v->seen[v->count++];
    *seen = (struct global_seen){.member = m->number, .problem = reply ? reply->problem : problem};
    if (reply == NULL) {
        seen->answer = GLOBAL_UNREACHABLE;
    } else if (reply->fault == GLOBAL_FAULT(IN_USE)) {
        seen->answer = GLOBAL_BEHIND;
    } else if (reply->fault == GLOBAL_FAULT(ABSENT) || reply->fault == GLOBAL_FAULT(NOT_MEMBER)) {
        seen->answer = GLOBAL_GONE;
        global_state_remove(g, reply->fault == GLOBAL_FAULT(ABSENT) ? m->number : g->self, arena);
    } else if (reply->fault != GLOBAL_FAULT(OK) && m->incarnation == 0) {
        seen->answer = GLOBAL_REFUSES;
    } else if (!is_valid_status(g, m->number, reply->member)) {
        seen->problem = "its response is invalid; check that both regions run the same release";
    } else if (global_state_is_rival(g, reply->member->state->config)) {
        seen->answer = GLOBAL_GONE;
        global_state_remove(g, g->self, arena);
    } else {
        seen->answer = GLOBAL_ANSWERED;
        seen->status = reply->member;
        adopt(g, reply->member->state, arena);
    }
}

static void note_peer(Tercet__Pb__GlobalPeer *peer, const struct global_seen *seen,
                      struct tc_arena *arena) {
    if (seen->answer == GLOBAL_REFUSES)
        peer->failure = proto_arena_text(
            arena, tc_slice(seen->problem, strnlen(seen->problem, FAILURE_BYTES_MAX)));
    if (seen->answer != GLOBAL_ANSWERED)
        return;
    const Tercet__Pb__GlobalState *other = seen->status->state;
    peer->failure = proto_arena_text(arena, TC_SLICE_EMPTY);
    peer->stage = other->stage;
    peer->accepts_epoch = other->accepts_epoch;
    peer->donor = other->donor;
    peer->cut_ns = other->cut_ns;
    if (seen->status->applied)
        peer->applied_number = other->config->number;
}

void global_view_note_peers(struct global_view *v, struct tc_arena *arena) {
    Tercet__Pb__GlobalState *g = v->state;
    Tercet__Pb__GlobalPeer **peers = NULL;
    size_t count = 0;
    for (size_t i = 0; i < v->count; i++) {
        if (schema_member(g, v->seen[i].member) == NULL)
            continue;
        Tercet__Pb__GlobalPeer *peer = schema_peer(g, v->seen[i].member);
        if (peer == NULL)
            peer = proto_arena_new(arena, &tercet__pb__global_peer__descriptor);
        peer->member = v->seen[i].member;
        note_peer(peer, &v->seen[i], arena);
        peers = proto_arena_grow(arena, peers, count, sizeof(void *));
        peers[count++] = peer;
    }
    g->peers = peers;
    g->n_peers = count;
}

/* ---- queries */

const struct global_seen *global_view_find(const struct global_view *v, uint32_t member) {
    for (size_t i = 0; i < v->count; i++)
        if (v->seen[i].member == member && schema_member(v->state, member))
            return &v->seen[i];
    return NULL;
}

const Tercet__Pb__MemberStatus *global_view_status(const struct global_view *v, uint32_t member) {
    const struct global_seen *seen = global_view_find(v, member);
    return seen ? seen->status : NULL;
}

const struct global_seen *global_view_first(const struct global_view *v,
                                            enum global_answer answer) {
    for (size_t i = 0; i < v->count; i++)
        if (v->seen[i].answer == answer && schema_member(v->state, v->seen[i].member))
            return &v->seen[i];
    return NULL;
}

static const Tercet__Pb__GlobalState *state_of(const struct global_view *v, uint32_t member) {
    const Tercet__Pb__MemberStatus *status = global_view_status(v, member);
    if (member == v->state->self)
        return v->state;
    return status ? status->state : NULL;
}

/* ---- the next configuration */

/* This region has adopted the others' removals, so equal counts mean equal sets. */
bool global_view_is_agreed(const struct global_view *v) {
    const Tercet__Pb__GlobalState *g = v->state;
    for (size_t i = 0; i < g->config->n_members; i++) {
        const Tercet__Pb__GlobalMember *m = g->config->members[i];
        const struct global_seen *seen = global_view_find(v, m->number);
        const Tercet__Pb__GlobalState *other = state_of(v, m->number);
        if (schema_member_is_removed(g, m->number) ||
            (seen && seen->answer == GLOBAL_REFUSES && m->incarnation == 0))
            continue;
        if (other == NULL || other->config->number != g->config->number ||
            other->n_removed != g->n_removed)
            return false;
    }
    return true;
}

/* The nonces differ if the sequencer lost a configuration in a recovery, and reused its number. */
bool global_view_needs_epoch(const struct global_view *v) {
    const Tercet__Pb__GlobalConfig *c = v->state->config;
    for (size_t i = 0; i < c->n_members; i++) {
        const Tercet__Pb__GlobalState *other = state_of(v, c->members[i]->number);
        if (schema_member_is_removed(v->state, c->members[i]->number) ||
            (other && (other->incarnation != c->members[i]->incarnation ||
                       other->config->nonce != c->nonce)))
            return true;
    }
    return false;
}

Tercet__Pb__GlobalConfig *global_view_next_config(const struct global_view *v, bool new_epoch,
                                                  uint64_t nonce, struct tc_arena *arena) {
    const Tercet__Pb__GlobalState *g = v->state;
    Tercet__Pb__GlobalConfig *next = proto_arena_copy(arena, &g->config->base);
    uint64_t highest_epoch = next->epoch;
    size_t kept = 0;
    for (size_t i = 0; i < next->n_members; i++) {
        Tercet__Pb__GlobalMember *m = next->members[i];
        const Tercet__Pb__GlobalState *other = state_of(v, m->number);
        if (!schema_member_is_removed(g, m->number))
            next->members[kept++] = m;
        if (other == NULL)
            continue;
        m->incarnation = other->incarnation;
        highest_epoch = max_u64(highest_epoch, max_u64(other->highest_epoch, other->config->epoch));
        next->next_member = (uint32_t)max_u64(next->next_member, other->config->next_member);
    }
    if (g->n_removed > 0)
        next->next_member = (uint32_t)max_u64(next->next_member, g->removed[g->n_removed - 1] + 1);
    if (new_epoch || global_view_needs_epoch(v))
        next->epoch = highest_epoch + 1;
    next->n_members = kept;
    next->number++;
    next->nonce = nonce;
    return next;
}
