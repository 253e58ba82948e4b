#include "cluster/route/route_private.h"

#include "base/alloc.h"
#include "cluster/route/route_trace_private.h"
#include "core/item/item.h"
#include "schema/members.h"
#include "schema/policy.h"

static void finish_find(struct route *r, struct route_find *f, tc_err err,
                        struct route_table *table) {
    tc_buf_deinit(&f->scratch);
    free(f->call);
    f->call = NULL;
    f->done(f, err, table);
    route__finished(r);
}

/* A table that is being deleted may already have been replaced by one with the same name. */
bool route__table_is_changing(const struct route_table *t) {
    return !schema_table_serves(t->descriptor);
}

static bool is_within(uint64_t at_ns, uint64_t age_ms) {
    return at_ns != 0 && daemon_now_ns() < at_ns + age_ms * UINT64_C(1000000);
}

static bool is_memds_failing(const struct route *r) {
    return is_within(r->failed_ns, ROUTE_RECORD_AGE_MS);
}

static bool is_best_effort(const struct route_find *f) {
    return f->deadline_ns == 0;
}

/* While memds is unreachable, waiting for it would only delay requests. */
bool route__table_satisfies(const struct route *r, const struct route_table *t,
                            const struct route_find *f) {
    if (route__table_is_changing(t))
        return false;
    const bool decides_access = f->wants_recent || schema_has_policy(t->descriptor);
    const uint64_t age_ms_max = f->wants_all_indexes ? ROUTE_INDEXES_AGE_MS
                                : decides_access     ? ROUTE_RECORD_AGE_MS
                                                     : ROUTE_IDLE_RECORD_AGE_MS;
    return is_within(t->refreshed_ns, age_ms_max) || is_memds_failing(r);
}

/* Return true if the find must wait for memds. Otherwise *ret_table is a reference to the cached
 * record, which a best-effort find may lack. Requires route.lock. */
static bool begin_find(struct route *r, struct route_find *f, struct route_table **ret_table) {
    struct route_table *t = route__table_get(r, f->name);
    bool is_hit = t && route__table_satisfies(r, t, f);
    bool waits = !is_hit && !(is_best_effort(f) && is_memds_failing(r));
    r->stats.finds++;
    r->stats.find_misses += !is_hit;
    route__begun(r, waits);
    if (waits)
        route__trace_find_begin(f);
    route__lookup_add(r, f->name, 0, TC_SLICE_EMPTY, false, waits ? f : NULL, NULL);
    if (waits)
        route_table_unref(t);
    else
        *ret_table = t;
    return waits;
}

static void reset_find(struct route_find *f) {
    f->since_ns = 0;
    f->confirming = false;
    f->scratch = (struct tc_buf){0};
    f->call = NULL;
}

void route_find(struct route *r, struct route_find *f) {
    reset_find(f);
    pthread_mutex_lock(&r->lock);
    bool rejected = r->closing;
    struct route_table *t = NULL;
    bool waits = !rejected && begin_find(r, f, &t);
    pthread_mutex_unlock(&r->lock);
    if (rejected) {
        f->done(f, TC_EUNAVAILABLE, NULL);
        return;
    }
    route__lookup_flush(r); /* flush first: r may be freed as soon as the find completes */
    if (waits)
        route__finished(r);
    else
        finish_find(r, f, t ? TC_OK : TC_EUNAVAILABLE, t);
}

/* The rate limit keeps requests for nonexistent tables from overloading group 1. */
static bool may_confirm(struct route *r) {
    uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&r->lock);
    if (now_ns - r->confirm_window_ns > UINT64_C(1000000000)) {
        r->confirm_window_ns = now_ns;
        r->confirms_in_window = 0;
    }
    bool may = r->confirms_in_window < ROUTE_CONFIRMS_PER_S;
    r->confirms_in_window += may;
    r->stats.confirms += may;
    pthread_mutex_unlock(&r->lock);
    return may;
}

static Tercet__Pb__TableDescriptor *descriptor_of(const ProtobufCMessage *message) {
    const Tercet__Pb__ItemReply *reply = (const Tercet__Pb__ItemReply *)message;
    struct tc_slice item = tc_slice(reply->new_item.data, reply->new_item.len);
    struct system_record record;
    if (!reply->found || item_check(item) != TC_OK || system_decode(item, &record) != TC_OK)
        return NULL;
    return route_table_unpack(record.data);
}

static void on_system_group_response(struct route_call *c, tc_err err,
                                     const ProtobufCMessage *reply,
                                     const Tercet__Pb__Partition *partition) {
    struct route_find *f = c->user;
    struct route *r = c->route;
    (void)partition;
    struct route_table *table = NULL;
    Tercet__Pb__TableDescriptor *d = err == TC_OK && reply ? descriptor_of(reply) : NULL;
    pthread_mutex_lock(&r->lock);
    if (d)
        table = route__table_put(r, d);
    else if (err == TC_OK && reply)
        route__table_forget(r, f->name);
    pthread_mutex_unlock(&r->lock);
    if (err == TC_OK && table == NULL)
        err = !d && reply && ((const Tercet__Pb__ItemReply *)reply)->found ? TC_ECORRUPT
                                                                           : TC_ENOTFOUND;
    finish_find(r, f, err, table);
}

/* Read the table from group 1, because a client can learn of its new table before memds does. */
static void read_from_system_group(struct route *r, struct route_find *f) {
    struct route_call *c = tc_calloc(1, sizeof *c);
    f->call = c;
    f->confirming = true;
    system_key(&f->scratch, SYSTEM_KIND_TABLE, f->name);
    c->kind = ROUTE_ITEM;
    tercet__pb__item_request__init(&c->request.item);
    c->request.item.op = TERCET__PB__ITEM_OP__ITEM_GET;
    c->request.item.key = (ProtobufCBinaryData){f->scratch.len, f->scratch.data};
    c->request.item.consistent = true;
    c->table_id = SYSTEM_TABLE_ID;
    c->key = tc_buf_slice(&f->scratch);
    c->deadline_ns = f->deadline_ns;
    c->done = on_system_group_response;
    c->user = f;
    c->trace = f->trace;
    route_call(r, c);
}

void route__find_confirm(struct route *r, struct route_find *f) {
    if (may_confirm(r))
        read_from_system_group(r, f);
    else
        finish_find(r, f, TC_EUNAVAILABLE, NULL);
}

void route_find_newest(struct route *r, struct route_find *f) {
    reset_find(f);
    pthread_mutex_lock(&r->lock);
    bool rejected = r->closing;
    if (!rejected)
        route__begun(r, /* missed= */ false);
    pthread_mutex_unlock(&r->lock);
    if (rejected)
        f->done(f, TC_EUNAVAILABLE, NULL);
    else
        route__find_confirm(r, f);
}

void route__find_resume(struct route *r, struct route_find *f, tc_err err,
                        struct route_table *table) {
    if (err == TC_OK && (!route__table_is_changing(table) || is_best_effort(f))) {
        finish_find(r, f, TC_OK, table);
        return;
    }
    route_table_unref(table);
    if (err != TC_OK && err != TC_ENOTFOUND && daemon_now_ns() < f->deadline_ns) {
        route__trace_find_begin(f);
        route__retry_find(r, f, ROUTE__RETRY_MAX_NS);
        return;
    }
    if ((err == TC_OK || err == TC_ENOTFOUND) && !is_best_effort(f) && may_confirm(r)) {
        read_from_system_group(r, f);
        return;
    }
    finish_find(r, f, err == TC_OK ? TC_ENOTFOUND : err, NULL);
}

void route__find_retry(struct route *r, struct route_find *f) {
    route__trace_find_retry(f);
    pthread_mutex_lock(&r->lock);
    route__lookup_add(r, f->name, 0, TC_SLICE_EMPTY, false, f, NULL);
    pthread_mutex_unlock(&r->lock);
    route__lookup_flush(r);
}
