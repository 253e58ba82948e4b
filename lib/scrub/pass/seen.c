/* Records, for each group, which archive objects were verified recently. */
#include "base/assert.h"
#include "base/map.h"
#include "scrub/pass/pass_private.h"

#include <stdlib.h>

struct pass_seen {
    uint64_t again_ms;
    struct tc_map groups; /* group_id -> struct pass_known */
};

struct pass_seen *pass_seen_new(uint64_t again_ms) {
    struct pass_seen *s = calloc(1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->again_ms = again_ms;
    return s;
}

void pass_seen_forget(struct pass_seen *s, uint64_t group_id) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    if (group_id != 0) {
        free(tc_map_del(&s->groups, tc_map_u64_key(&group_id)));
        return;
    }
    while (tc_map_next(&s->groups, &at, &key, &value))
        free(value);
    tc_map_deinit(&s->groups);
    s->groups = (struct tc_map){0};
}

void pass_seen_free(struct pass_seen *s) {
    if (s == NULL)
        return;
    pass_seen_forget(s, 0);
    free(s);
}

struct pass_known pass__seen(const struct pass *p) {
    const struct pass_seen *s = p->env->seen;
    const struct pass_known nothing = {0};
    if (s == NULL)
        return (struct pass_known){.log = UINT64_MAX, .snapshot = UINT64_MAX};
    const struct pass_known *k = tc_map_get(&s->groups, tc_map_u64_key(&p->group_id));
    uint64_t now_ms = p->env->wall_ms(p->env->user);
    bool fresh = k != NULL && now_ms >= k->since_ms && now_ms - k->since_ms < s->again_ms;
    return fresh ? *k : nothing;
}

void pass__seen_note(const struct pass *p, const struct pass_known *known) {
    struct pass_seen *s = p->env->seen;
    if (s == NULL)
        return;
    pass_seen_forget(s, p->group_id);
    if (known->since_ms == 0)
        return;
    struct pass_known *k = malloc(sizeof *k);
    TC_ASSERT(k != NULL);
    *k = *known;
    tc_map_put(&s->groups, tc_map_u64_key(&p->group_id), k);
}
