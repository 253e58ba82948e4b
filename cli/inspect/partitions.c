/* `tercet partitions`: every replica of every group, as its storage node reports it. */
#include "base/sort.h"
#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "engine/system/census.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

static const char *role_name(uint32_t role) {
    return role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER      ? "leader"
           : role == TERCET__PB__REPLICA_ROLE__REPLICA_CANDIDATE ? "candidate"
                                                                 : "follower";
}

struct row {
    const Tercet__Pb__NodeInfoReply *node;
    const Tercet__Pb__ReplicaInfo *replica;
};

static int by_group(const void *a, const void *b) {
    const struct row *x = a, *y = b;
    uint64_t gx = x->replica->partition->group_id, gy = y->replica->partition->group_id;
    if (gx != gy)
        return gx < gy ? -1 : 1;
    return strcmp(x->node->node, y->node->node);
}

/* Format the seconds since the leader last heard from this replica. */
static void format_last_contact(const struct groups *g, const struct row *r, char text[24]) {
    const struct group *group = groups_find(g, r->replica->partition->group_id);
    uint64_t ms = group ? group_last_contact_ms(group, r->replica->replica_id) : UINT64_MAX;
    if (group == NULL || group->leader == NULL)
        snprintf(text, 24, "?");
    else if (ms == UINT64_MAX)
        snprintf(text, 24, "never");
    else
        snprintf(text, 24, "%.1f", (double)ms / 1000);
}

/* Return the table's name, or "" if the system tables are unavailable. */
static const char *name_of(const struct records *records, uint64_t table_id) {
    return records->open ? records_table_name(records, table_id) : "";
}

static void print_replica(const struct row *r, const struct records *records,
                          const char *last_contact) {
    const Tercet__Pb__ReplicaInfo *i = r->replica;
    printf("%10" PRIu64 " %10" PRIu64 " %4" PRIu32 " %-14s %-9s %-8s %6s %5" PRIu64 " %9" PRIu64
           " %9" PRIu64 " %9" PRIu64 " %9" PRIu64 " %9" PRIu64 " %9" PRIu64 " %12" PRIu64
           " %-8s %s\n",
           i->partition->group_id, i->partition->table_id, i->replica_id, r->node->node,
           role_name(i->role), group_kind_name(group_kind_of(i)), last_contact, i->partition->epoch,
           i->last, i->commit, i->applied, i->archived, i->checkpoint, i->item_count, i->item_bytes,
           i->state, name_of(records, i->partition->table_id));
}

static void print_replica_json(const struct row *r, const struct view *v) {
    const Tercet__Pb__ReplicaInfo *i = r->replica;
    const struct group *group = groups_find(&v->groups, i->partition->group_id);
    uint64_t contact_ms = group ? group_last_contact_ms(group, i->replica_id) : UINT64_MAX;
    emit_object(NULL);
    emit_text("table", name_of(&v->records, i->partition->table_id));
    emit_uint("gid", i->partition->group_id);
    emit_uint("table_id", i->partition->table_id);
    emit_uint("rid", i->replica_id);
    emit_text("node", r->node->node);
    emit_text("role", role_name(i->role));
    emit_text("kind", group_kind_name(group_kind_of(i)));
    emit_uint("epoch", i->partition->epoch);
    emit_uint("last", i->last);
    emit_uint("commit", i->commit);
    emit_uint("applied", i->applied);
    emit_uint("archived", i->archived);
    emit_uint("checkpoint", i->checkpoint);
    emit_uint("items", i->item_count);
    emit_uint("bytes", i->item_bytes);
    emit_fixed("silent_s", contact_ms == UINT64_MAX ? NAN : (double)contact_ms / 1000, 1);
    emit_uint("schema_version", i->schema_version);
    emit_uint("outbox", i->outbox_count);
    emit_text("state", i->state);
    emit_uint("parent", i->parent_group_id);
    emit_bool("retired", census_is_retired(i));
    emit_end();
}

static void print_rows(const struct view *v, const struct row *rows, size_t count) {
    printf("%10s %10s %4s %-14s %-9s %-8s %6s %5s %9s %9s %9s %9s %9s %9s %12s %-8s %s\n", "GROUP",
           "TABLE", "RID", "NODE", "ROLE", "KIND", "HEARD", "EPOCH", "LAST", "COMMIT", "APPLIED",
           "ARCHIVED", "CHECKPT", "ITEMS", "BYTES", "STATE", "NAME");
    for (size_t i = 0; i < count; i++) {
        char last_contact[24];
        format_last_contact(&v->groups, &rows[i], last_contact);
        print_replica(&rows[i], &v->records, last_contact);
    }
}

static int run_partitions(const struct command_call *call) {
    const struct cluster *c = call->cluster;
    struct view v;
    size_t capacity = 0, count = 0;
    TC_IGNORE(view_open(&v, call->cluster)); /* the records only supply table names */
    for (size_t i = 0; i < c->storage_count; i++)
        capacity += c->reports[i] ? c->reports[i]->n_replicas : 0;
    struct row *rows = calloc(capacity + 1, sizeof *rows);
    for (size_t i = 0; rows && i < c->storage_count; i++)
        for (size_t k = 0; c->reports[i] && k < c->reports[i]->n_replicas; k++)
            if (c->reports[i]->replicas[k]->partition)
                rows[count++] = (struct row){c->reports[i], c->reports[i]->replicas[k]};
    tc_sort(rows, count, sizeof *rows, by_group);
    if (call->json) {
        emit_array(NULL);
        for (size_t i = 0; i < count; i++)
            print_replica_json(&rows[i], &v);
        emit_end();
    } else {
        print_rows(&v, rows, count);
    }
    free(rows);
    view_close(&v);
    return v.all_responded ? 0 : 1;
}

const struct command partitions_command = {
    .name = "partitions",
    .summary = "List every replica of every group with its role and log position.",
    .usage = "partitions [options]",
    .description =
        "List every replica of every group.\n"
        "\n"
        "  RID\tId of the replica within its group.\n"
        "  KIND\tA storage replica has the log and the data, and can lead and serve. A log replica "
        "has only the log, and counts for durability. A learner is being added, and does not count "
        "yet.\n"
        "  HEARD\tSeconds since the group's leader last heard from the replica, or ? if no leader "
        "responds. It stays at 0.5 or less until half a lease has passed.\n"
        "  EPOCH\tA number that increases with every change of the group's members or key range.\n"
        "  NAME\tName of the table, or TABLE/INDEX for a partition of a global index.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tA storage node is unreachable.",
    .access = COMMAND_READS_CLUSTER,
    .run = run_partitions,
};
