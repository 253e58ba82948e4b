#include "shareable.h"

#include "cluster/emit/emit.h"
#include "proto/arena.h"

static const char *const public_labels[] = {
    "action",  "address", "backup", "check",   "commit",      "depth",  "endpoint",
    "gid",     "index",   "kind",   "le",      "leader_zone", "node",   "op",
    "outcome", "peer",    "reason", "result",  "role",        "router", "service",
    "source",  "status",  "table",  "trigger", "version",     "view",   "zone",
};

/* ---- health reports */

/* A URL has its credentials before an '@' or after a '?'. */
static bool is_public_label(struct tc_slice name, struct tc_slice value) {
    for (size_t i = 0; i < sizeof public_labels / sizeof public_labels[0]; i++)
        if (tc_slice_eq(name, tc_slice_str(public_labels[i])))
            return !memchr(value.data, '@', value.len) && !memchr(value.data, '?', value.len);
    return false;
}

static char *filter_metrics(const char *text, struct tc_arena *arena) {
    struct tc_buf out = {0};
    for (const char *equals; (equals = strstr(text, "=\"")) != NULL;) {
        const char *name = equals, *start = equals + 2, *end = start;
        while (name > text && name[-1] != '{' && name[-1] != ',')
            name--;
        while (*end && *end != '"')
            end += end[0] == '\\' && end[1] ? 2 : 1;
        const struct tc_slice value = tc_slice(start, (size_t)(end - start));
        const bool is_public = is_public_label(tc_slice(name, (size_t)(equals - name)), value);
        tc_buf_append_slice(&out, tc_slice(text, (size_t)(start - text)));
        tc_buf_append_slice(&out, is_public ? value : TC_SLICE_LIT(SHAREABLE_WITHHELD));
        text = end;
    }
    tc_buf_append_str(&out, text);
    char *filtered = proto_arena_text(arena, tc_buf_slice(&out));
    tc_buf_deinit(&out);
    return filtered;
}

/* For an error message that may quote its input. */
static char *withhold(char *text) {
    static char withheld[] = SHAREABLE_WITHHELD;
    return text[0] ? withheld : text;
}

static Tercet__Pb__HealthReply *filter_report(const Tercet__Pb__HealthReply *r) {
    Tercet__Pb__HealthReply kept = TERCET__PB__HEALTH_REPLY__INIT;
    struct tc_arena arena = {0};
    kept.daemon = r->daemon;
    kept.node = r->node;
    kept.zone = r->zone;
    kept.version = r->version;
    kept.ready = r->ready;
    kept.why_not_ready = withhold(r->why_not_ready);
    kept.pending_options = r->pending_options;
    kept.usage = r->usage;
    kept.config_problem = withhold(r->config_problem);
    kept.metrics = filter_metrics(r->metrics, &arena);
    kept.counters_recent = filter_metrics(r->counters_recent, &arena);
    kept.counters_hour_ago = filter_metrics(r->counters_hour_ago, &arena);
    if (strchr(r->archive, '@') == NULL)
        kept.archive = proto_arena_text(&arena, tc_slice(r->archive, strcspn(r->archive, "?")));
    ProtobufCMessage *copy = proto_dup(&kept.base);
    tc_arena_deinit(&arena);
    return (Tercet__Pb__HealthReply *)copy;
}

static void filter_replication(Tercet__Pb__ReplicatorStatus *s) {
    for (size_t i = 0; i < s->n_regions; i++)
        s->regions[i]->problem = withhold(s->regions[i]->problem);
    for (size_t i = 0; i < s->n_tables; i++) {
        Tercet__Pb__GlobalTableHealth *t = s->tables[i];
        t->problem = withhold(t->problem);
        for (size_t k = 0; k < t->n_links; k++)
            t->links[k]->problem = withhold(t->links[k]->problem);
    }
}

void shareable_filter_status(struct status *s) {
    for (size_t i = 0; i < s->daemon_count; i++) {
        Tercet__Pb__HealthReply *original = s->daemons[i].report;
        if (original == NULL)
            continue;
        s->daemons[i].report = filter_report(original);
        tercet__pb__health_reply__free_unpacked(original, NULL);
    }
    if (s->replication)
        filter_replication(s->replication);
}

/* ---- topology */

static void emit_replica(const Tercet__Pb__ReplicaInfo *r) {
    const Tercet__Pb__Partition *p = r->partition;
    emit_object(NULL);
    emit_uint("gid", p->group_id);
    emit_uint("table_id", p->table_id);
    emit_uint("epoch", p->epoch);
    emit_uint("parent_gid", r->parent_group_id);
    emit_bool("leader", r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER);
    emit_slice("state", tc_slice(r->state, strcspn(r->state, ":"))); /* details may follow */
    emit_uint("last", r->last);
    emit_uint("commit", r->commit);
    emit_uint("applied", r->applied);
    emit_uint("archived", r->archived);
    emit_uint("items", r->item_count);
    emit_uint("disk_bytes", r->disk_bytes);
    emit_uint("load_permille", r->load_permille);
    emit_uint("throttled", r->throttled);
    emit_array("members");
    for (size_t i = 0; i < p->n_members; i++)
        emit_text(NULL, p->members[i]->node);
    emit_end();
    emit_end();
}

void shareable_emit_store(const char *address, const Tercet__Pb__NodeInfoReply *store) {
    emit_object(NULL);
    emit_text("node", store->node);
    emit_text("zone", store->zone);
    emit_text("address", address);
    emit_uint("format_level", store->format_level_in_force);
    emit_uint("uptime_ms", store->uptime_ms);
    emit_uint("disk_size_bytes", store->disk_size_bytes);
    emit_uint("disk_free_bytes", store->disk_free_bytes);
    emit_array("replicas");
    for (size_t i = 0; i < store->n_replicas; i++)
        if (store->replicas[i]->partition)
            emit_replica(store->replicas[i]);
    emit_end();
    emit_end();
}
