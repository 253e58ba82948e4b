/* The view "busiest_tables": the tables and global indexes that use the most of the stores' time.
 *
 * A sample needs a report on every replica. All users therefore share the samples, and the interval
 * grows with the number of replicas. `refreshMs` is the time until the next sample is due, and
 * `periodMs` is 0 until there are two. */
#include "list.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "cluster/admin/load.h"
#include "cluster/admin/records.h"
#include "env/posix/millis.h"
#include "replicas.h"

#include <pthread.h>

enum {
    LISTED_MAX = 10,
    INTERVAL_MS_MIN = 2000,
    INTERVAL_MS_PER_REPLICA = 1,
    OVERDUE_MS_MAX = 30000, /* beyond this, a rate would not describe the present */
};

/* A sample is compared with the previous one, which view_share cannot express. */
static struct {
    struct load_meter meter;
    struct records names;
    size_t missing_stores;
    uint64_t due_ms;
} latest;
static pthread_mutex_t latest_lock = PTHREAD_MUTEX_INITIALIZER;

static int by_time(const void *a, const void *b) {
    const struct load_table *x = a, *y = b;
    return (x->load.time_percent < y->load.time_percent) -
           (x->load.time_percent > y->load.time_percent);
}

static bool has_system_leader(const struct load_meter *m) {
    for (size_t i = 0; i < m->table_count; i++)
        if (m->tables[i].table_id == SYSTEM_TABLE_ID)
            return m->tables[i].groups > 0;
    return false;
}

/* The earlier names remain if the system tables are unavailable. */
static void update_names(struct view *v) {
    struct records names = {0};
    if (!has_system_leader(&latest.meter) ||
        catalog_read(v->catalog, SYSTEM_KIND_TABLE, v->arena, &names.tables) != TC_OK)
        return;
    records_index_names(&names, &names.arena);
    names.tables = (struct catalog_records){0}; /* they end with the view */
    records_close(&latest.names);
    latest.names = names;
}

static void sample(struct view *v, uint64_t now_ms) {
    struct load_meter *m = &latest.meter;
    const Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    const struct roster_members stores = replicas_request(v, &request);
    Tercet__Pb__NodeInfoReply **reports =
        (Tercet__Pb__NodeInfoReply **)tc_arena_calloc(v->arena, stores.count + 1, sizeof(void *));
    TC_ASSERT(reports != NULL);
    latest.missing_stores = 0;
    for (size_t i = 0; i < stores.count; i++) {
        reports[i] = stores.at[i].reply;
        latest.missing_stores += reports[i] == NULL;
    }
    if (now_ms > latest.due_ms + OVERDUE_MS_MAX)
        load_meter_deinit(m);
    load_meter_sample(m, reports, stores.count, now_ms);
    uint64_t interval_ms = INTERVAL_MS_MIN; /* the first result comes soon in any cluster */
    if (m->period_ms > 0) {
        tc_sort(m->tables, m->table_count, sizeof *m->tables, by_time);
        update_names(v);
        interval_ms = max_u64(interval_ms, m->replica_count * INTERVAL_MS_PER_REPLICA);
    }
    latest.due_ms = posix_mono_ms() + interval_ms;
}

static void emit_tables(const struct load_meter *m) {
    double total_percent = 0;
    for (size_t i = 0; i < m->table_count; i++)
        total_percent += m->tables[i].load.time_percent;
    emit_array("tables");
    for (size_t i = 0; i < m->table_count && i < LISTED_MAX; i++) {
        const struct load_table *t = &m->tables[i];
        if (t->load.time_percent <= 0)
            break;
        emit_object(NULL);
        emit_text("table", records_table_name(&latest.names, t->table_id));
        emit_rounded("threads", t->load.time_percent / 100);
        emit_rounded("share", t->load.time_percent / total_percent);
        emit_rounded("readUnits", t->load.reads);
        emit_rounded("writeUnits", t->load.writes);
        emit_end();
    }
    emit_end();
}

tc_err view_busiest_tables(struct view *v) {
    pthread_mutex_lock(&latest_lock);
    const uint64_t now_ms = posix_mono_ms();
    if (now_ms >= latest.due_ms)
        sample(v, now_ms);
    emit_object(NULL);
    emit_uint("periodMs", latest.meter.period_ms);
    emit_uint("refreshMs", latest.due_ms - now_ms);
    emit_uint("missingStores", latest.missing_stores);
    emit_tables(&latest.meter);
    emit_end();
    pthread_mutex_unlock(&latest_lock);
    return TC_OK;
}
