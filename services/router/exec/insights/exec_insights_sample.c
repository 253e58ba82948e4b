/* The router's part of Contributor Insights. Storage requests carry the insights mode, so that
 * leaders can sample their keys. Requests that the router throttles never reach storage, so the
 * next admitted request carries one of their keys as a sample. */
#include "router/exec/exec_private.h"

#include "daemon/worker.h"

/* A table that is idle or deleted never reports its sample. */
#define SLOT_HOLD_NS UINT64_C(10000000000)

static bool is_global(const Tercet__Pb__IndexDescriptor *x) {
    return x && x->global;
}

static Tercet__Pb__InsightsMode mode_of(const Tercet__Pb__TableDescriptor *d,
                                        const Tercet__Pb__IndexDescriptor *x) {
    return is_global(x) ? x->insights : d->insights;
}

bool exec__has_insights(const Tercet__Pb__TableDescriptor *d,
                        const Tercet__Pb__IndexDescriptor *x) {
    return mode_of(d, x) != TERCET__PB__INSIGHTS_MODE__INSIGHTS_OFF;
}

/* Lock the slot of a table or index. Returns NULL if another thread holds it, because one sample is
 * not worth waiting for. */
static struct exec_throttle_sample *try_lock_slot(struct exec *e, uint64_t table_id) {
    struct exec_throttle_sample *s = &e->refused[table_id % EXEC_THROTTLE_SAMPLES_MAX];
    return __atomic_exchange_n(&s->taken, true, __ATOMIC_ACQUIRE) ? NULL : s;
}

static void unlock_slot(struct exec_throttle_sample *s) {
    __atomic_store_n(&s->taken, false, __ATOMIC_RELEASE);
}

/* Reservoir sampling: every request throttled since the last report is equally likely to be
 * kept. */
static void sample_key(struct exec_throttle_sample *s, uint64_t table_id, struct tc_slice key) {
    if (s->requests == 0 || (s->table_id != table_id && daemon_now_ns() >= s->until_ns)) {
        __atomic_store_n(&s->requests, 0, __ATOMIC_RELAXED);
        s->table_id = table_id;
        s->until_ns = daemon_now_ns() + SLOT_HOLD_NS;
        s->prng = tc_prng(daemon_now_ns());
    }
    if (s->table_id != table_id || s->requests == UINT32_MAX)
        return;
    uint32_t requests = s->requests + 1;
    if (tc_prng_below(&s->prng, requests) == 0) {
        s->key_bytes = key.len < EXEC_SAMPLE_KEY_BYTES_MAX ? key.len : EXEC_SAMPLE_KEY_BYTES_MAX;
        memcpy(s->key, key.data, s->key_bytes);
    }
    __atomic_store_n(&s->requests, requests, __ATOMIC_RELAXED);
}

void exec__insights_sample_throttled(struct exec *e, const Tercet__Pb__TableDescriptor *d,
                                     const Tercet__Pb__IndexDescriptor *x, struct tc_slice key) {
    uint64_t table_id = is_global(x) ? x->table_id : d->table_id;
    if (!exec__has_insights(d, x) || key.len == 0)
        return;
    struct exec_throttle_sample *s = try_lock_slot(e, table_id);
    if (s == NULL)
        return;
    sample_key(s, table_id, key);
    unlock_slot(s);
}

static Tercet__Pb__RefusedKey *copy_sample(const struct exec_throttle_sample *s,
                                           struct tc_arena *arena) {
    Tercet__Pb__RefusedKey *told = tc_arena_alloc(arena, sizeof *told);
    TC_ASSERT(told != NULL);
    tercet__pb__refused_key__init(told);
    told->key = proto_bytes(tc_arena_dup(arena, tc_slice(s->key, s->key_bytes)));
    told->requests = s->requests;
    return told;
}

uint32_t exec__insights_for_request(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                    const Tercet__Pb__IndexDescriptor *x,
                                    Tercet__Pb__RefusedKey **ret_refused) {
    uint64_t table_id = is_global(x) ? x->table_id : d->table_id;
    struct exec_throttle_sample *s = &op->exec->refused[table_id % EXEC_THROTTLE_SAMPLES_MAX];
    if (!exec__has_insights(d, x))
        return 0;
    if (__atomic_load_n(&s->requests, __ATOMIC_RELAXED) > 0 && try_lock_slot(op->exec, table_id)) {
        if (s->requests > 0 && s->table_id == table_id) {
            *ret_refused = copy_sample(s, op->req->arena);
            __atomic_store_n(&s->requests, 0, __ATOMIC_RELAXED);
        }
        unlock_slot(s);
    }
    return (uint32_t)mode_of(d, x);
}
