#include "scrub/run/run_private.h"

#include "base/array.h"
#include "base/map.h"
#include "base/minmax.h"

/* Finds the individual keys that differ, given the buckets whose checksums differ.
 *
 * Replicas list their current keys, so the reference is included only if nothing was written since
 * the scrub marker. Lists of different log indexes may show a key before and after a write. A key
 * is then reported only if every replica shows the same item in ROUNDS rounds. A round counts only
 * if all replicas have reached the highest index of the previous one, which rules out mere lag.
 */

enum {
    BUCKETS_MAX = 4,
    ROUNDS = 5,
    ATTEMPTS_MAX = 2 * ROUNDS,
    KEYS_MAX = 50,
};

struct keys {
    struct tc_slice *keys;
    uint64_t *hashes;
    size_t count, max;
    Tercet__Pb__ScrubBucketReply *reply; /* owns the bytes of a replica's keys */
    struct tc_buf bytes;                 /* owns the bytes of the reference's keys */
};

struct bucket_comparison {
    struct scrub_run *p;
    struct keys list[COMPARE_COPIES_MAX];
    const char *name[COMPARE_COPIES_MAX];
    size_t count;
    bool has_reference; /* the last list is the reference's */
    size_t reported;
    uint64_t low_index, high_index; /* of the replicas' lists */
    int round;
    struct tc_map earlier;  /* the differences that all earlier rounds found */
    struct tc_map repeated; /* those that this round found again */
};

static void keys_deinit(struct keys *k) {
    free(k->keys);
    free(k->hashes);
    tc_buf_deinit(&k->bytes);
    if (k->reply)
        tercet__pb__scrub_bucket_reply__free_unpacked(k->reply, NULL);
    *k = (struct keys){.count = 0};
}

static void keys_add(struct keys *k, struct tc_slice key, uint64_t hash) {
    if (k->count == k->max) {
        k->max = k->max * 2 + 64;
        TC_RESIZE(k->keys, k->max);
        TC_RESIZE(k->hashes, k->max);
    }
    k->keys[k->count] = key;
    k->hashes[k->count++] = hash;
}

static tc_err request_bucket(struct scrub_run *p, const struct scrub_run_replica *r,
                             uint32_t bucket, struct keys *k) {
    Tercet__Pb__ScrubBucketRequest request = TERCET__PB__SCRUB_BUCKET_REQUEST__INIT;
    request.group_id = p->group_id;
    request.bucket = bucket;
    TC_TRY(proto_call_scrub_bucket(scrub_target(p->env, r->addr, SCRUB_DEADLINE_MS), &request,
                                   &k->reply));
    if (k->reply->n_keys != k->reply->n_hashes)
        return TC_ECORRUPT;
    for (size_t i = 0; i < k->reply->n_keys; i++)
        keys_add(k, tc_slice(k->reply->keys[i].data, k->reply->keys[i].len), k->reply->hashes[i]);
    return TC_OK;
}

static void add_reference_key(void *user, struct tc_slice key, const struct btree_item_hash *hash) {
    struct keys *k = user;
    /* The buffer may be reallocated, so store only the length. add_reference sets the pointers. */
    tc_buf_append_slice(&k->bytes, key);
    keys_add(k, tc_slice(NULL, key.len), hash->lo);
}

static void add_reference(struct bucket_comparison *r, uint32_t bucket) {
    struct keys *k = &r->list[r->count];
    if (reference_bucket(r->p->reference, bucket, add_reference_key, k) != TC_OK) {
        keys_deinit(k);
        return;
    }
    size_t at = 0;
    for (size_t i = 0; i < k->count; i++) {
        k->keys[i].data = k->bytes.data + at;
        at += k->keys[i].len;
    }
    r->name[r->count++] = "archive";
    r->has_reference = true;
}

static void comparison_deinit(struct bucket_comparison *r) {
    for (size_t i = 0; i < COMPARE_COPIES_MAX; i++)
        keys_deinit(&r->list[i]);
    r->count = 0;
    r->has_reference = false;
}

static bool is_at_marker(const struct bucket_comparison *r) {
    return r->low_index == r->p->index && r->high_index == r->p->index;
}

/* Fetch the bucket's keys from all copies. Return false if a replica fails. */
static bool fetch_key_lists(struct bucket_comparison *r, uint32_t bucket) {
    struct scrub_run *p = r->p;
    r->low_index = UINT64_MAX;
    r->high_index = 0;
    for (size_t i = 0; i < p->replica_count; i++) {
        struct keys *k = &r->list[r->count];
        if (!p->replica[i].has_vector)
            continue;
        if (request_bucket(p, &p->replica[i], bucket, k) != TC_OK)
            return false;
        r->low_index = min_u64(r->low_index, k->reply->index);
        r->high_index = max_u64(r->high_index, k->reply->index);
        r->name[r->count++] = p->replica[i].name;
    }
    if (p->reference && is_at_marker(r))
        add_reference(r, bucket);
    return r->count > 1;
}

static void add_finding(struct bucket_comparison *r, const struct compare_key_result *key,
                        size_t i) {
    bool reference = r->has_reference && i + 1 == r->count;
    Tercet__Pb__ScrubFinding *f =
        scrub__add_finding(r->p, reference ? "reference" : "vectors", r->name[i], "this item %s",
                           key->absent[i] ? "is missing" : "differs from the majority of copies");
    if (f)
        f->key = scrub__dup_bytes(key->key);
}

static void report_key(void *user, const struct compare_key_result *key) {
    struct bucket_comparison *r = user;
    if (r->reported++ >= KEYS_MAX)
        return;
    for (size_t i = 0; i < r->count && key->decided; i++)
        if (key->bad[i])
            add_finding(r, key, i);
    if (key->decided)
        return;
    Tercet__Pb__ScrubFinding *f =
        scrub__add_finding(r->p, r->has_reference ? "reference" : "vectors", "?",
                           "this item differs and no majority agrees");
    if (f)
        f->key = scrub__dup_bytes(key->key);
}

static void report_key_if_repeated(void *user, const struct compare_key_result *key) {
    struct bucket_comparison *r = user;
    struct tc_buf difference = {0};
    tc_buf_append(&difference, key->hash, r->count * sizeof key->hash[0]);
    tc_buf_append_slice(&difference, key->key);
    if (r->round == 1 || tc_map_get(&r->earlier, tc_buf_slice(&difference))) {
        tc_map_put(&r->repeated, tc_buf_slice(&difference), r); /* any value but NULL */
        if (r->round == ROUNDS)
            report_key(r, key);
    }
    tc_buf_deinit(&difference);
}

static void compare_key_lists(struct bucket_comparison *r) {
    struct compare_key_list lists[COMPARE_COPIES_MAX];
    for (size_t i = 0; i < r->count; i++)
        lists[i] = (struct compare_key_list){r->list[i].count, r->list[i].keys, r->list[i].hashes};
    compare_bucket(lists, r->count,
                   r->low_index == r->high_index ? report_key : report_key_if_repeated, r);
    tc_map_deinit(&r->earlier);
    r->earlier = r->repeated;
    r->repeated = (struct tc_map){0};
}

static void search_bucket(struct bucket_comparison *r, uint32_t bucket) {
    const struct scrub_env *env = r->p->env;
    uint64_t reached_index = 0;
    r->round = 0;
    for (int attempt = 0; attempt < ATTEMPTS_MAX && r->round < ROUNDS; attempt++) {
        comparison_deinit(r);
        if (attempt > 0 && !env->pause(env->user, SCRUB_POLL_MS))
            return;
        if (!fetch_key_lists(r, bucket) || r->low_index < reached_index)
            continue;
        reached_index = r->high_index;
        r->round++;
        compare_key_lists(r);
        if (r->earlier.count == 0)
            return;
    }
}

void scrub__find_differing_keys(struct scrub_run *p, const struct compare_result *v) {
    struct bucket_comparison r = {.p = p};
    uint32_t done = 0;
    for (uint32_t b = 0; b < BTREE_BUCKET_COUNT && done < BUCKETS_MAX; b++) {
        if (!v->bucket[b])
            continue;
        done++;
        search_bucket(&r, b);
    }
    comparison_deinit(&r);
    tc_map_deinit(&r.earlier);
}
