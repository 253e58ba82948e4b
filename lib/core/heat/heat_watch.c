#include "core/heat/heat_watch.h"

#include <string.h>

void heat_watch_init(struct heat_watch *w, uint64_t seed, uint32_t now_s) {
    w->prng = tc_prng(seed);
    w->now_s = now_s;
    w->every = 1;
    w->requests = w->due = w->sampled = w->paced = w->minute = 0;
    w->count = w->next = 0;
}

void heat_watch_pace(struct heat_watch *w, uint32_t now_s) {
    uint32_t passed = now_s - w->now_s;
    uint64_t minute = w->minute + w->requests - w->paced;
    w->minute = passed < 60 ? minute - minute * passed / 60 : 0;
    w->paced = w->requests;
    w->now_s = now_s;
    uint64_t every = w->minute / HEAT_SAMPLES;
    w->every = every < 1 ? 1 : every > UINT32_MAX / 2 ? UINT32_MAX / 2 : (uint32_t)every;
    if (w->due > w->requests + w->every) /* the gap was chosen at a higher request rate */
        w->due = w->requests + w->every;
}

void heat_watch_put(struct heat_watch *w, struct tc_slice key) {
    struct heat_watch_sample *s = &w->at[w->next];
    uint64_t requests = w->requests - w->sampled;
    s->at_s = w->now_s;
    s->requests = requests < UINT32_MAX ? (uint32_t)requests : UINT32_MAX;
    s->len = (uint8_t)(key.len < HEAT_KEY_BYTES_MAX ? key.len : HEAT_KEY_BYTES_MAX);
    if (s->len)
        memcpy(s->key, key.data, s->len);
    w->next = (w->next + 1) % HEAT_SAMPLES;
    w->count += w->count < HEAT_SAMPLES;
    w->sampled = w->requests;
    /* Randomize the gap, with mean `every`, so that periodic access patterns do not bias the
     * sample. */
    uint64_t sudden = (w->requests - w->paced) / HEAT_SAMPLES;
    uint64_t every = sudden > w->every ? sudden : w->every;
    w->due = w->requests + 1 + tc_prng_below(&w->prng, 2 * every - 1);
}

/* ---- results */

/* Shell sort with Ciura's gaps. */
static void sort_keys(struct heat_watch_key *keys, size_t count) {
    static const size_t gaps[] = {132, 57, 23, 10, 4, 1};
    for (size_t g = 0; g < sizeof gaps / sizeof gaps[0]; g++)
        for (size_t i = gaps[g]; i < count; i++) {
            struct heat_watch_key one = keys[i];
            size_t at = i;
            for (; at >= gaps[g] && tc_slice_cmp(keys[at - gaps[g]].key, one.key) > 0;
                 at -= gaps[g])
                keys[at] = keys[at - gaps[g]];
            keys[at] = one;
        }
}

static void insert_top_key(struct heat_watch_top *top, struct heat_watch_key one) {
    size_t at = top->count;
    while (at > 0 && top->keys[at - 1].requests < one.requests)
        at--;
    if (at == HEAT_WATCH_TOP_MAX)
        return;
    top->count += top->count < HEAT_WATCH_TOP_MAX;
    memmove(&top->keys[at + 1], &top->keys[at], (top->count - at - 1) * sizeof one);
    top->keys[at] = one;
}

void heat_watch_top(const struct heat_watch *w, uint32_t now_s, size_t (*part)(struct tc_slice key),
                    struct heat_watch_top *ret_top) {
    struct heat_watch_key keys[HEAT_SAMPLES];
    size_t count = 0;
    *ret_top = (struct heat_watch_top){0};
    for (uint32_t i = 0; i < w->count; i++) {
        const struct heat_watch_sample *s = &w->at[i];
        uint32_t age_s = now_s - s->at_s;
        if (age_s > HEAT_WATCH_AGE_S)
            continue;
        ret_top->requests += s->requests;
        if (age_s >= ret_top->seconds)
            ret_top->seconds = age_s + 1;
        size_t len = part(tc_slice(s->key, s->len));
        if (len)
            keys[count++] = (struct heat_watch_key){tc_slice(s->key, len), s->requests};
    }
    sort_keys(keys, count);
    for (size_t i = 0; i < count;) {
        struct heat_watch_key one = keys[i++];
        for (; i < count && tc_slice_eq(keys[i].key, one.key); i++)
            one.requests += keys[i].requests;
        insert_top_key(ret_top, one);
    }
}
