#include "base/minmax.h"
#include "engine/store/replica/replica.h"
#include "engine/store/request/load.h"
#include "engine/store/store_activity.h"
#include "proto/bytes.h"
#include "proto/heat.pb-c.h"

static uint64_t throttled(const struct replica_use *use) {
    return use->throttled_reads + use->throttled_writes;
}

static void append_replica(const struct replica *r, struct tc_buf *out) {
    const struct replica_use *now = &r->request.use, *before = &r->report.activity_use;
    const struct heat_point top = store__load_top(r);
    Tercet__Pb__ReplicaActivity a = TERCET__PB__REPLICA_ACTIVITY__INIT, *list = &a;
    a.table_id = r->desc->partition->table_id;
    a.start = r->desc->partition->start;
    a.read_mu = now->read_mu - before->read_mu;
    a.write_mu = now->write_mu - before->write_mu;
    a.throttled_by_node = now->throttled_by_node - before->throttled_by_node;
    a.throttled_by_partition = throttled(now) - throttled(before) - a.throttled_by_node;
    a.load_permille = store__load_now(r);
    a.split_kind = store__load_is_hot(r) ? 1 + (uint32_t)store__load_point(r).kind : 0;
    a.top_key = proto_bytes(top.key);
    a.top_permille = top.permille;

    /* Concatenated messages unpack as one. */
    Tercet__Pb__ActivityReply part = TERCET__PB__ACTIVITY_REPLY__INIT;
    part.replicas = &list;
    part.n_replicas = 1;
    proto_append(out, &part.base);
}

void store_take_activity(struct store *s, struct tc_buf *out) {
    Tercet__Pb__ActivityReply reply = TERCET__PB__ACTIVITY_REPLY__INIT;
    uint64_t since_ns = s->report.activity_ns ? s->report.activity_ns : s->opened_ns;
    s->report.activity_ns = store__now_ns(s);
    reply.interval_ms = (s->report.activity_ns - since_ns) / STORE_MS_NS;
    proto_append(out, &reply.base);
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *r = s->replicas[i];
        if (memcmp(&r->request.use, &r->report.activity_use, sizeof r->request.use) == 0)
            continue;
        append_replica(r, out);
        r->report.activity_use = r->request.use;
    }
}

uint32_t store_busiest_share(const struct store *s, struct tc_map *marks) {
    uint64_t sum_ns = 0, max_ns = 0;
    if (marks->count > 2 * s->replica_count) /* most belong to deleted replicas */
        tc_map_deinit(marks);
    for (size_t i = 0; i < s->replica_count; i++) {
        const struct replica *r = s->replicas[i];
        const uintptr_t mark = r->schedule.used_ns + 1; /* a map cannot hold 0 */
        const uintptr_t before =
            (uintptr_t)tc_map_put(marks, tc_map_u64_key(&r->group_id), (void *)mark);
        const uint64_t used_ns = before != 0 && before < mark ? mark - before : 0;
        sum_ns += used_ns;
        max_ns = max_u64(max_ns, used_ns);
    }
    return (uint32_t)(max_ns * 1000 / max_u64(sum_ns, 1));
}
