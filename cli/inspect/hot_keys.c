#include "hot_keys.h"

#include "cluster/admin/hot_keys.h"
#include "cluster/emit/emit.h"
#include "schema/change.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* The table or global index that is being reported on. */
struct subject {
    const char *name; /* as it was given */
    struct hot_subject hot;
    bool json;
};

static void print_list(struct hot_reports reports, const struct hot_subject *s, bool throttled,
                       bool items) {
    struct hot_list l = hot_keys_collect(reports, s, throttled, items);
    if (l.count || !items)
        printf("\n%7s %10s  %s %s\n", "SHARE", "PER SECOND", throttled ? "THROTTLED" : "ACCESSED",
               items ? "PARTITION KEY/SORT KEY" : "PARTITION KEY");
    if (l.count == 0 && !items)
        printf("%7s\n", "none");
    for (size_t i = 0; i < l.count; i++) {
        struct tc_buf text = {0};
        hot_keys_append_text(s, l.keys[i].key, &text);
        printf("%6.1f%% %10.2f  %s\n", l.keys[i].percent, l.keys[i].per_s, (char *)text.data);
        tc_buf_deinit(&text);
    }
    free(l.keys);
}

static void print_limits(const struct cluster *c, const struct subject *s) {
    uint64_t table = 0, partition = 0, node = 0;
    for (size_t i = 0; i < c->storage_count; i++)
        for (size_t k = 0; c->reports[i] && k < c->reports[i]->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = c->reports[i]->replicas[k];
            if (r->partition == NULL || r->partition->table_id != s->hot.table_id)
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
    bool all = s->hot.mode != TERCET__PB__INSIGHTS_MODE__INSIGHTS_THROTTLED;
    int code = cluster_request_key_reports(c, s->hot.table_id) == c->storage_count ? 0 : 1;
    const struct hot_reports reports = {c->reports, c->storage_count};
    if (s->json) {
        emit_object(NULL);
        emit_text("name", s->name);
        hot_keys_emit(reports, &s->hot);
    } else {
        for (int throttled = all ? 0 : 1; throttled < 2; throttled++)
            for (int items = 0; items < 2; items++)
                print_list(reports, &s->hot, throttled, items);
    }
    print_limits(c, s);
    if (s->json)
        emit_end();
    return code;
}

int hot_keys_print(struct cluster *c, const struct records *records, const char *name, bool json) {
    struct subject s = {.name = name, .json = json};
    struct tc_slice index = tc_slice_str(name), table = tc_slice_cut(&index, '/');
    Tercet__Pb__TableDescriptor *d = NULL;
    struct tc_arena arena = {0};
    tc_err err = TC_ENOTFOUND;
    for (size_t i = 0; i < records->tables.count; i++)
        if (tc_slice_eq(records->tables.at[i].name, table))
            err = catalog_decode_table(&records->tables.at[i], &arena, &d);
    int code = 1;
    if (err == TC_ECORRUPT)
        fprintf(stderr, "tercet: the record of table '%.*s' is damaged\n", TC_SLICE_ARGS(table));
    else if (!hot_keys_find_subject(d, index, &s.hot))
        fprintf(stderr, "tercet: there is no table or global index %s\n", name);
    else if (index.len > 0 && schema_find_index(d, index)->vector)
        fprintf(stderr,
                "tercet: %s is a vector index, which has no Contributor Insights. Run `tercet hot` "
                "without a name to see its busy partitions.\n",
                name);
    else if (s.hot.mode == TERCET__PB__INSIGHTS_MODE__INSIGHTS_OFF)
        code = report_insights_disabled(&s, (const char *)index.data);
    else
        code = print_subject(c, &s);
    tc_arena_deinit(&arena);
    return code;
}
