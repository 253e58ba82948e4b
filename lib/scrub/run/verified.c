/* Records, for each group, which archive objects were verified recently. */
#include "base/alloc.h"
#include "base/map.h"
#include "base/map_free.h"
#include "scrub/run/run_private.h"

struct scrub_verified {
    uint64_t again_ms;
    struct tc_map groups; /* group_id -> struct scrub_verified_prefix */
};

struct scrub_verified *scrub_verified_new(uint64_t again_ms) {
    struct scrub_verified *s = tc_calloc(1, sizeof *s);
    s->again_ms = again_ms;
    return s;
}

void scrub_verified_forget(struct scrub_verified *s, uint64_t group_id) {
    if (group_id != 0) {
        free(tc_map_del(&s->groups, tc_map_u64_key(&group_id)));
        return;
    }
    tc_map_free_all(&s->groups);
}

void scrub_verified_free(struct scrub_verified *s) {
    if (s == NULL)
        return;
    scrub_verified_forget(s, 0);
    free(s);
}

uint64_t scrub_verified_since_ms(const struct scrub_verified *s, uint64_t group_id) {
    const struct scrub_verified_prefix *k = tc_map_get(&s->groups, tc_map_u64_key(&group_id));
    return k ? k->since_ms : 0;
}

struct scrub_verified_prefix scrub__get_verified(const struct scrub_run *p) {
    const struct scrub_verified *s = p->env->verified;
    const struct scrub_verified_prefix nothing = {0};
    if (s == NULL)
        return (struct scrub_verified_prefix){.log = UINT64_MAX, .snapshot = UINT64_MAX};
    const struct scrub_verified_prefix *k = tc_map_get(&s->groups, tc_map_u64_key(&p->group_id));
    uint64_t now_ms = p->env->wall_ms(p->env->user);
    bool fresh = k != NULL && now_ms >= k->since_ms && now_ms - k->since_ms < s->again_ms;
    return fresh ? *k : nothing;
}

void scrub__set_verified(const struct scrub_run *p, const struct scrub_verified_prefix *known) {
    struct scrub_verified *s = p->env->verified;
    if (s == NULL)
        return;
    scrub_verified_forget(s, p->group_id);
    if (known->since_ms == 0)
        return;
    struct scrub_verified_prefix *k = tc_malloc(sizeof *k);
    *k = *known;
    tc_map_put(&s->groups, tc_map_u64_key(&p->group_id), k);
}
