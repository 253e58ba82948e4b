#include "scrub/run/run_private.h"

#include "base/alloc.h"
#include "base/sort.h"
#include "engine/system/paged_report.h"
#include "proto/bytes.h"

enum {
    UNREACHABLE_NAMED_MAX = 16,
    DELETION_CHECK_MS = 50 * SCRUB_POLL_MS, /* longer than a healthy archive lags */
};

/* ---- the indexes */

static int compare_u64(uint64_t a, uint64_t b) {
    return (a > b) - (a < b);
}

static int by_group(const void *a, const void *b) {
    const struct scrub_replica *x = a, *y = b;
    int order = compare_u64(x->group_id, y->group_id);
    return order != 0 ? order : (x->node > y->node) - (x->node < y->node);
}

static int by_table(const void *a, const void *b) {
    const struct scrub_replica *x = a, *y = b;
    int order = compare_u64(x->table_id, y->table_id);
    return order != 0 ? order : by_group(a, b);
}

static void add_replicas(struct scrub_nodes *n, const struct scrub_node *node) {
    for (size_t i = 0; node->info && i < node->info->n_replicas; i++) {
        const Tercet__Pb__ReplicaInfo *r = node->info->replicas[i];
        if (r->partition)
            n->by_group[n->replica_count++] =
                (struct scrub_replica){r->partition->table_id, r->partition->group_id, node, r};
    }
}

static void build_indexes(struct scrub_nodes *n) {
    size_t max = 1;
    for (size_t i = 0; i < n->count; i++)
        max += n->node[i].info ? n->node[i].info->n_replicas : 0;
    n->by_group = tc_calloc(max, sizeof *n->by_group);
    n->by_table = tc_calloc(max, sizeof *n->by_table);
    for (size_t i = 0; i < n->count; i++)
        add_replicas(n, &n->node[i]);
    tc_sort(n->by_group, n->replica_count, sizeof *n->by_group, by_group);
    memcpy(n->by_table, n->by_group, n->replica_count * sizeof *n->by_table);
    tc_sort(n->by_table, n->replica_count, sizeof *n->by_table, by_table);
}

/* Return the replicas from the first one whose group ID is at least group_id. `all` is sorted by
 * group ID. */
static struct scrub_replicas from_group(struct scrub_replicas all, uint64_t group_id) {
    size_t low = 0, high = all.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (all.at[middle].group_id < group_id)
            low = middle + 1;
        else
            high = middle;
    }
    return (struct scrub_replicas){low > 0 ? all.at + low : all.at, all.count - low};
}

static struct scrub_replicas all_replicas(const struct scrub_nodes *n) {
    return (struct scrub_replicas){n->by_group, n->replica_count};
}

struct scrub_replicas scrub_nodes_group(const struct scrub_nodes *n, uint64_t group_id) {
    struct scrub_replicas rest = from_group(all_replicas(n), group_id);
    size_t count = 0;
    while (count < rest.count && rest.at[count].group_id == group_id)
        count++;
    return (struct scrub_replicas){rest.at, count};
}

/* Return the number of replicas whose table ID is below table_id, or also equal to it. */
static size_t count_before_table(const struct scrub_nodes *n, uint64_t table_id, bool or_equal) {
    size_t low = 0, high = n->replica_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare_u64(n->by_table[middle].table_id, table_id) < (int)or_equal)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct scrub_replicas scrub_nodes_table(const struct scrub_nodes *n, uint64_t table_id) {
    size_t first = count_before_table(n, table_id, /* or_equal= */ false);
    size_t end = count_before_table(n, table_id, /* or_equal= */ true);
    if (first >= end)
        return (struct scrub_replicas){0};
    return (struct scrub_replicas){n->by_table + first, end - first};
}

/* ---- querying */

static struct scrub_nodes allocate_nodes(size_t max) {
    const struct scrub_nodes n = {.node = tc_calloc(max + 1, sizeof *n.node)};
    return n;
}

struct proto_target scrub_target(const struct scrub_env *env, const char *addr,
                                 uint32_t deadline_ms) {
    return (struct proto_target){env->ask, env->user, addr, deadline_ms};
}

static void ask_one_by_one(const struct scrub_env *env, struct scrub_nodes *n) {
    for (size_t i = 0; i < n->count; i++) {
        const struct proto_target to = scrub_target(env, n->node[i].addr, SCRUB_DEADLINE_MS);
        if (proto_call_node_info(to, NULL, &n->node[i].info) == TC_ELIMIT)
            n->node[i].info = paged_report_fetch(to, TC_SLICE_EMPTY);
    }
}

static void query_listed(const struct scrub_env *env, struct scrub_nodes *n) {
    if (env->ask_nodes)
        env->ask_nodes(env->user, n->node, n->count, SCRUB_DEADLINE_MS);
    else
        ask_one_by_one(env, n);
    build_indexes(n);
}

void scrub_nodes_query(const struct scrub_env *env, const char *const *addrs, size_t count,
                       struct scrub_nodes *ret_nodes) {
    *ret_nodes = allocate_nodes(count);
    for (size_t i = 0; i < count; i++)
        ret_nodes->node[ret_nodes->count++].addr = addrs[i];
    query_listed(env, ret_nodes);
}

void scrub_nodes_query_tables(const struct scrub_env *env, const struct scrub_nodes *known,
                              uint64_t table_id, uint64_t other_table_id,
                              struct scrub_nodes *ret_nodes) {
    const struct scrub_replicas tables[] = {scrub_nodes_table(known, table_id),
                                            scrub_nodes_table(known, other_table_id)};
    struct scrub_nodes n = allocate_nodes(known->count);
    for (size_t t = 0; t < 2; t++)
        for (size_t i = 0; i < tables[t].count; i++)
            n.node[tables[t].at[i].node - known->node].addr = tables[t].at[i].node->addr;
    for (size_t i = 0; i < known->count; i++)
        if (n.node[i].addr)
            n.node[n.count++].addr = n.node[i].addr;
    query_listed(env, &n);
    *ret_nodes = n;
}

void scrub__nodes_query_again(const struct scrub_env *env, const struct scrub_nodes *known,
                              struct scrub_nodes *ret_nodes) {
    *ret_nodes = allocate_nodes(known->count);
    for (size_t i = 0; i < known->count; i++)
        ret_nodes->node[ret_nodes->count++].addr = known->node[i].addr;
    query_listed(env, ret_nodes);
}

static void drop_responses(struct scrub_nodes *n) {
    for (size_t i = 0; i < n->count; i++) {
        if (n->node[i].info)
            tercet__pb__node_info_reply__free_unpacked(n->node[i].info, NULL);
        n->node[i].info = NULL;
    }
    free(n->by_group);
    free(n->by_table);
    n->replica_count = 0;
}

void scrub__nodes_refresh(const struct scrub_env *env, struct scrub_nodes *n) {
    drop_responses(n);
    query_listed(env, n);
}

void scrub_nodes_deinit(struct scrub_nodes *n) {
    drop_responses(n);
    free(n->node);
    *n = (struct scrub_nodes){0};
}

/* ---- groups */

/* A group that was split or merged holds no data any more, and its successors are scrubbed instead.
 * A sealed group cannot log a scrub marker. */
static bool has_ended(const Tercet__Pb__ReplicaInfo *r) {
    return (r->split && r->split->n_children > 0) ||
           (r->merge && r->merge->state >= TERCET__PB__MERGE_STATE__MERGE_MADE) ||
           (r->seal && r->seal->state == TERCET__PB__SEAL_STATE__SEAL_DONE);
}

bool scrub__has_ended(const struct scrub_nodes *n, uint64_t group_id) {
    return scrub_nodes_unreachable(n, /* ret_text= */ NULL) == 0 &&
           scrub_nodes_next_group_id(n, group_id - 1) != group_id;
}

bool scrub__is_deletion_check_due(uint32_t waited_ms) {
    const uint32_t periods = waited_ms / DELETION_CHECK_MS;
    return periods > 0 && waited_ms % DELETION_CHECK_MS == 0 && (periods & (periods - 1)) == 0;
}

static uint64_t next_group_id(struct scrub_replicas all, uint64_t group_id) {
    const struct scrub_replicas rest = from_group(all, group_id + 1);
    for (size_t i = 0; i < rest.count; i++)
        if (!has_ended(rest.at[i].info))
            return rest.at[i].group_id;
    return 0;
}

uint64_t scrub_nodes_next_group_id(const struct scrub_nodes *n, uint64_t group_id) {
    return next_group_id(all_replicas(n), group_id);
}

uint64_t scrub_nodes_next_of_table(const struct scrub_nodes *n, uint64_t table_id,
                                   uint64_t group_id) {
    return next_group_id(scrub_nodes_table(n, table_id), group_id);
}

static bool is_healthy_at(const Tercet__Pb__ReplicaInfo *r, uint64_t index) {
    return r->last == index && r->applied == index && strcmp(r->state, "ok") == 0;
}

uint64_t scrub_nodes_idle_index(const struct scrub_nodes *n, uint64_t group_id) {
    const struct scrub_replicas replicas = scrub_nodes_group(n, group_id);
    const Tercet__Pb__Partition *newest = NULL;
    uint64_t index = 0;
    for (size_t i = 0; i < replicas.count; i++) {
        const Tercet__Pb__ReplicaInfo *r = replicas.at[i].info;
        if (newest == NULL || r->partition->epoch > newest->epoch)
            newest = r->partition;
        index = index ? index : r->last;
        if (!is_healthy_at(r, index))
            return 0;
    }
    return newest && replicas.count == newest->n_members ? index : 0;
}

size_t scrub_nodes_unreachable(const struct scrub_nodes *n, struct tc_buf *ret_text) {
    size_t count = 0;
    for (size_t i = 0; i < n->count; i++) {
        if (n->node[i].info)
            continue;
        if (ret_text && count < UNREACHABLE_NAMED_MAX)
            tc_buf_printf(ret_text, "%s%s", count ? ", " : "no response from storage ",
                          n->node[i].addr);
        count++;
    }
    if (ret_text && count > UNREACHABLE_NAMED_MAX)
        tc_buf_printf(ret_text, " and %zu more", count - UNREACHABLE_NAMED_MAX);
    return count;
}

static const char *listed_zone(const Tercet__Pb__Directory *directory, const char *addr) {
    for (size_t i = 0; directory && i < directory->n_nodes; i++)
        if (strcmp(directory->nodes[i]->addr, addr) == 0)
            return directory->nodes[i]->zone;
    return NULL;
}

static bool two_other_zones_responded(const struct scrub_nodes *n, const char *down_zone) {
    const char *first = NULL;
    for (size_t i = 0; i < n->count; i++) {
        const Tercet__Pb__NodeInfoReply *info = n->node[i].info;
        if (info == NULL || strcmp(info->zone, down_zone) == 0)
            continue;
        if (first && strcmp(info->zone, first) != 0)
            return true;
        first = info->zone;
    }
    return false;
}

/* Return true if another store responds at the node's address, and its own responds nowhere. */
static bool is_displaced(const struct scrub_nodes *n, const Tercet__Pb__DirectoryNode *listed) {
    bool is_taken = false;
    for (size_t i = 0; i < n->count; i++) {
        const Tercet__Pb__NodeInfoReply *info = n->node[i].info;
        if (info && tc_slice_eq(proto_slice(info->store_uuid), proto_slice(listed->store_uuid)))
            return false;
        is_taken = is_taken || (info && strcmp(n->node[i].addr, listed->addr) == 0);
    }
    return is_taken;
}

/* Return false if the zone is unknown, or another one is down already. */
static bool note_down_zone(const char **down_zone, const char *zone) {
    if (zone == NULL || (*down_zone && strcmp(zone, *down_zone) != 0))
        return false;
    *down_zone = zone;
    return true;
}

bool scrub_nodes_show_all_groups(const struct scrub_nodes *n,
                                 const Tercet__Pb__Directory *directory) {
    const char *down_zone = NULL;
    for (size_t i = 0; i < n->count; i++)
        if (!n->node[i].info &&
            !note_down_zone(&down_zone, listed_zone(directory, n->node[i].addr)))
            return false;
    for (size_t i = 0; directory && i < directory->n_nodes; i++)
        if (is_displaced(n, directory->nodes[i]) &&
            !note_down_zone(&down_zone, directory->nodes[i]->zone))
            return false;
    return down_zone == NULL || two_other_zones_responded(n, down_zone);
}
