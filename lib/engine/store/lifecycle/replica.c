/* Allocates and frees a replica, including the state that each submodule keeps in it. */
#include "base/assert.h"
#include "engine/store/global/sweep.h"
#include "engine/store/global/tail.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log_fetch.h"
#include "engine/store/group/members.h"
#include "engine/store/group/send.h"
#include "engine/store/heal/heal.h"
#include "engine/store/index/outbox.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/schema.h"
#include "engine/store/replica/wait.h"
#include "engine/store/report/digest.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/capture.h"
#include "engine/store/request/insights.h"
#include "engine/store/request/load.h"
#include "engine/store/request/overload.h"
#include "engine/store/request/park.h"
#include "engine/store/reshape/median.h"
#include "engine/store/reshape/presplit.h"
#include "engine/store/reshape/split.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/scrub/scrub.h"
#include "engine/store/snapshot/rewrite.h"
#include "engine/store/snapshot/snapshot.h"
#include "engine/store/txn/txn.h"
#include "engine/vector/cache.h"

#include <stdlib.h>

struct replica *store__replica_new(struct store *s, Tercet__Pb__CreateReplicaRequest *desc_take) {
    struct replica *r = calloc(1, sizeof *r);
    TC_ASSERT(r != NULL);
    r->store = s;
    r->group_id = desc_take->partition->group_id;
    r->replica_id = desc_take->replica_id;
    r->desc = desc_take;
    r->snapshot.load_generation = store__rewrite_generation(s);
    r->data.checkpoint.last_ns = r->data.opened_ns = store__now_ns(s);
    r->schedule.deadline_ns = UINT64_MAX;
    tc_list_init(&r->group.flush_link);
    tc_list_init(&r->schedule.active_link);
    tc_list_init(&r->schedule.election_link);
    tc_list_init(&r->archive.link);
    tc_list_init(&r->tails.waiting);
    store_waits_init(&r->data.waits);
    store__admit_init(r);
    store__members_init(r);
    store__schema_load(r);
    r->group.leader_heard_ns = store__now_ns(s);
    return r;
}

void store__replica_free(struct replica *r) {
    if (r == NULL)
        return;
    TC_ASSERT(r->jobs_out == 0 && r->data.waits.count == 0);
    store__parked_free(r);
    vector_cache_free(r->serve.codes);
    store__tails_reset(r);
    store__tasks_free(r);
    store__postponed_free(r);
    store__log_fetches_free(r);
    store__group_drop_proposals(r);
    tc_list_remove(&r->archive.link);
    store__snapshot_free(r);
    store__heal_free(r);
    store__outbox_free(r);
    store__capture_forget(r);
    store__sweep_reset(r);
    store__load_free(r);
    store__overload_free(r);
    store__insights_free(r);
    store__presplit_drop(r);
    store__median_free(r);
    store__txn_free(r);
    store__members_deinit(r);
    store__schema_free(r);
    store__seal_free(r);
    paxos_free(r->paxos);
    store__digest_drop(r);
    store__schedule_drop(r);
    lsm_close(r->tree);
    store_overlay_deinit(&r->data.overlay);
    store_dedup_deinit(&r->data.dedup);
    store_waits_deinit(&r->data.waits);
    tercet__pb__create_replica_request__free_unpacked(r->desc, NULL);
    free(r->group.proposals);
    free(r->group.log.units);
    store__scrub_free(r);
    free(r->archive.lost_quorum);
    tc_buf_deinit(&r->report.info);
    tc_buf_deinit(&r->lifecycle.early_messages);
    free(r);
}

void store__replica_insert(struct store *s, struct replica *r) {
    s->replicas = realloc(s->replicas, (s->replica_count + 1) * sizeof(struct replica *));
    TC_ASSERT(s->replicas != NULL);
    size_t at = s->replica_count++;
    for (; at > 0 && s->replicas[at - 1]->group_id > r->group_id; at--)
        s->replicas[at] = s->replicas[at - 1];
    s->replicas[at] = r;
    (void)tc_map_put(&s->by_group_id, tc_map_u64_key(&r->group_id), r);
}
