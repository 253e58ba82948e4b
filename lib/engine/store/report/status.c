/* The node's status page: this store and its replicas as JSON. */
#include "core/json/json.h"
#include "engine/store/archive/archive.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/heal/heal.h"
#include "engine/store/replica/replica.h"

static const char *change_text(Tercet__Pb__ChangeState state) {
    static const char *const texts[] = {"none", "learning", "joint", "log", "copying", "done"};
    return (size_t)state < sizeof texts / sizeof texts[0] ? texts[state] : "unknown";
}

static void append_change_json(const struct replica *r, struct tc_buf *out) {
    Tercet__Pb__ChangeReplicaReply c = TERCET__PB__CHANGE_REPLICA_REPLY__INIT;
    store__heal_progress(r, &c);
    json_add_u64(out, "live_logs", r->heal.live_logs);
    if (c.state != TERCET__PB__CHANGE_STATE__CHANGE_NONE) {
        json_add_object(out, "change");
        json_add_u64(out, "rid", c.replica_id);
        json_add_text(out, "state", change_text(c.state));
        json_add_u64(out, "done", c.done);
        json_add_u64(out, "total", c.total);
        json_close(out, "}");
    }
}

/* Append the replica's identity and role. */
static void append_role_json(const struct replica *r, struct tc_buf *out) {
    const char *role = r->paxos ? paxos_role_name(r->status.role) : "none";
    json_add_object(out, NULL);
    json_add_u64(out, "gid", r->group_id);
    json_add_u64(out, "table_id", r->desc->partition->table_id);
    json_add_text(out, "table", r->desc->table_name);
    json_add_u64(out, "rid", r->replica_id);
    json_add_text(out, "role", role);
    json_add_bool(out, "serving", store__group_leads(r));
    json_add_u64(out, "leader", r->status.leader);
    json_add_u64(out, "round", paxos_ballot_round(r->status.promised));
}

static void append_log_json(const struct replica *r, struct tc_buf *out) {
    json_add_u64(out, "base", r->status.base.index);
    json_add_u64(out, "last", r->status.last.index);
    json_add_u64(out, "commit", r->status.commit);
    json_add_u64(out, "applied", r->data.applied.index);
    json_add_u64(out, "checkpoint", r->data.checkpoint.durable);
    json_add_u64(out, "archived", r->status.archived);
    if (r->paxos && r->status.role == PAXOS_LEADER)
        json_add_bool(out, "archive_waits", store__archive_waits(r));
    if (r->desc->parent_group_id)
        json_add_u64(out, "parent", r->desc->parent_group_id);
    if (r->desc->right_group_id)
        json_add_u64(out, "right_parent", r->desc->right_group_id);
}

static void append_tree_json(const struct replica *r, struct tc_buf *out) {
    struct btree_stats stats = lsm_stats(r->tree);
    json_add_u64(out, "items", stats.item_count - r->data.aux.count);
    json_add_u64(out, "bytes", stats.item_bytes - r->data.aux.bytes);
    if (r->data.aux.count > 0) {
        json_add_u64(out, "auxiliary", r->data.aux.count);
        json_add_u64(out, "outbox", r->data.aux.outbox_count);
    }
}

static void append_replica_json(const struct replica *r, struct tc_buf *out) {
    append_role_json(r, out);
    append_log_json(r, out);
    if (r->tree)
        append_tree_json(r, out);
    if (r->request.parked_count > 0)
        json_add_u64(out, "parked", r->request.parked_count);
    json_add_text(out, "state", store__replica_state_text(r));
    if (r->paxos && store__group_leads(r))
        append_change_json(r, out);
    if (r->archive.problem[0])
        json_add_text(out, "archive_problem", r->archive.problem);
    json_close(out, "}");
}

static void append_disk_json(const struct store *s, struct tc_buf *out) {
    struct store_disk disk = store_disk(s);
    json_add_object(out, "disk");
    json_add_u64(out, "used_permille", disk.used_permille);
    json_add_text(out, "fill", disk_fill_name(disk.fill));
    json_add_bool(out, "slow", disk.slow);
    json_add_u64(out, "errors_day", disk.errors);
    json_add_text(out, "drain", disk.drain ? disk.drain : "");
    json_close(out, "}");
}

static void append_reads_json(const struct store *s, struct tc_buf *out) {
    struct store_reads reads = store_reads(s);
    json_add_object(out, "reads");
    json_add_u64(out, "running", reads.running);
    json_add_u64(out, "queued", reads.queued);
    json_add_u64(out, "parked", reads.parked);
    json_close(out, "}");
}

static void append_clock_json(const struct store *s, struct tc_buf *out) {
    struct store_clock clock = store_clock(s);
    json_add_object(out, "clock");
    json_add_text(out, "state", clocks_state_name(clock.state));
    json_add_i64(out, "ahead_ms", clock.off_ns / (int64_t)STORE_MS_NS);
    json_close(out, "}");
}

static void append_node_json(const struct store *s, struct tc_buf *out) {
    struct wal_space space = wal_space(s->wal);
    struct store_heal_counts counts;
    store_heal_counts(s, &counts);
    json_begin(out);
    json_add_text(out, "node", s->node);
    json_add_text(out, "zone", s->zone);
    json_add_hex(out, "store", tc_slice(s->uuid, STORE_UUID_BYTES));
    json_add_u64(out, "boot", s->boot);
    json_add_u64(out, "wal_bytes", space.used_bytes);
    json_add_u64(out, "wal_max_bytes", space.max_bytes);
    json_add_u64(out, "directory_version",
                 s->cluster.directory->pb ? s->cluster.directory->pb->version : 0);
    json_add_u64(out, "groups_short", counts.short_groups);
    json_add_u64(out, "heals_running", counts.running);
}

void store_status_json(struct store *s, struct tc_buf *out) {
    append_node_json(s, out);
    append_disk_json(s, out);
    append_reads_json(s, out);
    append_clock_json(s, out);
    json_add_array(out, "replicas");
    for (size_t i = 0; i < s->replica_count; i++)
        append_replica_json(s->replicas[i], out);
    json_close(out, "]}");
}
