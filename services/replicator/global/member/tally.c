#include "replicator/global/member/tally.h"

#include "base/minmax.h"
#include "base/mutant.h"

static bool has_fenced(const Tercet__Pb__GlobalConfig *c, const Tercet__Pb__GlobalState *other) {
    return other->config->number == c->number && other->config->nonce == c->nonce &&
           global_state_is_in_epoch(other) && other->fenced_epoch == c->epoch;
}

static void add_member(struct global_tally *t, const Tercet__Pb__GlobalState *g,
                       const Tercet__Pb__MemberStatus *s) {
    t->complete = true;
    t->cut_ns = TC_MUTANT("global-lowest-cut") ? min_u64(t->cut_ns, s->state->fence_floor_ns)
                                               : max_u64(t->cut_ns, s->state->fence_floor_ns);
    t->watermark_ns = min_u64(t->watermark_ns, s->watermark_ns);
    t->report_ns =
        min_u64(t->report_ns, s->progress->epoch == g->config->epoch ? s->progress->report_ns : 0);
    t->needs_floor = t->needs_floor || s->progress->needs_floor;
    if (t->first_serving == 0 && s->state->stage == GLOBAL_STAGE(SERVING))
        t->first_serving = s->state->self;
    if (s->state->self == g->donor)
        t->filled = s->filled;
}

struct global_tally global_tally(const struct global_view *v) {
    const Tercet__Pb__GlobalState *g = v->state;
    const struct global_tally incomplete = {0};
    struct global_tally t = {
        .cut_ns = g->fence_floor_ns, .watermark_ns = UINT64_MAX, .report_ns = UINT64_MAX};
    for (size_t i = 0; i < g->config->n_members; i++) {
        const Tercet__Pb__GlobalMember *m = g->config->members[i];
        const Tercet__Pb__MemberStatus *status = global_view_status(v, m->number);
        if (m->number == g->self || m->incarnation == 0)
            continue;
        if (status == NULL || !has_fenced(g->config, status->state))
            return incomplete;
        add_member(&t, g, status);
    }
    return t.complete ? t : incomplete;
}
