/* Requests throughput shares from the gac node that owns each table, or computes them locally if no
 * gac is configured. */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/mutant.h"
#include "cluster/admit/admit_private.h"
#include "proto/common.pb-c.h"
#include "proto/gac.pb-c.h"

enum {
    RESPONSE_TIMEOUT_MS = 300,
    TABLES_PER_MESSAGE_MAX = 1024,
    GATHER_MS = 10, /* tables that are due within this time share one request */
};

#define FORGET_NS      UINT64_C(60000000000)
#define SWEEP_NS       (FORGET_NS / 6)
#define COUNT_NS       UINT64_C(10000000000)
#define COUNT_AGAIN_NS UINT64_C(1000000000)

/* One request to one gac node. It is freed when the response arrives. */
struct ask {
    struct admit *admit;
    size_t count;
    struct ask_table {
        Tercet__Pb__TableDemand demand;
        Tercet__Pb__KindReport reads, writes;
    } tables[TABLES_PER_MESSAGE_MAX];
    Tercet__Pb__TableDemand *list[TABLES_PER_MESSAGE_MAX];
};

void admit__free_table(struct admit_table *t) {
    quota_deinit(&t->own[0]);
    quota_deinit(&t->own[1]);
    free(t);
}

/* ---- responses */

static void apply_grant(struct admit_table *t, int kind, const Tercet__Pb__KindGrant *pb,
                        uint32_t routers, uint64_t now_ns) {
    struct quota_grant g = {.rate_mu = pb->rate_mu,
                            .hold_mu = pb->hold_mu,
                            .next_ms = pb->next_ms,
                            .credit_mu = pb->credit_mu};
    quota_share_answered(&t->shares[kind], &g, routers, now_ns);
}

/* A gac of version 0.1.0 or earlier responds with rates only. */
static void apply_legacy_rate(struct admit_table *t, int kind, uint64_t rate_mu, uint64_t now_ns) {
    struct quota_grant g = {.rate_mu = rate_mu, .hold_mu = rate_mu, .next_ms = 1000};
    quota_share_answered(&t->shares[kind], &g, 1, now_ns);
}

static void apply_share(struct admit *a, const Tercet__Pb__TableShare *share,
                        const struct ask_table *asked, uint64_t now_ns) {
    uint64_t id = asked->demand.table_id;
    struct admit_table *t = tc_map_get(&a->tables, tc_map_u64_key(&id));
    const Tercet__Pb__KindGrant *grants[2] = {share ? share->reads : NULL,
                                              share ? share->writes : NULL};
    uint64_t rates[2] = {share ? share->rcu_mu : 0, share ? share->wcu_mu : 0};
    bool were_asked[2] = {asked->demand.reads != NULL, asked->demand.writes != NULL};
    bool early = share && share->valid_ms > 0 && share->routers == 0;
    for (int k = 0; t && k < 2; k++) {
        if (!were_asked[k] || !t->shares[k].asking)
            continue;
        if (grants[k])
            apply_grant(t, k, grants[k], share->routers, now_ns);
        else if (early)
            apply_legacy_rate(t, k, rates[k], now_ns);
        else
            quota_share_unanswered(&t->shares[k], a->routers, now_ns);
    }
}

static void on_top_up_reply(void *user, const struct rpc_reply *reply) {
    struct ask *ask = user;
    struct admit *a = ask->admit;
    Tercet__Pb__TopUpReply *pb =
        reply->err == TC_OK
            ? tercet__pb__top_up_reply__unpack(NULL, reply->payload.len, reply->payload.data)
            : NULL;
    uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&a->lock);
    if (pb && pb->routers > 0) {
        a->routers = pb->routers;
        a->count_ns = now_ns + COUNT_NS;
    }
    for (size_t i = 0; i < ask->count; i++) {
        bool matches =
            pb && i < pb->n_shares && pb->shares[i]->table_id == ask->tables[i].demand.table_id;
        apply_share(a, matches ? pb->shares[i] : NULL, &ask->tables[i], now_ns);
    }
    pthread_mutex_unlock(&a->lock);
    if (pb)
        tercet__pb__top_up_reply__free_unpacked(pb, NULL);
    free(ask);
}

/* ---- requests */

/* Return the table's gac node: the first one in its ring order that is connected. */
static size_t pick_gac_node(const struct admit *a, uint64_t table_id) {
    for (size_t rank = 0; rank < a->gac->count; rank++) {
        size_t i = quota_ring_pick(table_id, a->gac->targets, a->gac->count, rank);
        if (rpc_peer_state(a->gac->at[i]) == RPC_PEER_UP)
            return i;
    }
    return a->gac->count;
}

/* Return the request for this node, creating it if necessary. */
static struct ask *request_for_node(struct admit *a, struct ask **asks, size_t node) {
    if (asks[node] == NULL) {
        asks[node] = tc_calloc(1, sizeof *asks[node]);
        asks[node]->admit = a;
    }
    return asks[node];
}

static void fill_report(Tercet__Pb__KindReport *pb, const struct quota_share *s,
                        const struct quota_report *r) {
    tercet__pb__kind_report__init(pb);
    pb->used_mu = r->used_mu;
    pb->refused_mu = r->refused_mu;
    pb->recent_mu = r->recent_mu;
    pb->since_first_ns = r->since_first_ns;
    pb->hold_mu = r->hold_mu;
    pb->knows_credit = r->knows_credit;
    pb->credit_mu = r->credit_mu;
    pb->saved_ms = s->limit.saved_ms;
}

/* Also set the fields of version 0.1.0, which a gac may still run during an upgrade. */
static void add_table_demand(struct ask *ask, struct admit_table *t, const bool due[2],
                             uint64_t now_ns) {
    struct ask_table *at = &ask->tables[ask->count];
    Tercet__Pb__TableDemand *d = &at->demand;
    tercet__pb__table_demand__init(d);
    d->table_id = t->table_id;
    d->version = t->version;
    d->rcu_limit_mu = t->shares[0].limit.rate_mu;
    d->wcu_limit_mu = t->shares[1].limit.rate_mu;
    d->interval_ms = 1000;
    for (int k = 0; k < 2; k++) {
        if (!due[k])
            continue;
        uint64_t refused_mu = t->shares[k].total.refused_mu - t->shares[k].answered.refused_mu;
        struct quota_report r = quota_share_ask(&t->shares[k], now_ns);
        fill_report(k ? &at->writes : &at->reads, &t->shares[k], &r);
        *(k ? &d->writes : &d->reads) = k ? &at->writes : &at->reads;
        *(k ? &d->wcu_consumed_mu : &d->rcu_consumed_mu) = r.recent_mu;
        *(k ? &d->wcu_refused_mu : &d->rcu_refused_mu) = refused_mu;
    }
    ask->list[ask->count++] = d;
}

static void grant_locally(const struct admit *a, struct admit_table *t, int k, uint64_t now_ns) {
    struct quota_report r = quota_share_ask(&t->shares[k], now_ns);
    r.router = tc_slice_str(a->router);
    struct quota_grant g =
        quota_take_report(&t->own[k], &t->shares[k].limit, &r, /* routers= */ 1, now_ns);
    quota_share_answered(&t->shares[k], &g, /* routers= */ 1, now_ns);
}

static void note_gac_unreachable(const struct admit *a, struct admit_table *t, int k,
                                 uint64_t now_ns) {
    (void)quota_share_ask(&t->shares[k], now_ns);
    quota_share_unanswered(&t->shares[k], a->routers, now_ns);
}

/* Refresh the table's shares if they are due. Returns the time of the next check, or UINT64_MAX if
 * none is needed until the table is used again. */
static uint64_t refresh_table(struct admit *a, struct admit_table *t, struct ask **asks,
                              uint64_t now_ns) {
    uint64_t soon_ns = now_ns + GATHER_MS * UINT64_C(1000000), next_ns = UINT64_MAX;
    bool due[2] = {quota_share_due(&t->shares[0], now_ns) <= soon_ns,
                   quota_share_due(&t->shares[1], now_ns) <= soon_ns};
    if (due[0] || due[1]) {
        size_t node = pick_gac_node(a, t->table_id);
        bool sends = node < a->gac->count;
        if (sends && request_for_node(a, asks, node)->count == TABLES_PER_MESSAGE_MAX)
            return soon_ns;
        if (sends)
            add_table_demand(asks[node], t, due, now_ns);
        for (int k = 0; !sends && k < 2; k++)
            if (due[k])
                (a->has_gac ? note_gac_unreachable(a, t, k, now_ns)
                            : grant_locally(a, t, k, now_ns));
    }
    for (int k = 0; k < 2; k++) {
        uint64_t at_ns = t->shares[k].asking ? now_ns + RESPONSE_TIMEOUT_MS * UINT64_C(1000000)
                                             : quota_share_due(&t->shares[k], now_ns);
        next_ns = at_ns < next_ns ? at_ns : next_ns;
    }
    return next_ns;
}

/* Forget idle tables. The gac keeps their burst capacity. */
static void forget_idle_tables(struct admit *a, uint64_t now_ns) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    if (now_ns < a->swept_ns + SWEEP_NS)
        return;
    a->swept_ns = now_ns;
    while (a->has_gac && tc_map_next(&a->tables, &at, &key, &value)) {
        struct admit_table *t = value;
        uint64_t id = t->table_id;
        if (now_ns < t->seen_ns + FORGET_NS || !tc_list_empty(&t->active))
            continue;
        tc_map_del(&a->tables, tc_map_u64_key(&id));
        admit__free_table(t);
    }
}

/* Even an idle router polls a gac for the number of routers, because its share depends on that
 * number if all gac nodes fail. Returns the time of the next poll. */
static uint64_t count_routers(struct admit *a, struct ask **asks, uint64_t now_ns) {
    if (!a->has_gac || TC_MUTANT("idle-router-not-counted"))
        return UINT64_MAX;
    if (now_ns >= a->count_ns) {
        size_t node = pick_gac_node(a, 0);
        if (node < a->gac->count)
            (void)request_for_node(a, asks, node);
        a->count_ns = now_ns + (node < a->gac->count ? COUNT_NS : COUNT_AGAIN_NS);
    }
    return a->count_ns;
}

static uint64_t refresh_active_tables(struct admit *a, struct ask **asks, uint64_t now_ns) {
    pthread_mutex_lock(&a->lock);
    a->woken = false;
    forget_idle_tables(a, now_ns);
    uint64_t next_ns = count_routers(a, asks, now_ns);
    next_ns = a->swept_ns + SWEEP_NS < next_ns ? a->swept_ns + SWEEP_NS : next_ns;
    struct tc_list *at = a->active.next;
    while (at != &a->active) {
        struct admit_table *t = TC_CONTAINER(at, struct admit_table, active);
        at = at->next;
        uint64_t look_ns = refresh_table(a, t, asks, now_ns);
        if (look_ns == UINT64_MAX)
            tc_list_remove(&t->active);
        next_ns = look_ns < next_ns ? look_ns : next_ns;
    }
    uint64_t soonest_ns = now_ns + GATHER_MS * UINT64_C(1000000);
    next_ns = next_ns > soonest_ns ? next_ns : soonest_ns;
    a->next_ns = next_ns;
    pthread_mutex_unlock(&a->lock);
    return next_ns;
}

static void send_top_up(struct admit *a, size_t node, struct ask *ask) {
    Tercet__Pb__TopUpRequest request = TERCET__PB__TOP_UP_REQUEST__INIT;
    request.router = (char *)(uintptr_t)a->router;
    request.tables = ask->list;
    request.n_tables = ask->count;
    tc_err err = rpc_peer_request_message(a->gac->at[node], TERCET__PB__FRAME_KIND__FRAME_TOPUP,
                                          &request.base, RESPONSE_TIMEOUT_MS, on_top_up_reply, ask);
    if (err != TC_OK)
        on_top_up_reply(ask, &(struct rpc_reply){.err = err});
}

uint64_t admit__refresh_shares(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct admit *a = user;
    struct ask *asks[DAEMON_ADDRS_MAX] = {NULL};
    (void)entries;
    (void)count;
    a->gac = daemon_peers_acquire(a->gac_peers);
    uint64_t next_ns = refresh_active_tables(a, asks, now_ns);
    for (size_t i = 0; i < a->gac->count; i++)
        if (asks[i])
            send_top_up(a, i, asks[i]);
    daemon_peers_release(a->gac_peers);
    return next_ns;
}
