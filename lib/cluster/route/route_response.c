/* Handles memds responses: updates the cache, then resumes the waiting finds and calls. */
#include "cluster/route/route_private.h"

#include "base/assert.h"
#include "cluster/route/route_trace_private.h"
#include "proto/bytes.h"

/* Return the result of lookup number `at`, following a reference to an identical earlier result.
 * Returns NULL if the result is missing or the reference is invalid. */
static const Tercet__Pb__LookupResult *result_of(const Tercet__Pb__LookupReply *reply, size_t at) {
    const Tercet__Pb__LookupResult *result =
        reply && at < reply->n_results ? reply->results[at] : NULL;
    if (result == NULL || result->same == 0)
        return result;
    return result->same <= at ? reply->results[result->same - 1] : NULL;
}

static void cache_result(struct route *r, const struct route_lookup *l,
                         const Tercet__Pb__LookupResult *result) {
    struct route_table *table = NULL;
    pthread_mutex_lock(&r->lock);
    if (l->table_id == 0 && result->table.len)
        table = route__table_learn(r, l->bytes, proto_slice(result->table));
    else if (l->table_id == 0)
        table = route__table_get(r, l->bytes);
    if (table)
        table->refreshed_ns = daemon_now_ns();
    if (l->table_id != 0 && result->partition.len)
        route__partition_learn(r, l, proto_slice(result->partition));
    pthread_mutex_unlock(&r->lock);
    route_table_unref(table);
    if (l->table_id == 0 && tc_err_from_wire(result->err) == TC_ENOTFOUND)
        route__check_table_exists(r, l->bytes);
}

/* Most results only refer to an earlier, identical one, and can be skipped. */
static void cache_results(struct route *r, const struct route_batch *b,
                          const Tercet__Pb__LookupReply *reply) {
    struct tc_reader at = tc_reader(tc_buf_slice(&b->request));
    for (size_t i = 0; i < b->count && i < reply->n_results; i++) {
        struct route_lookup l = route__batch_next(&at);
        if (reply->results[i]->same == 0)
            cache_result(r, &l, reply->results[i]);
    }
}

/* Requires route.lock. */
static void remove_waiter(struct route *r, struct route_batch *asked) {
    TC_ASSERT(asked->waiter_count > 0 && (asked->sent || r->queue_waiters > 0));
    asked->waiter_count--;
    if (!asked->sent)
        r->queue_waiters--;
}

/* Return true, and set c->answer and c->found, if the call can stop waiting. Requires route.lock.
 */
static bool try_resolve_call(struct route *r, struct route_call *c, const struct route_batch *b,
                             const Tercet__Pb__LookupReply *reply, tc_err err) {
    const struct route_lookup l = {c->table_id, c->key, c->before};
    c->found = route__partition_get(r, c->table_id, c->key, c->before);
    c->answer = TC_OK;
    if (c->found || c->asked != b)
        return c->found != NULL;
    const Tercet__Pb__LookupResult *result = result_of(reply, c->asked_at);
    c->answer = result ? tc_err_from_wire(result->err) : err;
    if (result && result->partition.len) { /* the cache was flushed in the meantime */
        route__partition_learn(r, &l, proto_slice(result->partition));
        c->found = route__partition_get(r, c->table_id, c->key, c->before);
    }
    return true;
}

static struct route_call *take_resolved_calls(struct route *r, const struct route_batch *b,
                                              const Tercet__Pb__LookupReply *reply, tc_err err) {
    struct route_call *taken = NULL, **at = &r->calls;
    while (*at) {
        struct route_call *c = *at;
        if (!try_resolve_call(r, c, b, reply, err)) {
            at = &c->next;
            continue;
        }
        remove_waiter(r, c->asked);
        *at = c->next;
        c->next = taken;
        taken = c;
    }
    return taken;
}

/* Return true, and set f->answer and f->found, if the find can stop waiting. Requires route.lock.
 */
static bool try_resolve_find(struct route *r, struct route_find *f, const struct route_batch *b,
                             const Tercet__Pb__LookupReply *reply, tc_err err) {
    f->found = route__table_get(r, f->name);
    f->answer = TC_OK;
    if (f->found && (f->asked == b ? !route__table_is_changing(f->found)
                                   : route__table_satisfies(r, f->found, f)))
        return true;
    route_table_unref(f->found);
    if (f->asked != b)
        return false;
    const Tercet__Pb__LookupResult *result = result_of(reply, f->asked_at);
    f->found = result && result->table.len
                   ? route__table_learn(r, f->name, proto_slice(result->table))
                   : NULL;
    f->answer = result ? tc_err_from_wire(result->err) : err;
    if (f->answer == TC_OK && f->found == NULL)
        f->answer = TC_ENOTFOUND;
    return true;
}

static struct route_find *take_resolved_finds(struct route *r, const struct route_batch *b,
                                              const Tercet__Pb__LookupReply *reply, tc_err err) {
    struct route_find *taken = NULL, **at = &r->finds;
    while (*at) {
        struct route_find *f = *at;
        if (!try_resolve_find(r, f, b, reply, err)) {
            at = &f->next;
            continue;
        }
        remove_waiter(r, f->asked);
        *at = f->next;
        f->next = taken;
        taken = f;
    }
    return taken;
}

void route__handle_lookup_response(struct route *r, const struct route_batch *b,
                                   const Tercet__Pb__LookupReply *reply, tc_err err) {
    if (reply)
        cache_results(r, b, reply);
    pthread_mutex_lock(&r->lock);
    if (reply == NULL)
        r->failed_ns = daemon_now_ns();
    struct route_call *calls = take_resolved_calls(r, b, reply, err);
    struct route_find *finds = take_resolved_finds(r, b, reply, err);
    pthread_mutex_unlock(&r->lock);
    const struct route__lookup_source source = {b->address,
                                                tracing_find_timing(reply ? &reply->base : NULL)};
    while (finds) { /* read `next` first: a resumed find may be freed by its owner */
        struct route_find *f = finds;
        finds = f->next;
        route__trace_find_end(f, f->answer, &source);
        route__find_resume(r, f, f->answer, f->found);
    }
    while (calls) {
        struct route_call *c = calls;
        calls = c->next;
        route__trace_lookup_end(c, c->answer, &source);
        route__call_routed(r, c, c->answer, c->found);
    }
}
