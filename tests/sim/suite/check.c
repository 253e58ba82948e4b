/* The checks at the end of a run: every key's history is linearizable, requests succeed again,
 * and a scrub finds all replicas and the archive equal. */
#include "sim/suite/admin/query.h"
#include "sim/suite/index/index.h"
#include "sim/suite/scenario/bank.h"
#include "sim/suite/scenario/restore.h"

#include "proto/scrubber.pb-c.h"
#include "proto/storage.pb-c.h"

#include <math.h>
#include <string.h>

#define HEAL_NS       (90 * SUITE_S)
#define LIN_STEPS_MAX UINT64_C(3000000)

/* Find the first response that cannot be linearized, treating later outcomes as unknown. */
static size_t first_unexplained(const struct suite_history *h) {
    static struct suite_lin_op ops[SUITE_LIN_OPS_MAX];
    size_t low = 0, high = h->count - 1;
    while (low < high) {
        size_t last = (low + high) / 2, count = 0;
        uint64_t now_ns = 0;
        for (size_t i = 0; i <= last; i++)
            now_ns = h->ops[i].return_ns != UINT64_MAX ? h->ops[i].return_ns : now_ns;
        for (size_t i = 0; i < h->count; i++) {
            ops[count] = h->ops[i];
            if (i > last)
                ops[count].return_ns = UINT64_MAX;
            count += i <= last || h->ops[i].call_ns <= now_ns;
        }
        if (suite_lin_check(ops, count, LIN_STEPS_MAX) == LIN_VIOLATED)
            high = last;
        else
            low = last + 1;
    }
    return low;
}

static void trace_history(struct suite *s, const struct suite_history *h) {
    static const char *const kinds[] = {"read", "write", "exchange", "cas", "increment", "miss"};
    size_t wrong = first_unexplained(h);
    for (size_t i = 0; i < h->count; i++) {
        const struct suite_lin_op *op = &h->ops[i];
        double return_s = op->return_ns == UINT64_MAX ? INFINITY : (double)op->return_ns / 1e9;
        suite_trace(s, "%.6f to %.6f: %s value=%lu expected=%lu result=%lu won=%d%s",
                    (double)op->call_ns / 1e9, return_s, kinds[op->kind], (unsigned long)op->value,
                    (unsigned long)op->expected, (unsigned long)op->result, op->won,
                    i == wrong ? "  <- not linearizable" : "");
    }
}

static void check_histories(struct suite *s) {
    for (uint32_t k = 0; k < s->swarm.keys && !s->failed; k++) {
        const struct suite_history *h = &s->clients->keys[k];
        enum suite_lin_verdict v = suite_lin_check(h->ops, h->count, LIN_STEPS_MAX);
        if (v == LIN_VIOLATED && s->trace)
            trace_history(s, h);
        if (v == LIN_VIOLATED)
            suite_fail(s, "key %u: the history of %zu operations is not linearizable", k, h->count);
        s->undecided += v == LIN_GAVE_UP;
    }
}

static bool clients_done(struct suite *s) {
    return s->clients->in_flight == 0;
}

/* ---- every key can be read */

struct last_reads {
    uint32_t in_flight, failed;
};

static struct last_reads last;

static void read_done(void *user, enum suite_outcome outcome, struct tc_slice body) {
    (void)user, (void)body;
    last.in_flight--;
    last.failed += outcome != OUTCOME_OK;
}

static bool reads_done(struct suite *s) {
    (void)s;
    return last.in_flight == 0;
}

static void check_reads(struct suite *s) {
    last = (struct last_reads){0};
    for (uint32_t k = 0; k < s->swarm.keys; k++) {
        struct tc_buf body = {0};
        tc_buf_printf(&body,
                      "{\"TableName\":\"suite\",\"ConsistentRead\":true,\"Key\":{\"pk\":{\"S\":"
                      "\"p%u\"},\"sk\":{\"S\":\"k%u\"}}}",
                      k % 2, k);
        last.in_flight++;
        suite_call(s, "GetItem", tc_buf_slice(&body), read_done, NULL);
        tc_buf_deinit(&body);
    }
    if (!suite_run_until(s, 20 * SUITE_S, reads_done) || last.failed)
        suite_fail(s, "%u of %u reads failed after the faults ended", last.failed + last.in_flight,
                   s->swarm.keys);
}

/* ---- the canary succeeds again; run.c checks its log for errors */

static uint64_t canary_target;

static bool canary_served(struct suite *s) {
    return s->canary_ok_count >= canary_target;
}

static void check_canary(struct suite *s) {
    canary_target = s->canary_ok_count + 6;
    if (s->swarm.canary && !suite_run_until(s, 10 * SUITE_S, canary_served))
        suite_fail(s, "the canary's requests still fail after the faults ended");
}

/* ---- healing: every group has three storage replicas again */

/* Return true if the group has three storage replicas and both followers responded recently. */
static bool is_fully_replicated(const Tercet__Pb__ReplicaInfo *r) {
    uint32_t heard = 0;
    for (size_t i = 0; i < r->n_peers; i++)
        heard += !r->peers[i]->learner && r->peers[i]->has_tree && r->peers[i]->silent_ms < 2000;
    bool complete = r->partition->n_members == 3 && heard == 2;
    for (size_t k = 0; k < r->partition->n_members; k++)
        complete =
            complete && r->partition->members[k]->role == TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE;
    return complete;
}

static void report_broken(struct suite *s, const char *node, const Tercet__Pb__ReplicaInfo *r) {
    suite_trace(s, "group %lu is not fully replicated, according to %s: %zu members",
                (unsigned long)r->partition->group_id, node, r->partition->n_members);
    for (size_t i = 0; i < r->n_peers; i++)
        suite_trace(s, "  peer %u: unreachable for %lu ms%s%s", r->peers[i]->replica_id,
                    (unsigned long)r->peers[i]->silent_ms, r->peers[i]->learner ? ", learner" : "",
                    r->peers[i]->has_tree ? "" : ", no tree");
}

/* Count the groups that this node leads and that are not fully replicated. */
static uint32_t broken_groups(struct suite *s, const Tercet__Pb__NodeInfoReply *info) {
    uint32_t broken = 0;
    for (size_t i = 0; i < info->n_replicas; i++) {
        const Tercet__Pb__ReplicaInfo *r = info->replicas[i];
        if (r->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER || r->partition == NULL ||
            is_fully_replicated(r))
            continue;
        report_broken(s, info->node, r);
        broken++;
    }
    return broken;
}

static uint32_t count_broken_at(struct suite *s, const char *process, uint32_t store) {
    struct suite_query q = {.caller = "autoadmin-a", .deadline_ms = 120000, .store = store};
    Tercet__Pb__NodeInfoReply *info = NULL;
    if (suite_query_run(s, &q, process, "/tercet.Storage/NodeInfo"))
        info = tercet__pb__node_info_reply__unpack(NULL, q.reply.len, q.reply.data);
    uint32_t broken = info ? broken_groups(s, info) : 1;
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    suite_query_deinit(&q);
    return broken;
}

static uint32_t count_broken(struct suite *s) {
    uint32_t broken = 0;
    for (uint32_t i = 0; i < s->proc_count && !s->failed; i++)
        for (uint32_t k = 0; suite_proc_is_local(&s->procs[i], "storage") && k < s->swarm.stores;
             k++)
            broken += count_broken_at(s, s->procs[i].name, k);
    return broken;
}

static void check_healing(struct suite *s) {
    uint64_t until_ns = s->now_ns + HEAL_NS;
    uint32_t broken;
    while ((broken = count_broken(s)) > 0 && !s->failed && s->now_ns < until_ns)
        suite_run_for(s, SUITE_S);
    if (broken)
        suite_fail(s, "%u groups did not return to three storage replicas", broken);
}

/* ---- scrub */

static void check_scrubbed_group(struct suite *s, const Tercet__Pb__ScrubGroup *g) {
    for (size_t i = 0; i < g->n_checks; i++)
        if (g->checks[i]->state != TERCET__PB__SCRUB_STATE__SCRUB_CLEAN)
            suite_fail(s, "scrub of group %lu: %s: %s", (unsigned long)g->group_id,
                       g->checks[i]->name, g->checks[i]->why);
    for (size_t i = 0; i < g->n_findings; i++)
        suite_fail(s, "scrub of group %lu: %s: %s", (unsigned long)g->group_id,
                   g->findings[i]->copy, g->findings[i]->what);
}

uint32_t suite_check_scrub(struct suite *s) {
    uint32_t compared = 0;
    Tercet__Pb__ScrubRunRequest all = TERCET__PB__SCRUB_RUN_REQUEST__INIT;
    struct suite_query q = {.caller = "autoadmin-a", .deadline_ms = 120000};
    (void)tercet__pb__scrub_run_request__pack(
        &all, tc_buf_extend(&q.request, tercet__pb__scrub_run_request__get_packed_size(&all)));
    if (!suite_query_run(s, &q, "scrubber-a", "/tercet.Scrubber/Run"))
        suite_fail(s, "the scrub did not finish: %s", tc_err_name(q.err));
    Tercet__Pb__ScrubRunReply *r =
        tercet__pb__scrub_run_reply__unpack(NULL, q.reply.len, q.reply.data);
    if (r == NULL || r->n_groups == 0 || r->problem[0])
        suite_fail(s, "the scrub is incomplete: %s", r ? r->problem : "no reply");
    for (size_t i = 0; r && i < r->n_groups; i++) {
        check_scrubbed_group(s, r->groups[i]);
        for (size_t k = 0; k < r->groups[i]->n_checks; k++)
            compared += strcmp(r->groups[i]->checks[k]->name, "regions") == 0;
    }
    if (r)
        tercet__pb__scrub_run_reply__free_unpacked(r, NULL);
    suite_query_deinit(&q);
    return compared;
}

void suite_check(struct suite *s) {
    (void)suite_clients_stop(s);
    if (!suite_run_until(s, SUITE_CALL_TIMEOUT_NS + SUITE_S, clients_done))
        suite_fail(s, "some requests neither completed nor timed out");
    if (!s->failed)
        check_reads(s);
    if (!s->failed)
        check_canary(s);
    if (!s->failed)
        check_histories(s);
    if (!s->failed && s->scenario == SCENARIO_BANK)
        suite_bank_check(s);
    if (!s->failed && s->scenario == SCENARIO_RESTORE)
        suite_restore_check(s);
    if (s->scenario != SCENARIO_OVERLOAD) /* it has too many groups to inspect each */
        suite_check_cluster(s);
}

void suite_check_cluster(struct suite *s) {
    if (!s->failed)
        suite_reshape_check(s);
    if (!s->failed)
        check_healing(s);
    if (!s->failed)
        suite_index_check(s);
    if (!s->failed)
        (void)suite_check_scrub(s);
}
