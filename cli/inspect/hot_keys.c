#include "hot_keys.h"

#include "cli/common/json.h"
#include "core/heat/heat_watch.h"
#include "core/key/key.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* The table or global index that is being reported on. */
struct subject {
    const char *name; /* as it was given */
    uint64_t table_id;
    Tercet__Pb__InsightsMode mode;
    bool json;
    enum item_type sort_type; /* 0 for an index, whose keys include their types */
};

struct hot_key {
    struct tc_slice key; /* points into cluster.reports */
    double per_s;
};

struct hot_list {
    struct hot_key *keys;
    size_t count;
    double per_s; /* of all keys */
};

/* ---- finding the table or index */

static Tercet__Pb__TableDescriptor *read_table(const struct records *r, struct tc_slice name) {
    for (size_t i = 0; i < r->tables.count; i++)
        if (tc_slice_eq(r->tables.at[i].name, name))
            return tercet__pb__table_descriptor__unpack(NULL, r->tables.at[i].data.len,
                                                        r->tables.at[i].data.data);
    return NULL;
}

static enum item_type type_of(const char *type) {
    return type[0] == 'S' ? ITEM_S : type[0] == 'N' ? ITEM_N : ITEM_B;
}

static bool find_index(const Tercet__Pb__TableDescriptor *d, struct tc_slice name,
                       struct subject *s) {
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        if (!x->global || !tc_slice_eq(tc_slice_str(x->name), name))
            continue;
        s->sort_type = 0;
        s->table_id = x->table_id;
        s->mode = x->insights;
        return true;
    }
    return false;
}

static bool find_subject(const Tercet__Pb__TableDescriptor *d, struct tc_slice index,
                         struct subject *s) {
    if (d == NULL)
        return false;
    s->table_id = d->table_id;
    s->mode = d->insights;
    s->sort_type = d->n_keys > 1 ? type_of(d->keys[1]->type) : ITEM_B;
    return index.len == 0 || find_index(d, index, s);
}

/* ---- sums over replicas */

static int by_key(const void *a, const void *b) {
    return tc_slice_cmp(((const struct hot_key *)a)->key, ((const struct hot_key *)b)->key);
}

static int by_rate(const void *a, const void *b) {
    double x = ((const struct hot_key *)a)->per_s, y = ((const struct hot_key *)b)->per_s;
    return (x < y) - (x > y);
}

static void add_keys(struct hot_list *l, const Tercet__Pb__KeysInfo *info, bool items) {
    Tercet__Pb__KeyCount **keys = items ? info->items : info->partition_keys;
    size_t count = items ? info->n_items : info->n_partition_keys;
    double seconds = info->seconds ? info->seconds : 1;
    struct hot_key *grown = realloc(l->keys, (l->count + count + 1) * sizeof *grown);
    if (grown == NULL)
        return;
    l->keys = grown;
    l->per_s += (double)info->requests / seconds;
    for (size_t i = 0; i < count; i++)
        l->keys[l->count++] =
            (struct hot_key){proto_slice(keys[i]->key), (double)keys[i]->requests / seconds};
}

static void merge_and_rank(struct hot_list *l) {
    size_t kept = 0;
    if (l->count)
        qsort(l->keys, l->count, sizeof *l->keys, by_key);
    for (size_t i = 0; i < l->count; i++)
        if (kept > 0 && tc_slice_eq(l->keys[kept - 1].key, l->keys[i].key))
            l->keys[kept - 1].per_s += l->keys[i].per_s;
        else
            l->keys[kept++] = l->keys[i];
    l->count = kept;
    if (l->count)
        qsort(l->keys, l->count, sizeof *l->keys, by_rate);
    if (l->count > HEAT_WATCH_TOP_MAX)
        l->count = HEAT_WATCH_TOP_MAX;
}

static struct hot_list collect_keys(const struct cluster *c, const struct subject *s,
                                    bool throttled, bool items) {
    struct hot_list l = {0};
    for (size_t i = 0; i < c->storage_count; i++)
        for (size_t k = 0; c->reports[i] && k < c->reports[i]->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = c->reports[i]->replicas[k];
            const Tercet__Pb__KeysInfo *info = throttled ? r->refused_keys : r->served_keys;
            if (info && r->partition && r->partition->table_id == s->table_id)
                add_keys(&l, info, items);
        }
    merge_and_rank(&l);
    return l;
}

/* ---- print */

static void append_key(const struct subject *s, struct tc_slice key, struct tc_buf *out) {
    key_append_text(out, key, s->sort_type);
    if (key.len == HEAT_KEY_BYTES_MAX)
        tc_buf_append_str(out, "...");
    tc_buf_append_u8(out, 0);
}

static void print_keys(const struct subject *s, const struct hot_list *l, bool json) {
    for (size_t i = 0; i < l->count; i++) {
        struct tc_buf text = {0};
        double percent = l->per_s > 0 ? l->keys[i].per_s * 100 / l->per_s : 0;
        append_key(s, l->keys[i].key, &text);
        if (json) {
            emit_object(NULL);
            emit_text("key", (char *)text.data);
            emit_fixed("percent", percent, 1);
            emit_fixed("per_second", l->keys[i].per_s, 3);
            emit_end();
        } else {
            printf("%6.1f%% %10.2f  %s\n", percent, l->keys[i].per_s, (char *)text.data);
        }
        tc_buf_deinit(&text);
    }
}

static void print_list(const struct cluster *c, const struct subject *s, bool throttled,
                       bool items) {
    struct hot_list l = collect_keys(c, s, throttled, items);
    if (s->json) {
        static const char *const keys[2][2] = {{"accessed_keys", "accessed_items"},
                                               {"throttled_keys", "throttled_items"}};
        emit_array(keys[throttled][items]);
        print_keys(s, &l, /* json= */ true);
        emit_end();
    } else if (l.count || !items) {
        printf("\n%7s %10s  %s %s\n", "SHARE", "PER SECOND", throttled ? "THROTTLED" : "ACCESSED",
               items ? "PARTITION KEY/SORT KEY" : "PARTITION KEY");
        print_keys(s, &l, /* json= */ false);
        if (l.count == 0)
            printf("%7s\n", "none");
    }
    free(l.keys);
}

static void print_limits(const struct cluster *c, const struct subject *s) {
    uint64_t table = 0, partition = 0, node = 0;
    for (size_t i = 0; i < c->storage_count; i++)
        for (size_t k = 0; c->reports[i] && k < c->reports[i]->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = c->reports[i]->replicas[k];
            if (r->partition == NULL || r->partition->table_id != s->table_id)
                continue;
            table += r->throttled_by_table;
            partition += r->throttled - r->throttled_by_node;
            node += r->throttled_by_node;
        }
    if (s->json) {
        emit_object("throttled_by");
        emit_uint("table", table);
        emit_uint("partition", partition);
        emit_uint("node", node);
        emit_end();
        return;
    }
    if (table + partition + node > 0)
        printf("\n"
               "%18s  THROTTLED SO FAR BY\n"
               "%18" PRIu64 "  the throughput of the table or of an index: raise it\n"
               "%18" PRIu64 "  the limit of a partition: spread hot keys\n"
               "%18" PRIu64 "  an overloaded node: add nodes\n",
               "REQUESTS", table, partition, node);
}

static int report_insights_disabled(const struct subject *s, const char *index) {
    fprintf(stderr,
            "tercet: Contributor Insights is disabled for %s. To sample its keys from now on:\n"
            "  aws dynamodb update-contributor-insights --table-name %.*s%s%s "
            "--contributor-insights-action ENABLE\n",
            s->name, (int)strcspn(s->name, "/"), s->name, *index ? " --index-name " : "", index);
    return 1;
}

static int print_subject(struct cluster *c, const struct subject *s) {
    bool all = s->mode != TERCET__PB__INSIGHTS_MODE__INSIGHTS_THROTTLED;
    int code = cluster_request_key_reports(c, s->table_id) == c->storage_count ? 0 : 1;
    if (s->json) {
        emit_object(NULL);
        emit_text("name", s->name);
    }
    for (int throttled = all ? 0 : 1; throttled < 2; throttled++)
        for (int items = 0; items < 2; items++)
            print_list(c, s, throttled, items);
    print_limits(c, s);
    if (s->json)
        emit_end();
    return code;
}

int hot_keys_print(struct cluster *c, const struct records *records, const char *name, bool json) {
    struct subject s = {.name = name, .json = json};
    struct tc_slice index = tc_slice_str(name), table = tc_slice_cut(&index, '/');
    Tercet__Pb__TableDescriptor *d = read_table(records, table);
    int code = 1;
    if (!find_subject(d, index, &s))
        fprintf(stderr, "tercet: there is no table or global index %s\n", name);
    else if (s.mode == TERCET__PB__INSIGHTS_MODE__INSIGHTS_OFF)
        code = report_insights_disabled(&s, (const char *)index.data);
    else
        code = print_subject(c, &s);
    if (d)
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return code;
}
