/* Invariants of the store and its replicas. The checks read memory only, so that calling them does
 * not change the course of a simulation. */
#include "base/assert.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/wait.h"
#include "engine/store/txn/txn.h"

static const char *check_state(const struct replica *r) {
    STORE_REQUIRE((r->paxos == NULL) == (r->state == REPLICA_LOST));
    STORE_REQUIRE(TC_IMPLIES(r->state == REPLICA_OK, r->tree != NULL));
    STORE_REQUIRE(TC_IMPLIES(r->state == REPLICA_LOG, r->tree == NULL));
    STORE_REQUIRE((r->state == REPLICA_INSTALLING) == (r->snapshot.incoming != NULL));
    STORE_REQUIRE(TC_IMPLIES(r->data.checkpoint.running, r->jobs_out > 0));
    STORE_REQUIRE(TC_IMPLIES(r->data.schema_unknown, r->data.schema == NULL));
    STORE_REQUIRE(r->desc->partition->group_id == r->group_id);
    return NULL;
}

static const char *check_progress(const struct replica *r) {
    const struct replica_data *data = &r->data;
    const struct replica_group *group = &r->group;
    STORE_REQUIRE(group->time.applied_ns <= group->time.hlc_ns);
    if (r->state != REPLICA_OK)
        return NULL;
    STORE_REQUIRE(r->status.base.index <= data->applied.index);
    STORE_REQUIRE(group->reported <= data->applied.index);
    STORE_REQUIRE(data->checkpoint.durable <= data->applied.index);
    STORE_REQUIRE(data->checkpoint.reported <= group->reported);
    STORE_REQUIRE(data->aux.outbox_count <= data->aux.count);
    STORE_REQUIRE(TC_IMPLIES(group->seal && !group->seal->replays,
                             data->applied.index + 1 >= group->seal->at.index));
    return NULL;
}

static const char *check_pipeline(const struct replica *r) {
    const struct replica_group *group = &r->group;
    const struct replica_log *log = &group->log;
    size_t queued = group->proposals ? group->proposals->count : 0;
    STORE_REQUIRE((queued > 0) == !tc_list_empty(&group->flush_link));
    STORE_REQUIRE(group->term_ballot == (r->status.role == PAXOS_LEADER ? r->status.ballot : 0));
    STORE_REQUIRE(TC_IMPLIES(group->term_ballot == 0, r->data.waits.count == 0));
    STORE_REQUIRE(TC_IMPLIES(group->term_ballot == 0, r->data.overlay.keys.count == 0));
    for (size_t i = 1; i < log->unit_count; i++)
        STORE_REQUIRE(log->units[i - 1].seq < log->units[i].seq &&
                      log->units[i - 1].lsn < log->units[i].lsn);

    const struct tc_list *waits = &r->data.waits.queue;
    uint64_t previous_index = r->data.applied.index + 1;
    size_t count = 0;
    for (const struct tc_list *at = waits->next; at != waits; at = at->next, count++) {
        const struct store_wait *wait = TC_CONTAINER(at, struct store_wait, link);
        STORE_REQUIRE(wait->index >= previous_index);
        previous_index = wait->index;
    }
    STORE_REQUIRE(count == r->data.waits.count);
    return NULL;
}

static const char *check_schedule(const struct replica *r) {
    const struct replica_schedule *own = &r->schedule;
    const struct store_schedule *all = &r->store->schedule;
    bool queued = own->election == ELECTION_WAITING || own->election == ELECTION_SEARCHING;
    STORE_REQUIRE(queued == !tc_list_empty(&own->election_link));
    STORE_REQUIRE(TC_IMPLIES(r->group.log.unit_count > 0, !tc_list_empty(&own->active_link)));
    STORE_REQUIRE(own->heap_at <= all->count);
    STORE_REQUIRE(TC_IMPLIES(own->heap_at > 0, all->heap[own->heap_at] == r));
    STORE_REQUIRE(TC_IMPLIES(own->heap_at > 1, all->heap[own->heap_at / 2]->schedule.deadline_ns <=
                                                   own->deadline_ns));
    return NULL;
}

static const char *check_replica(const struct replica *r) {
    const char *violated = check_state(r);
    violated = violated ? violated : check_progress(r);
    violated = violated ? violated : check_pipeline(r);
    violated = violated ? violated : check_schedule(r);
    return violated ? violated : store__txn_check(r);
}

/* The store's totals must equal the sums over its replicas. */
static const char *check_totals(const struct store *s) {
    uint64_t proposed_bytes = 0, digest_sum = 0;
    size_t degraded_count = 0, searching_count = 0, parked_count = 0, view_count = 0;
    for (size_t i = 0; i < s->replica_count; i++) {
        const struct replica *r = s->replicas[i];
        STORE_REQUIRE(i == 0 || s->replicas[i - 1]->group_id < r->group_id);
        proposed_bytes += r->group.proposals ? r->group.proposals->bytes : 0;
        digest_sum += r->report.digest;
        degraded_count += r->group.degraded;
        parked_count += r->request.parked_count;
        view_count += r->data.view_count;
        searching_count += r->schedule.election == ELECTION_SEARCHING;
    }
    STORE_REQUIRE(s->by_group_id.count == s->replica_count);
    STORE_REQUIRE(s->runtime.proposed_bytes == proposed_bytes);
    STORE_REQUIRE(s->report.digest_sum == digest_sum);
    STORE_REQUIRE(s->schedule.degraded_count == degraded_count);
    STORE_REQUIRE(s->schedule.elections.searching_count == searching_count);
    STORE_REQUIRE(s->request.parked_count == parked_count && s->request.running == NULL);
    STORE_REQUIRE(s->reading.view_count == view_count && view_count <= parked_count);
    STORE_REQUIRE(TC_IMPLIES(s->options.readers > 0, store_reads(s).blocking == 0));
    STORE_REQUIRE(s->serve.retried_read == NULL);
    return store__txn_check_queries(s);
}

const char *store_check(const struct store *s, uint64_t *ret_group_id) {
    *ret_group_id = 0;
    if (s->runtime.failed)
        return NULL;
    for (size_t i = 0; i < s->replica_count; i++) {
        const char *violated = check_replica(s->replicas[i]);
        if (violated) {
            *ret_group_id = s->replicas[i]->group_id;
            return violated;
        }
    }
    return check_totals(s);
}
