/* Actions that need point-in-time recovery (PITR): restores to a time, exports and imports. */
#include "sim/suite/lifetime/object_store.h"
#include "sim/suite/lifetime/vectors.h"
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>

#define SECONDS        "%" PRIu64 ".%03u"
#define SECONDS_OF(ms) (ms) / 1000, (unsigned)((ms) % 1000)

enum {
    POINTS_MAX = 6,
    MARGIN_MS = 300000, /* the start of a full window moves while a request is retried */
};

void life_switch_pitr(struct life_table *t, bool enable) {
    struct life_call c = {0};
    t->pitr_days = life_one_in(3) ? 1 + life_below(LIFE_RETENTION_DAYS) : LIFE_RETENTION_DAYS;
    char setting[48] = "false";
    if (enable)
        snprintf(setting, sizeof setting, "true,'RecoveryPeriodInDays':%u", t->pitr_days);
    life_call_start(&c, "UpdateContinuousBackups",
                    "{'TableName':'%s','PointInTimeRecoverySpecification':"
                    "{'PointInTimeRecoveryEnabled':%s}}",
                    t->name, setting);
    (void)life_call_require(&c, NULL);
    t->pitr_since_ms = enable ? c.span.until_ms : 0;
    life_call_deinit(&c);
}

void life_act_switch_pitr(void) {
    struct life_table *t = life_any_table();
    if (t->pitr_since_ms == 0 || life_one_in(3))
        life_switch_pitr(t, t->pitr_since_ms == 0);
}

static struct life_table *any_table_with_pitr(void) {
    size_t first = life_below(life.table_count);
    for (size_t i = 0; i < life.table_count; i++)
        if (life.tables[(first + i) % life.table_count]->pitr_since_ms)
            return life.tables[(first + i) % life.table_count];
    return NULL;
}

/* The restorable times: from the earliest one that the API reports, which must cover the configured
 * period, to the present. */
static struct life_span read_window(const struct life_table *t) {
    struct life_call c = {0};
    struct life_span window;
    uint64_t since_ns = life.suite->now_ns;
    do {
        life_call_start(&c, "DescribeContinuousBackups", "{'TableName':'%s'}", t->name);
        (void)life_call_require(&c, NULL);
        struct tc_slice d =
            life_call_get(&c, "ContinuousBackupsDescription.PointInTimeRecoveryDescription");
        window = (struct life_span){suite_json_ms(d, "EarliestRestorableDateTime"),
                                    c.span.from_ms - LIFE_CLOCK_ERROR_MS};
    } while (window.from_ms > window.until_ms &&
             life_poll(since_ns, "the PITR window of %s stays empty", t->name));
    uint64_t oldest_ms = life_now_ms() - t->pitr_days * LIFE_DAY_MS;
    uint64_t promised_ms = oldest_ms > t->pitr_since_ms ? oldest_ms : t->pitr_since_ms;
    if (window.from_ms == 0 || window.from_ms > promised_ms + 2000)
        suite_fail(life.suite, "the PITR window of %s begins at %" PRIu64 ", not at %" PRIu64,
                   t->name, window.from_ms, promised_ms);
    if (window.from_ms < oldest_ms + MARGIN_MS)
        window.from_ms = oldest_ms + MARGIN_MS;
    life_call_deinit(&c);
    return window;
}

/* A random change within the window; NULL if there is none. */
static const struct life_change *draw_change(const struct life_table *t, struct life_span window,
                                             bool transaction) {
    size_t count, seen = 0;
    const struct life_change *all = life_model_changes(t, &count), *found = NULL;
    for (size_t i = 0; i < count; i++)
        if (all[i].span.from_ms >= window.from_ms && all[i].span.until_ms <= window.until_ms &&
            all[i].span.from_ms <= all[i].span.until_ms && (all[i].request != 0) == transaction &&
            life_below(++seen) == 0)
            found = &all[i];
    return found;
}

/* Mostly a time at which a write was in flight; otherwise an end of the window or any time in it.
 */
static uint64_t draw_time(const struct life_table *t) {
    struct life_span window = read_window(t);
    const struct life_change *c = life_one_in(4) ? NULL : draw_change(t, window, true);
    if (c == NULL && life_one_in(2))
        c = draw_change(t, window, false);
    if (!life_ok() || (c == NULL && life_one_in(2)))
        return life_one_in(3) ? window.until_ms : window.from_ms;
    struct life_span span = c ? c->span : window;
    if (c && life_one_in(2)) /* a transaction holds its locks during the second half */
        span.from_ms += (span.until_ms - span.from_ms) / 2;
    return tc_prng_between(&life.prng, span.from_ms, span.until_ms);
}

static void restore_point(struct life_table *t) {
    struct life_call c = {0};
    char name[LIFE_NAME_BYTES], origin[LIFE_WHY_BYTES];
    uint64_t at_ms = draw_time(t);
    life_new_table_name(name, "restored");
    snprintf(origin, sizeof origin, "from %s at %" PRIu64, t->name, at_ms);
    life_call_start(&c, "RestoreTableToPointInTime",
                    "{'SourceTableName':'%s','TargetTableName':'%s','RestoreDateTime':" SECONDS "}",
                    t->name, name, SECONDS_OF(at_ms));
    (void)life_call_require(&c, "InUse|AlreadyExists");
    life_job_accepted();
    life_check_copy(name, origin, t, (struct life_span){at_ms, at_ms}, t->indexes);
    life_call_deinit(&c);
}

void life_restore_points(struct life_table *t) {
    struct life_span window = read_window(t);
    int count = draw_change(t, window, /* transaction= */ true) ? POINTS_MAX : 1;
    for (int i = 0; i < count && life_ok(); i++)
        restore_point(t);
}

void life_act_restore_point(void) {
    struct life_table *t = any_table_with_pitr();
    if (t)
        restore_point(t);
}

/* ---- exports and imports; kind is "Export" or "Import" */

/* Wait for the job whose description the response in c contains, under the member `description`.
 * Return false if the bucket has refused the job. */
static bool await_job(struct life_call *c, const char *kind, const char *description) {
    char operation[32], arn[32], status[32];
    (void)life_call_require(c, NULL);
    life_job_accepted();
    uint64_t since_ns = life.suite->now_ns;
    snprintf(operation, sizeof operation, "Describe%s", kind);
    snprintf(arn, sizeof arn, "%sArn", kind);
    snprintf(status, sizeof status, "%sStatus", kind);
    while (life_call_require(c, NULL) &&
           suite_json_is(life_call_get(c, description), status, "IN_PROGRESS") &&
           life_poll(since_ns, "%s does not finish", kind))
        life_call_start(c, operation, "{'%s':'%.*s'}", arn,
                        TC_SLICE_ARGS(suite_json_get(life_call_get(c, description), arn)));
    if (life_job_was_refused(c))
        return false;
    if (!suite_json_is(life_call_get(c, description), status, "COMPLETED"))
        suite_fail(life.suite, "%s failed: %.*s", kind, TC_SLICE_ARGS(tc_buf_slice(&c->response)));
    return true;
}

/* A ClientToken is valid only while its import runs. If a retry came later, describe the import
 * that created the table. */
static void find_ended_import(struct life_call *c, const char *table) {
    if (!life_call_require(c, "Table already exists") || c->ok)
        return;
    life_call_start(c, "DescribeTable", "{'TableName':'%s'}", table);
    (void)life_call_require(c, NULL);
    life_call_start(c, "ListImports", "{'TableArn':'%.*s','PageSize':1}",
                    TC_SLICE_ARGS(life_call_get(c, "Table.TableArn")));
    (void)life_call_require(c, NULL);
    struct tc_slice list = life_call_get(c, "ImportSummaryList");
    struct tc_slice summary = list.len > 2 ? tc_slice(list.data + 1, list.len - 2) : list;
    life_call_start(c, "DescribeImport", "{'ImportArn':'%.*s'}",
                    TC_SLICE_ARGS(suite_json_get(summary, "ImportArn")));
}

void life_act_export_import(void) {
    struct life_table *t = any_table_with_pitr();
    struct life_call c = {0};
    struct tc_buf definition = {0};
    char name[LIFE_NAME_BYTES], table[LIFE_NAME_BYTES], origin[LIFE_WHY_BYTES];
    if (t == NULL)
        return;
    uint64_t at_ms = draw_time(t);
    life_new_name(name, "export");
    snprintf(origin, sizeof origin, "from an export of %s at %" PRIu64, t->name, at_ms);
    life_call_start(&c, "DescribeTable", "{'TableName':'%s'}", t->name);
    (void)life_call_require(&c, NULL);
    life_job_begin();
    life_call_start(&c, "ExportTableToPointInTime",
                    "{'TableArn':'%.*s','S3Bucket':'exports','S3Prefix':'%s','ClientToken':'%s',"
                    "'ExportTime':" SECONDS "}",
                    TC_SLICE_ARGS(life_call_get(&c, "Table.TableArn")), name, name,
                    SECONDS_OF(at_ms));
    if (!await_job(&c, "Export", "ExportDescription")) {
        life_call_deinit(&c);
        return;
    }
    struct tc_slice directory = life_call_get(&c, "ExportDescription.ExportManifest");
    while (directory.len > 0 && directory.data[directory.len - 1] != '/')
        directory.len--;
    life_new_table_name(table, "imported");
    const unsigned indexes = life_importable_indexes(t);
    life_table_definition(&definition, table, indexes);
    life_job_begin();
    life_call_start(&c, "ImportTable",
                    "{'S3BucketSource':{'S3Bucket':'exports','S3KeyPrefix':'%.*sdata/'},"
                    "'InputFormat':'DYNAMODB_JSON','InputCompressionType':'GZIP',"
                    "'ClientToken':'%s','TableCreationParameters':%.*s}",
                    TC_SLICE_ARGS(directory), name, TC_SLICE_ARGS(tc_buf_slice(&definition)));
    find_ended_import(&c, table);
    if (await_job(&c, "Import", "ImportTableDescription"))
        life_check_copy(table, origin, t, (struct life_span){at_ms, at_ms}, indexes);
    tc_buf_deinit(&definition);
    life_call_deinit(&c);
}
