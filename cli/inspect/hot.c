/* `tercet hot`: partitions that are asked for much of what one can give, and for which keys. */
#include "core/heat/heat.h"
#include "cli/commands.h"
#include "admin/groups.h"
#include "hot_keys.h"
#include "cli/common/json.h"
#include "proto/bytes.h"
#include "admin/records.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static const char usage[] =
    "usage: tercet hot [options]   partitions near their limit, and the keys they are asked for\n"
    "       tercet hot TABLE[/INDEX] [options]   the keys that a table or global index is asked "
    "for "
    "most,\n"
    "                             and those refused most for want of throughput. Its Contributor\n"
    "                             Insights must be on\n"
    "\n"
    "  LOAD      what clients ask for, in percent of what one partition gives (1,000 write or "
    "3,000\n"
    "            read units a second); refused requests count\n"
    "  REFUSED   requests since the replica was opened that found no capacity\n"
    "  TOP KEY   asked for most often, with its share; partition key / sort key\n"
    "  THEN      from 80 % on for ten seconds a partition is split where that halves its load. It "
    "is\n"
    "            left as it is when a single item is hot, or when the load moves on through the "
    "keys\n"
    "            (timestamps as sort keys): spread such writes over several partition keys\n\n";

enum {
    SHOWN_PERMILLE = 100,
};

/* ---- rows */

static const char *then_text(const Tercet__Pb__ReplicaInfo *r) {
    static const char *const texts[] = {
        [HEAT_SPLITS + 1] = "is split",
        [HEAT_FRONT + 1] = "stays: the load moves on through the keys",
        [HEAT_ITEM + 1] = "stays: one item is hot",
    };
    const char *text = r->split_kind < sizeof texts / sizeof texts[0] ? texts[r->split_kind] : NULL;
    return text ? text : "";
}

static void print_row(const struct cluster *c, const struct records *records,
                      const Tercet__Pb__ReplicaInfo *r, bool first) {
    const char *name = records_table_name(records, r->partition->table_id);
    char key[GROUPS_KEY_TEXT_BYTES] = "";
    if (r->top_key.len)
        groups_key_text(proto_slice(r->top_key), key);
    if (!c->json) {
        printf("%-24s %7" PRIu64 " %5.0f%% %9" PRIu64 "  %3.0f%% %-32s %s\n", name,
               r->partition->group_id, r->load_permille / 10.0, r->throttled,
               r->top_permille / 10.0, key, then_text(r));
        return;
    }
    printf("%s\n {\"table\":", first ? "" : ",");
    json_text(name);
    printf(",\"gid\":%" PRIu64 ",\"load_percent\":%.1f,\"refused\":%" PRIu64
           ",\"top_percent\":%.1f,\"top_key\":",
           r->partition->group_id, r->load_permille / 10.0, r->throttled, r->top_permille / 10.0);
    json_text(key);
    printf(",\"then\":");
    json_text(then_text(r));
    printf("}");
}

static int by_load(const void *a, const void *b) {
    const Tercet__Pb__ReplicaInfo *x = *(Tercet__Pb__ReplicaInfo *const *)a,
                                  *y = *(Tercet__Pb__ReplicaInfo *const *)b;
    return (x->load_permille < y->load_permille) - (x->load_permille > y->load_permille);
}

static void print_all(const struct cluster *c, const struct groups *g,
                      const struct records *records) {
    const Tercet__Pb__ReplicaInfo **hot = calloc(g->count + 1, sizeof(void *));
    size_t count = 0;
    for (size_t i = 0; hot && i < g->count; i++)
        if (g->at[i].busiest->load_permille >= SHOWN_PERMILLE)
            hot[count++] = g->at[i].busiest;
    if (count)
        qsort(hot, count, sizeof(void *), by_load);
    printf(c->json ? "[" : "%-24s %7s %6s %9s  %-37s %s\n", "TABLE", "GROUP", "LOAD", "REFUSED",
           "TOP KEY", "THEN");
    for (size_t i = 0; i < count; i++)
        print_row(c, records, hot[i], i == 0);
    if (c->json)
        printf("\n]\n");
    else if (count == 0)
        printf("none: every partition is asked for less than a tenth of what it can give\n");
    free(hot);
}

int ctl_hot(int argc, char **argv) {
    return records_report_of(argc, argv, usage, print_all, hot_keys_print);
}
