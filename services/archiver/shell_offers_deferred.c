/* Responses that are deferred until the bundle with the offered entries is stored, and the intake's
 * background maintenance. */
#include "archiver/shell_offers_private.h"

#include "base/array.h"
#include "env/posix/posix.h"

#define MAINTAIN_INTERVAL_NS UINT64_C(1000000000)
#define MAINTAIN_BUDGET_NS   UINT64_C(500000000) /* then queued offers are served again */

struct deferred {
    struct rpc_conn *conn; /* holds a reference */
    uint64_t id;
    uint32_t replica_id;
    uint64_t group_id;
    uint64_t last;
    uint64_t since_ns;
};

void offers__defer(struct offers *o, struct rpc_conn *conn, uint64_t id,
                   const Tercet__Pb__SegmentOffer *m) {
    TC_RESERVE(o->deferred, o->deferred_cap, o->deferred_count + 1, 64);
    uint64_t now_ns = daemon_now_ns();
    if (o->deferred_count == 0)
        o->flush_ns = now_ns + o->bundle_wait_ns;
    o->deferred[o->deferred_count++] = (struct deferred){.conn = rpc_conn_ref(conn),
                                                         .id = id,
                                                         .replica_id = m->replica_id,
                                                         .group_id = m->group_id,
                                                         .last = m->last,
                                                         .since_ns = now_ns};
}

static void send_deferred_response(struct offers *o, const struct deferred *l, tc_err err) {
    struct intake_reply reply;
    if (err == TC_OK)
        err = intake_finish_reply(o->intake, l->group_id, l->replica_id, l->last, &reply);
    if (err == TC_OK)
        offers__respond_ok(o, l->conn, l->id, l->group_id, &reply);
    else
        offers__respond_failed(o, l->conn, l->id, l->group_id, l->last, err);
    daemon_metric_observe(o->metrics->offer_seconds, daemon_now_ns() - l->since_ns);
    rpc_conn_unref(l->conn);
}

static void flush_bundle(struct offers *o) {
    struct deferred *all = o->deferred;
    size_t count = o->deferred_count;
    o->deferred = NULL;
    o->deferred_count = o->deferred_cap = 0;
    __atomic_store_n(&o->busy_since_ns, daemon_now_ns(), __ATOMIC_RELAXED);
    tc_err err = intake_flush(o->intake, posix_wall_ms());
    __atomic_store_n(&o->busy_since_ns, 0, __ATOMIC_RELAXED);
    for (size_t i = 0; i < count; i++)
        send_deferred_response(o, &all[i], err);
    offers__check_invariants(o);
    free(all);
}

void offers__flush_due(struct offers *o) {
    if (o->deferred_count > 0 && (daemon_now_ns() >= o->flush_ns || intake_is_full(o->intake)))
        flush_bundle(o);
}

void offers__flush_all(struct offers *o) {
    if (o->deferred_count > 0)
        flush_bundle(o);
}

uint64_t offers__maintain(struct offers *o, uint64_t now_ns) {
    uint64_t until_ns = now_ns + MAINTAIN_BUDGET_NS;
    if (o->deferred_count > 0 && o->flush_ns < until_ns)
        until_ns = o->flush_ns;
    bool more = now_ns >= o->maintain_ns;
    while (more && daemon_now_ns() < until_ns) {
        const uint64_t failures = intake_counters(o->intake)->trims_failed;
        more = intake_maintain(o->intake, posix_wall_ms());
        if (intake_counters(o->intake)->trims_failed != failures)
            DAEMON_WARN(o->log, "cannot delete old bundles: why=\"%s\"",
                        intake_error_text(o->intake, TC_EUNAVAILABLE));
        offers__check_invariants(o);
        o->maintain_ns = daemon_now_ns() + (more ? 0 : MAINTAIN_INTERVAL_NS);
    }
    return o->deferred_count > 0 && o->flush_ns < o->maintain_ns ? o->flush_ns : o->maintain_ns;
}
