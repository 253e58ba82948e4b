#include "engine/store/request/admit.h"

#include "base/mutant.h"
#include "core/index/final.h"
#include "core/item/capacity.h"
#include "core/key/key.h"
#include "engine/store/group/group.h"
#include "engine/store/group/replication.h"
#include "engine/store/group/seal.h"
#include "engine/store/group/staleness.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/replica.h"
#include "engine/store/request/insights.h"
#include "engine/store/request/load.h"
#include "engine/store/request/overload.h"
#include "engine/store/request/park.h"
#include "engine/store/runtime/disk.h"
#include "engine/store/runtime/runtime.h"

tc_err store__admit_route(const struct replica *r, uint64_t epoch, struct tc_slice key) {
    if (r == NULL)
        return TC_EMOVED;
    const Tercet__Pb__Partition *p = r->desc->partition;
    TC_TRY(store__seal_admit(r));
    if (epoch != 0 && epoch > p->epoch)
        return TC_ENOTLEADER;
    if (epoch != 0 && epoch < p->epoch)
        return TC_EMOVED;
    if (key.len && !key_in_range(key, proto_slice(p->start), proto_slice(p->end)))
        return TC_EMOVED;
    return TC_OK;
}

/* ---- the partition's buckets */

enum {
    BURST_S = 300, /* seconds of unused capacity that are kept */
    DEBT_S = 2,
    /* Using this much of the reserve marks the partition as over its rate. */
    OVER_RATE_S = BURST_S / 10,
};

static struct bucket_config bucket_limits(uint64_t units_per_s) {
    uint64_t rate_mu = units_per_s * CAPACITY_UNIT_MU;
    return (struct bucket_config){.rate_mu_per_s = rate_mu,
                                  .burst_mu = rate_mu * BURST_S *
                                              (TC_MUTANT("unbounded-burst-reserve") ? 2 : 1),
                                  .debt_mu_max = rate_mu * DEBT_S};
}

void store__admit_init(struct replica *r) {
    const struct store_options *o = &r->store->options;
    bool system = r->group_id == STORE_SYSTEM_GID;
    uint64_t now_ns = store__now_ns(r->store);
    struct bucket_config reads = bucket_limits(o->read_units),
                         writes = bucket_limits(o->write_units);
    r->request.limits_reads = o->read_units > 0 && !system;
    r->request.limits_writes = o->write_units > 0 && !system;
    bucket_init(&r->request.reads, &reads, now_ns);
    bucket_init(&r->request.writes, &writes, now_ns);
}

/* Update the flag that tells the planner to consider a split. It changes only when capacity is
 * charged, so an idle partition keeps its value. */
static void note_rate(struct replica *r) {
    const struct bucket *both[] = {&r->request.reads, &r->request.writes};
    bool over = false;
    for (size_t i = 0; i < 2; i++)
        over = over || both[i]->burst_mu - both[i]->tokens_mu >
                           (int64_t)(both[i]->rate_mu_per_s * OVER_RATE_S);
    if (over == r->request.over_rate)
        return;
    r->request.over_rate = over;
    r->store->hooks->load_changed(r);
}

void store__admit_charge_read(struct replica *r, uint64_t bytes, bool consistent) {
    uint64_t mu = capacity_units(bytes, CAPACITY_READ_BYTES) *
                  (consistent ? CAPACITY_UNIT_MU : CAPACITY_UNIT_MU / 2);
    r->request.use.read_mu += mu;
    if (r->request.limits_reads)
        bucket_debit(&r->request.reads, mu, store__now_ns(r->store));
    store__overload_charge(r, mu, /* write= */ false);
    note_rate(r);
}

void store__admit_charge_write(struct replica *r, uint64_t bytes) {
    uint64_t mu = capacity_units(bytes, CAPACITY_WRITE_BYTES) * CAPACITY_UNIT_MU;
    r->request.use.write_mu += mu;
    if (r->request.limits_writes)
        bucket_debit(&r->request.writes, mu, store__now_ns(r->store));
    store__overload_charge(r, mu, /* write= */ true);
    note_rate(r);
}

/* A request is admitted while any tokens are left, because its cost is known only afterwards. */
static tc_err check_bucket(struct replica *r, bool limited, struct bucket *b) {
    if (store__request_is_resumed(r->store))
        return TC_OK;
    bool open = !limited || bucket_open(b, store__now_ns(r->store));
    if (open && store__overload_admits(r))
        return TC_OK;
    r->store->counters.throttled += !open;
    r->request.use.throttled_by_node += open;
    r->request.use.throttled_reads += b == &r->request.reads;
    r->request.use.throttled_writes += b == &r->request.writes;
    return TC_ETHROTTLED;
}

/* ---- admission */

tc_err store__admit_unlimited_read(struct replica *r, bool consistent) {
    if (r->state != REPLICA_OK)
        return TC_ENOTLEADER;
    if (consistent)
        return store__group_may_read(r);
    return store__staleness_allows_reads(r) ? TC_OK : TC_EUNAVAILABLE;
}

tc_err store__admit_read(struct replica *r, bool consistent) {
    TC_TRY(store__admit_unlimited_read(r, consistent));
    return check_bucket(r, r->request.limits_reads, &r->request.reads);
}

bool store__admit_log_is_full(const struct store *s, uint64_t more_segments) {
    const struct wal_space space = wal_space(s->wal);
    const uint64_t more_bytes = (more_segments + WAL_RESERVED_SEGMENTS) * s->options.segment_bytes;
    return space.no_room || space.used_bytes + more_bytes >= space.max_bytes;
}

tc_err store__admit_room(struct replica *r, bool deletes) {
    struct store *s = r->store;
    TC_TRY(store__group_may_read(r));
    if (r->group.blocked || r->data.stalled || r->data.waits.count >= STORE_WAITING_COUNT_MAX ||
        store_dedup_full(&r->data.dedup))
        return TC_EBUSY;
    bool system = r->group_id == STORE_SYSTEM_GID; /* its writes are needed to free space */
    TC_TRY(store__disk_admit_write(s, deletes || system));
    if (r->data.schema_unknown)
        return TC_EUNAVAILABLE;
    const bool fits_reserve = wal_space(s->wal).free_bytes > s->options.segment_bytes;
    if (store__admit_log_is_full(s, /* more_segments= */ 0) && !(system && fits_reserve)) {
        s->counters.refused_full++;
        return TC_EFULL;
    }
    return store__log_bytes_coming(s) >= s->runtime.queue_max_bytes ? TC_EBUSY : TC_OK;
}

tc_err store__admit_write(struct replica *r, bool deletes) {
    TC_TRY(store__admit_room(r, deletes));
    return check_bucket(r, r->request.limits_writes, &r->request.writes);
}

tc_err store__admit_client(struct replica *r, bool writes) {
    if (writes && r->data.schema && index_version_is_final(r->data.schema->version) &&
        !TC_MUTANT("closed-group-decides"))
        return TC_EEND;
    if (store__replication_is_absent(r))
        return TC_OK;
    if (store__replication_load(r) != TC_OK)
        return TC_EUNAVAILABLE;
    const struct global_group row =
        writes ? store__replication_newest(r) : store__replication_applied(r);
    if (!global_group_is_incomplete(&row) && !(writes && row.closed))
        return TC_OK;
    return store__group_leads(r) ? TC_EEND : TC_ENOTLEADER;
}

void store__admit_note(struct replica *r, const Tercet__Pb__ItemRequest *req, bool write,
                       tc_err admitted) {
    if (store__request_is_resumed(r->store))
        return;
    store__load_note(r, proto_slice(req->key), admitted);
    store__overload_set_provisioned(r, req->promised, write);
    store__insights_note(r, req->insight, proto_slice(req->key), admitted);
    store__insights_add_throttled(r, req->refused);
}
