#include "engine/store/snapshot/rewrite.h"

#include "base/minmax.h"
#include "crypto/ring.h"
#include "engine/store/snapshot/checkpoint.h"
#include "engine/store/snapshot/compaction.h"

enum {
    SURVEY_EVERY_MS = 500,
    TURN_MS = 5000,    /* a replica that starts no rewrite in this time gives up its slot */
    SEARCH_MAX = 1024, /* replicas that one tick considers for the free slots */
};

/* ---- progress */

uint32_t store__rewrite_generation(const struct store *s) {
    return s->ring ? crypto_ring_newest(s->ring) : 0;
}

static uint32_t oldest_generation(const struct replica *r) {
    return (uint32_t)min_u64(r->snapshot.load_generation,
                             r->tree ? lsm_key_generation(r->tree) : UINT32_MAX);
}

void store__rewrite_note_close(struct replica *r) {
    r->snapshot.load_generation = oldest_generation(r);
}

static void count_replicas(struct replica *const *replicas, size_t count, uint32_t newest,
                           struct store_rewrite_progress *p) {
    for (size_t i = 0; i < count; i++) {
        const struct replica *r = replicas[i];
        const uint32_t generation = oldest_generation(r);
        if (generation >= newest)
            continue;
        p->oldest_generation = (uint32_t)min_u64(p->oldest_generation, generation);
        p->replicas++;
    }
}

struct store_rewrite_progress store__rewrite_progress(const struct store *s) {
    const uint32_t newest = store__rewrite_generation(s);
    struct store_rewrite_progress p = {.oldest_generation = newest};
    count_replicas(s->replicas, s->replica_count, newest, &p);
    count_replicas(s->descriptors.creating, s->descriptors.creating_count, newest, &p);
    return p;
}

static bool has_other_files(const struct replica *r) {
    return r->snapshot.incoming != NULL || r->state == REPLICA_BUILDING ||
           (r->tree == NULL && r->data.has_stray_files);
}

/* Once a replica is seen without unfinished trees, all its later ones use the newest key. */
static void survey_replicas(struct store *s, uint32_t newest,
                            bool (*builds_trees)(const struct replica *r)) {
    for (size_t i = 0; i < s->replica_count; i++)
        if (!has_other_files(s->replicas[i]) && !builds_trees(s->replicas[i]))
            s->replicas[i]->snapshot.load_generation = newest;
    s->snapshot.rewrites.finished_generation = store__rewrite_progress(s).oldest_generation;
}

/* ---- turns */

static bool is_outdated(const struct replica *r, uint32_t newest) {
    return r != NULL && r->state == REPLICA_OK && lsm_key_generation(r->tree) < newest;
}

static bool has_slot(const struct store_rewrites *all, const struct replica *r) {
    for (size_t i = 0; i < STORE_REWRITE_SLOTS; i++)
        if (all->slots[i].until_ns > 0 && all->slots[i].group_id == r->group_id)
            return true;
    return false;
}

static struct replica *next_outdated(struct store *s, uint32_t newest, uint64_t *searches_left) {
    struct store_rewrites *all = &s->snapshot.rewrites;
    while (*searches_left > 0) {
        struct replica *r = s->replicas[all->next_replica++ % s->replica_count];
        --*searches_left;
        if (is_outdated(r, newest) && !has_slot(all, r))
            return r;
    }
    return NULL;
}

static void start_turn(struct store_rewrite_slot *slot, const struct replica *r, uint64_t now_ns) {
    slot->group_id = r->group_id;
    slot->until_ns = now_ns + (uint64_t)TURN_MS * STORE_MS_NS;
}

static void continue_turn(struct store_rewrite_slot *slot, struct replica *r, uint64_t now_ns) {
    tc_err err = r->snapshot.rewriting ? TC_OK : store__compaction_rewrite(r);
    if (err == TC_OK)
        start_turn(slot, r, now_ns);
    else if (err == TC_EBUSY)
        store__checkpoint_force(r, now_ns);
    else if (err != TC_EPENDING && err != TC_EEND)
        slot->until_ns = 0;
}

void store__rewrite_tick(struct store *s, uint64_t now_ns,
                         bool (*builds_trees)(const struct replica *r)) {
    struct store_rewrites *all = &s->snapshot.rewrites;
    const uint32_t newest = store__rewrite_generation(s);
    if (all->finished_generation == newest)
        return;
    if (now_ns >= all->survey_ns) {
        all->survey_ns = now_ns + (uint64_t)SURVEY_EVERY_MS * STORE_MS_NS;
        survey_replicas(s, newest, builds_trees);
    }
    uint64_t searches_left = min_u64(s->replica_count, SEARCH_MAX);
    for (size_t i = 0; i < STORE_REWRITE_SLOTS; i++) {
        struct store_rewrite_slot *slot = &all->slots[i];
        struct replica *r = now_ns < slot->until_ns ? store__find(s, slot->group_id) : NULL;
        if (!is_outdated(r, newest)) {
            slot->until_ns = 0;
            r = next_outdated(s, newest, &searches_left);
            if (r == NULL)
                continue;
            start_turn(slot, r, now_ns);
        }
        continue_turn(slot, r, now_ns);
    }
}

bool store__rewrite_is_active(const struct store *s) {
    for (size_t i = 0; i < STORE_REWRITE_SLOTS; i++)
        if (s->snapshot.rewrites.slots[i].until_ns > 0)
            return true;
    return false;
}
