#include "scrub/regions/session.h"

#include "base/minmax.h"
#include "core/key/key.h"
#include "proto/bytes.h"

enum {
    TRIES_MAX = 3,
    RETRY_MS = 1000,
};

/* The text may come from another region, and goes into logs and JSON. */
void regions_exclude(struct regions_member *m, const char *why) {
    if (!regions_takes_part(m))
        return;
    const size_t len = strnlen(why, sizeof m->problem - 1);
    memcpy(m->problem, why, len);
    m->problem[len] = '\0';
    for (char *c = m->problem; *c; c++)
        if (*c < ' ' || *c > '~' || *c == '"')
            *c = '?';
}

bool regions_can_compare(const struct regions_session *s) {
    for (size_t i = 1; i < s->member_count; i++)
        if (regions_takes_part(&s->members[i]))
            return regions_takes_part(&s->members[0]);
    return false;
}

static tc_err call_member(const struct regions_session *s, const struct regions_member *m,
                          Tercet__Pb__RegionRequest *request, struct tc_arena *arena,
                          Tercet__Pb__RegionReply **ret_reply) {
    request->table = s->table;
    request->id = s->id;
    if (m != &s->members[0])
        request->region = m->region;
    return s->env.call(s->env.user, request, arena, ret_reply);
}

static const char *problem_of(tc_err err, const Tercet__Pb__RegionReply *reply) {
    if (reply->problem[0])
        return reply->problem;
    return err == TC_OK ? "its response is invalid" : tc_err_text(err);
}

/* ---- holds */

struct hold_response {
    const Tercet__Pb__GlobalProgress *held; /* NULL: the request failed */
    bool must_rise;
    const char *problem;
};

static struct hold_response request_hold(const struct regions_session *s,
                                         const struct regions_member *m, bool release,
                                         struct tc_arena *arena) {
    Tercet__Pb__RegionHold hold = TERCET__PB__REGION_HOLD__INIT;
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    Tercet__Pb__RegionReply *reply;
    hold.holder = s->holder;
    hold.release = release;
    request.hold = &hold;
    const tc_err err = call_member(s, m, &request, arena, &reply);
    const bool ok = err == TC_OK && reply->fault == TERCET__PB__REGION_FAULT__REGION_OK;
    return (struct hold_response){.held = ok ? reply->held : NULL,
                                  .must_rise =
                                      reply->fault == TERCET__PB__REGION_FAULT__REGION_IN_USE,
                                  .problem = problem_of(err, reply)};
}

static void record_hold(struct regions_session *s, struct regions_member *m,
                        const Tercet__Pb__GlobalProgress *held) {
    m->is_held = true;
    if (m == &s->members[0])
        s->epoch = held->epoch;
    if (held->epoch == s->epoch)
        s->floor_ns = max_u64(s->floor_ns, held->floor_ns);
    else
        regions_exclude(m, "it is in another epoch, because the members are changing");
}

/* Return false if a member's floor must rise first. */
static bool try_hold(struct regions_session *s) {
    struct tc_arena arena = {0};
    bool must_rise = false;
    s->floor_ns = 0;
    s->renewed_ms = s->env.mono_ms(s->env.user);
    for (size_t i = 0; i < s->member_count && !must_rise && regions_can_compare(s); i++) {
        struct regions_member *m = &s->members[i];
        if (!regions_takes_part(m))
            continue;
        const struct hold_response r = request_hold(s, m, /* release= */ false, &arena);
        must_rise = r.must_rise;
        if (r.held)
            record_hold(s, m, r.held);
        else if (!must_rise)
            regions_exclude(m, r.problem);
    }
    tc_arena_deinit(&arena);
    if (must_rise || !regions_can_compare(s))
        regions_release(s);
    return !must_rise;
}

bool regions_hold(struct regions_session *s, uint32_t wait_ms) {
    const uint64_t until_ms = s->env.mono_ms(s->env.user) + wait_ms;
    while (!try_hold(s)) {
        if (s->env.mono_ms(s->env.user) >= until_ms || !s->env.pause(s->env.user, RETRY_MS)) {
            regions_exclude(&s->members[0],
                            "other scrubs have held the floor, and it must rise first");
            return false;
        }
    }
    return true;
}

/* A hold outlasts several failed renewals. */
void regions_renew(struct regions_session *s) {
    if (s->env.mono_ms(s->env.user) - s->renewed_ms < REGIONS_RENEW_MS)
        return;
    struct tc_arena arena = {0};
    for (size_t i = 0; i < s->member_count && regions_can_compare(s); i++) {
        struct regions_member *m = &s->members[i];
        if (m->is_held && regions_takes_part(m) &&
            request_hold(s, m, /* release= */ false, &arena).must_rise)
            regions_exclude(m, "the scrub took longer than the floor may be held");
    }
    tc_arena_deinit(&arena);
    s->renewed_ms = s->env.mono_ms(s->env.user);
}

/* A hold that cannot be released expires. */
void regions_release(struct regions_session *s) {
    struct tc_arena arena = {0};
    for (size_t i = 0; i < s->member_count; i++) {
        if (s->members[i].is_held)
            (void)request_hold(s, &s->members[i], /* release= */ true, &arena);
        s->members[i].is_held = false;
    }
    tc_arena_deinit(&arena);
}

/* ---- reads */

static struct tc_slice lower_end(struct tc_slice a, struct tc_slice b) {
    return a.len == 0 || (b.len > 0 && tc_slice_cmp(b, a) < 0) ? b : a;
}

static bool is_valid_page(const Tercet__Pb__GroupRequest *request,
                          const Tercet__Pb__GroupReply *reply, struct tc_slice *ret_end) {
    const struct tc_slice start = proto_slice(request->key);
    const struct tc_slice end =
        lower_end(proto_slice(request->end),
                  lower_end(proto_slice(reply->group_end), proto_slice(reply->next)));
    struct tc_slice previous = TC_SLICE_EMPTY;
    for (size_t i = 0; i < reply->n_rows; i++) {
        const struct tc_slice key = proto_slice(reply->rows[i]->key);
        if (key.len > KEY_BYTES_MAX || tc_slice_cmp(key, previous) <= 0 ||
            !key_in_range(key, start, end))
            return false;
        previous = key;
    }
    *ret_end = end;
    return key_in_range(start, start, end);
}

const Tercet__Pb__GroupReply *regions_read(struct regions_session *s, struct regions_member *m,
                                           Tercet__Pb__GroupRequest *request,
                                           struct tc_arena *arena,
                                           struct tc_slice *ret_covered_end) {
    Tercet__Pb__RegionRequest outer = TERCET__PB__REGION_REQUEST__INIT;
    Tercet__Pb__RegionReply *reply;
    request->epoch = s->epoch;
    outer.group = request;
    regions_renew(s);
    for (int tries = 1; regions_takes_part(m) && regions_can_compare(s); tries++) {
        const tc_err err = call_member(s, m, &outer, arena, &reply);
        if (err == TC_OK && reply->group && is_valid_page(request, reply->group, ret_covered_end))
            return reply->group;
        if (err == TC_ECONDITION)
            regions_exclude(m, "its replica is being filled or recovered, or its epoch or floor "
                               "has changed");
        else if (err == TC_OK || tc_err_class(err) == TC_CLASS_NONE || tries == TRIES_MAX ||
                 !s->env.pause(s->env.user, RETRY_MS))
            regions_exclude(m, problem_of(err, reply));
    }
    return NULL;
}
