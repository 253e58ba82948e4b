#include "shell_topup.h"

#include "base/alloc.h"
#include "daemon/worker.h"
#include "proto/common.pb-c.h"
#include "proto/gac.pb-c.h"
#include "rpc/message.h"

enum {
    TABLES_PER_REPORT_MAX = 4096,
    SAVED_EARLY_MS = 1000, /* routers of version 0.1.0 accumulate burst capacity themselves */
};

struct topup_table {
    uint64_t table_id;
    uint64_t seen_ns;
    struct quota quotas[2]; /* read, write */
};

static void free_table(struct topup_table *table) {
    quota_deinit(&table->quotas[0]);
    quota_deinit(&table->quotas[1]);
    free(table);
}

void topup_init(struct topup *t, size_t tables_max, struct gac_metrics *metrics) {
    *t = (struct topup){.tables_max = tables_max, .metrics = metrics};
    pthread_mutex_init(&t->lock, NULL);
}

void topup_deinit(struct topup *t) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&t->tables, &at, &key, &value))
        free_table(value);
    tc_map_deinit(&t->tables);
    pthread_mutex_destroy(&t->lock);
}

/* Forget the tables that no router reports any more. */
static void forget_idle_tables(struct topup *t, uint64_t now_ns) {
    if (now_ns - t->swept_ns < TOPUP_FORGET_NS / 4)
        return;
    t->swept_ns = now_ns;
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&t->tables, &at, &key, &value)) {
        struct topup_table *table = value;
        if (now_ns - table->seen_ns < TOPUP_FORGET_NS)
            continue;
        uint64_t id = table->table_id;
        tc_map_del(&t->tables, tc_map_u64_key(&id));
        free_table(table);
    }
}

static struct topup_table *find_table(struct topup *t, uint64_t table_id) {
    struct topup_table *table = tc_map_get(&t->tables, tc_map_u64_key(&table_id));
    if (table || t->tables.count >= t->tables_max)
        return table;
    table = tc_calloc(1, sizeof *table);
    table->table_id = table_id;
    tc_map_put(&t->tables, tc_map_u64_key(&table_id), table);
    return table;
}

/* ---- one report */

static uint64_t clamp_mu(uint64_t mu) {
    const uint64_t most = UINT64_C(1) << 50; /* far above any limit; keeps sums in range */
    return mu < most ? mu : most;
}

static struct quota_grant compute_grant(const struct topup *t, struct quota *q, const char *router,
                                        uint64_t limit_mu, const Tercet__Pb__KindReport *k,
                                        uint64_t now_ns) {
    struct quota_limit limit = {limit_mu < UINT32_MAX ? limit_mu : UINT32_MAX, k->saved_ms};
    struct quota_report report = {
        .router = tc_slice_str(router),
        .used_mu = clamp_mu(k->used_mu),
        .refused_mu = clamp_mu(k->refused_mu),
        .recent_mu = clamp_mu(k->recent_mu),
        .since_first_ns = k->since_first_ns,
        .hold_mu = clamp_mu(k->hold_mu),
        .knows_credit = k->knows_credit,
        .credit_mu = k->credit_mu,
    };
    return quota_take_report(q, &limit, &report, t->routers, now_ns);
}

/* Routers up to version 0.1.0 report once a second, and only their usage since the previous report.
 */
static uint64_t compute_legacy_share(const struct topup *t, struct quota *q, const char *router,
                                     uint64_t limit_mu, uint64_t used_mu, uint64_t refused_mu,
                                     uint64_t now_ns) {
    Tercet__Pb__KindReport k = TERCET__PB__KIND_REPORT__INIT;
    k.used_mu = quota_last_used(q, tc_slice_str(router)) + used_mu + refused_mu;
    k.recent_mu = used_mu + refused_mu; /* both count as demand */
    k.since_first_ns = 1000000000;
    k.saved_ms = SAVED_EARLY_MS;
    uint64_t rate_mu = compute_grant(t, q, router, limit_mu, &k, now_ns).rate_mu;
    return rate_mu < limit_mu ? rate_mu : limit_mu;
}

static void fill_grant(Tercet__Pb__KindGrant *pb, struct quota_grant g) {
    tercet__pb__kind_grant__init(pb);
    pb->rate_mu = g.rate_mu;
    pb->hold_mu = g.hold_mu;
    pb->next_ms = g.next_ms;
    pb->credit_mu = g.credit_mu;
}

struct share {
    Tercet__Pb__TableShare pb;
    Tercet__Pb__KindGrant reads, writes;
};

static void handle_demand(struct topup *t, const char *router, const Tercet__Pb__TableDemand *d,
                          struct share *ret, uint64_t now_ns) {
    tercet__pb__table_share__init(&ret->pb);
    ret->pb.table_id = d->table_id;
    struct topup_table *table = find_table(t, d->table_id);
    if (table == NULL) {
        daemon_metric_add(t->metrics->refused_total, 1);
        return;
    }
    table->seen_ns = now_ns;
    struct quota *reads = &table->quotas[0], *writes = &table->quotas[1];
    if (d->reads) {
        fill_grant(&ret->reads, compute_grant(t, reads, router, d->rcu_limit_mu, d->reads, now_ns));
        ret->pb.reads = &ret->reads;
    }
    if (d->writes) {
        fill_grant(&ret->writes,
                   compute_grant(t, writes, router, d->wcu_limit_mu, d->writes, now_ns));
        ret->pb.writes = &ret->writes;
    }
    if (d->reads == NULL && d->writes == NULL) {
        ret->pb.rcu_mu = compute_legacy_share(t, reads, router, d->rcu_limit_mu, d->rcu_consumed_mu,
                                              d->rcu_refused_mu, now_ns);
        ret->pb.wcu_mu = compute_legacy_share(t, writes, router, d->wcu_limit_mu,
                                              d->wcu_consumed_mu, d->wcu_refused_mu, now_ns);
    }
    ret->pb.routers = t->routers;
    ret->pb.valid_ms = QUOTA_LEASE_MS;
}

static void serve_report(struct topup *t, struct rpc_conn *conn, uint64_t id,
                         const Tercet__Pb__TopUpRequest *request) {
    struct share *shares = tc_calloc(request->n_tables + 1, sizeof *shares);
    Tercet__Pb__TableShare **list = tc_calloc(request->n_tables + 1, sizeof(void *));
    uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&t->lock);
    forget_idle_tables(t, now_ns);
    for (size_t i = 0; i < request->n_tables; i++) {
        handle_demand(t, request->router, request->tables[i], &shares[i], now_ns);
        list[i] = &shares[i].pb;
    }
    daemon_metric_set(t->metrics->tables, (int64_t)t->tables.count);
    Tercet__Pb__TopUpReply reply = TERCET__PB__TOP_UP_REPLY__INIT;
    reply.routers = t->routers;
    pthread_mutex_unlock(&t->lock);
    reply.shares = list;
    reply.n_shares = request->n_tables;
    rpc_conn_reply_message(conn, id, TERCET__PB__FRAME_KIND__FRAME_TOPUP, TC_OK, &reply.base);
    daemon_metric_add(t->metrics->topups_total, 1);
    daemon_metric_add(t->metrics->shares_total, request->n_tables);
    free(shares);
    free(list);
}

static void serve_frame(struct topup *t, struct rpc_conn *conn, const struct rpc_frame *f) {
    Tercet__Pb__TopUpRequest *request =
        f->kind == TERCET__PB__FRAME_KIND__FRAME_TOPUP
            ? tercet__pb__top_up_request__unpack(NULL, f->payload.len, f->payload.data)
            : NULL;
    if (request && request->n_tables <= TABLES_PER_REPORT_MAX) {
        serve_report(t, conn, f->id, request);
    } else {
        daemon_metric_add(t->metrics->refused_total, 1);
        rpc_conn_reply(conn, f->id, f->kind, TC_EINVAL, TC_SLICE_EMPTY);
    }
    if (request)
        tercet__pb__top_up_request__free_unpacked(request, NULL);
}

static bool is_router(const struct rpc_conn *conn) {
    return strcmp(rpc_conn_identity(conn)->daemon, "router") == 0;
}

void topup_open(void *user, struct rpc_conn *conn) {
    struct topup *t = user;
    pthread_mutex_lock(&t->lock);
    t->routers += is_router(conn);
    pthread_mutex_unlock(&t->lock);
}

void topup_close(void *user, struct rpc_conn *conn) {
    struct topup *t = user;
    pthread_mutex_lock(&t->lock);
    t->routers -= is_router(conn);
    pthread_mutex_unlock(&t->lock);
}

void topup_frames(void *user, struct rpc_conn *conn, struct rpc_frames *frames) {
    for (size_t i = 0; i < frames->count; i++)
        serve_frame(user, conn, &frames->frames[i]);
    rpc_frames_unref(frames);
}

/* Print the limit per second, the budget currently granted, and the credit saved or owed, in
 * milli-units. */
static void print_kind(struct tc_buf *out, const char *name, const struct quota *q,
                       uint64_t now_ns) {
    tc_buf_printf(
        out, ",\"%s\":{\"limit_mu\":%llu,\"budget_mu\":%llu,\"credit_mu\":%lld,\"routers\":%u}",
        name, (unsigned long long)q->limit.rate_mu, (unsigned long long)q->budget_mu,
        (long long)q->credit_mu, quota_asking(q, now_ns));
}

void topup_status(struct topup *t, struct tc_buf *ret_json) {
    size_t at = 0, printed = 0;
    struct tc_slice key;
    void *value;
    uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&t->lock);
    tc_buf_printf(ret_json, "{\"routers\":%u,\"tables\":[", t->routers);
    while (tc_map_next(&t->tables, &at, &key, &value)) {
        const struct topup_table *table = value;
        const struct quota *reads = &table->quotas[0], *writes = &table->quotas[1];
        uint32_t asking[] = {quota_asking(reads, now_ns), quota_asking(writes, now_ns)};
        tc_buf_printf(
            ret_json,
            "%s{\"table_id\":%llu,\"rcu_limit_mu\":%llu,\"wcu_limit_mu\":%llu,\"routers\":%u",
            printed++ ? "," : "", (unsigned long long)table->table_id,
            (unsigned long long)reads->limit.rate_mu, (unsigned long long)writes->limit.rate_mu,
            asking[0] > asking[1] ? asking[0] : asking[1]);
        print_kind(ret_json, "reads", reads, now_ns);
        print_kind(ret_json, "writes", writes, now_ns);
        tc_buf_append_str(ret_json, "}");
    }
    pthread_mutex_unlock(&t->lock);
    tc_buf_append_str(ret_json, "]}");
}
