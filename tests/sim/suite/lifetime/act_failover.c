/* A failover. The first region crashes in the middle of its work, clients rewrite items in the
 * second one, and the first one returns. Nothing from before the crash may replace a rewrite. */
#include "base/minmax.h"
#include "base/probe.h"
#include "core/cluster/format_levels.h"
#include "core/global/version.h"
#include "sim/suite/client/client.h"
#include "sim/suite/global/regions.h"
#include "sim/suite/lifetime/vectors.h"

enum {
    REMOTE = 1,
    REQUEST_KEYS = 2,
    REQUESTS = LIFE_KEYS / REQUEST_KEYS,
    EXPIRY_MS = 4000, /* until an item is due and the floor has passed it */
    LEVEL_MS = 3000,  /* until the stores know a new format level */
    JOB_MS = 1500,    /* about as long as a restore, export or import runs */
    BACKUPS_MAX = 6,
};

/* A write of consecutive keys that the crash may interrupt. It is not retried. */
struct request {
    uint32_t first, count;
    struct life_item item;
    bool is_transaction; /* it also writes the key `first` of the primary table */
    bool is_acknowledged;
};

static struct failover {
    struct life_table *table;
    struct life_table *primary; /* decides the transactions, so that `table` has their locks */
    struct request requests[REQUESTS];
    uint32_t sent, responses;
    uint32_t jobs_awaited; /* the crash follows the start of this many more jobs */
    uint64_t sent_ms;
    struct life_call index_call, backup_call;
    struct life_backup backup;
} failover;

static struct life_item draw_item(void) {
    struct life_item item = {.stamp = ++life.stamps};
    for (unsigned i = 0; i < LIFE_INDEXES; i++)
        item.attributes[i] = (uint8_t)life_below(LIFE_STRINGS + 1);
    return item;
}

static void append_write(struct tc_buf *b, const struct life_table *t, uint32_t key,
                         const struct life_item *item) {
    suite_json_append(b, "{'TableName':'%s','%s':", t->name, item->stamp ? "Item" : "Key");
    if (item->stamp)
        life_item_write(b, key, item);
    else
        life_key_write(b, key);
    suite_json_append(b, "}");
}

/* Put or delete an item in the current region. */
static struct life_change write_item(uint32_t key, struct life_item item) {
    struct life_call c = {0};
    struct tc_buf b = {0};
    life_sometimes_add_body(failover.table, key, &item);
    append_write(&b, failover.table, key, &item);
    life_call_start(&c, item.stamp ? "PutItem" : "DeleteItem", "%.*s",
                    TC_SLICE_ARGS(tc_buf_slice(&b)));
    (void)life_call_require(&c, NULL);
    life_call_deinit(&c);
    tc_buf_deinit(&b);
    return (struct life_change){.key = key, .item = item, .span = c.span};
}

/* ---- long operations */

static void start_expiry(void) {
    for (uint32_t key = life_below(2); key < LIFE_KEYS; key += 2) {
        struct life_item item = draw_item();
        item.expires_s = life_now_ms() / 1000 + 1 + life_below(2);
        life_model_record(failover.table, write_item(key, item));
    }
    life_sleep_ms(life_below(EXPIRY_MS));
}

static void start_index_change(struct life_table *t) {
    const unsigned index = life_draw_changed_index(t);
    t->indexes ^= 1U << index;
    life_request_index(&failover.index_call, t->name, index, t->indexes >> index & 1);
}

static void start_backup(const struct life_table *t) {
    failover.backup = (struct life_backup){.table = t, .indexes = t->indexes};
    life_new_table_name(failover.backup.name, "backup");
    life_call_start(&failover.backup_call, "CreateBackup", "{'TableName':'%s','BackupName':'%s'}",
                    t->name, failover.backup.name);
}

static void start_operations(struct life_table *t) {
    if (t->ttl_since_ms != 0 && life_one_in(2))
        start_expiry();
    if (life_one_in(3))
        life_act_split();
    else if (life_one_in(3))
        life_act_merge();
    if (life_one_in(4))
        start_index_change(t);
    else if (life_one_in(3) && life.backup_count < BACKUPS_MAX)
        start_backup(t);
}

static void finish_operations(const struct life_table *t) {
    if (failover.index_call.operation && life_call_require(&failover.index_call, "Exception"))
        life_await_indexes(t->name, t->indexes);
    if (failover.backup_call.operation && life_call_require(&failover.backup_call, NULL)) {
        failover.backup.span = failover.backup_call.span;
        life_add_backup(&failover.backup);
    }
    life_call_deinit(&failover.index_call);
    life_call_deinit(&failover.backup_call);
}

/* ---- interrupted writes */

static void on_response(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct request *q = user;
    q->is_acknowledged = outcome == OUTCOME_OK && !suite_contains(body, "PutRequest");
    failover.responses++;
    if (suite_contains(body, "ValidationException") ||
        suite_contains(body, "SerializationException"))
        suite_fail(life.suite, "a write was rejected with %.*s", TC_SLICE_ARGS(body));
}

/* Some transactions delete their last item. */
static struct life_item written_item(const struct request *q, uint32_t key) {
    const bool deletes = q->is_transaction && key != q->first && q->item.stamp % 3 == 0;
    return deletes ? (struct life_item){0} : q->item;
}

static void append_transaction(struct tc_buf *b, const struct request *q) {
    suite_json_append(b, "{'TransactItems':[{'Put':");
    append_write(b, failover.primary, q->first, &q->item);
    for (uint32_t i = 0; i < q->count; i++) {
        const struct life_item item = written_item(q, q->first + i);
        suite_json_append(b, "},{'%s':", item.stamp ? "Put" : "Delete");
        append_write(b, failover.table, q->first + i, &item);
    }
    suite_json_append(b, "}]}");
}

static void append_batch(struct tc_buf *b, const struct request *q) {
    suite_json_append(b, "{'RequestItems':{'%s':[", failover.table->name);
    for (uint32_t i = 0; i < q->count; i++) {
        suite_json_append(b, "%s{'PutRequest':{'Item':", i ? "," : "");
        life_item_write(b, q->first + i, &q->item);
        suite_json_append(b, "}}");
    }
    suite_json_append(b, "]}}");
}

static void append_update(struct tc_buf *b, const struct request *q) {
    suite_json_append(b, "{'TableName':'%s','Key':", failover.table->name);
    life_key_write(b, q->first);
    suite_json_append(b, ",'AttributeUpdates':{");
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++) {
        if (i == LIFE_PARTITION_KEY || i == LIFE_SORT_KEY)
            continue;
        const bool has = life_item_has(&q->item, i);
        suite_json_append(b, "%s%s:{%s", i ? "," : "", life_attribute_json(i),
                          has ? "'Value':" : "'Action':'DELETE'");
        if (has)
            (void)life_value_write(b, i, q->first, &q->item);
        suite_json_append(b, "}");
    }
    suite_json_append(b, "}}");
}

static void send_request(void) {
    struct request *q = &failover.requests[failover.sent];
    struct tc_buf b = {0};
    const char *operation = "PutItem";
    *q = (struct request){
        .first = failover.sent++ * REQUEST_KEYS, .count = REQUEST_KEYS, .item = draw_item()};
    q->is_transaction = !life_one_in(3);
    if (q->is_transaction) {
        operation = "TransactWriteItems";
        append_transaction(&b, q);
    } else if (life_one_in(2)) {
        operation = "BatchWriteItem";
        append_batch(&b, q);
    } else {
        q->count = 1;
        life_sometimes_add_body(failover.table, q->first, &q->item);
        if (life_one_in(2)) {
            operation = "UpdateItem";
            append_update(&b, q);
        } else {
            append_write(&b, failover.table, q->first, &q->item);
        }
    }
    suite_call(life.suite, operation, tc_buf_slice(&b), on_response, q);
    tc_buf_deinit(&b);
}

static void await_responses(uint32_t count) {
    const uint64_t until_ns = life.suite->now_ns + LIFE_TIMEOUT_NS;
    while (failover.responses < count && suite_step(life.suite, until_ns)) {
    }
    if (failover.responses < count)
        suite_fail(life.suite, "some requests neither completed nor timed out");
}

/* When one request ends, the others are in different steps. */
static void crash_during_writes(void) {
    failover.sent_ms = life_now_ms();
    for (uint32_t n = REQUESTS - life_below(REQUESTS / 2); n > 0 && life_ok(); n--) {
        send_request();
        life_sleep_ms(life_below(3));
    }
    await_responses(1 + life_below(max_u64(failover.sent, 1)));
    life_stop_kind(NULL);
    await_responses(failover.sent);
}

/* The items show which writes took effect. A transaction's first item speaks for all of them. */
static void record_outcomes(void) {
    struct life_content content;
    if (!life_scan(failover.table->name, -1, &content))
        return;
    for (const struct request *q = failover.requests; q < failover.requests + failover.sent; q++)
        for (uint32_t key = q->first; key < q->first + q->count; key++) {
            const struct life_change change = {.key = key,
                                               .request = q->is_transaction ? q->item.stamp : 0,
                                               .item = written_item(q, key),
                                               .span = {failover.sent_ms, life_now_ms()}};
            if (!q->is_acknowledged &&
                content.items[q->is_transaction ? q->first : key].stamp != q->item.stamp)
                continue;
            life_model_record(failover.table, change);
            if (q->is_transaction && key == q->first)
                life_model_record(failover.primary, change);
            if (!q->is_acknowledged)
                TC_PROBE("lifetime: a write without a response survives the crash of its region");
        }
}

/* ---- the failover */

static size_t rewrite_remotely(struct life_change ret_changes[LIFE_KEYS]) {
    size_t count = 0;
    life_sleep_ms(2 * LIFE_CLOCK_ERROR_MS + life_below(500));
    REGIONS_IN(REMOTE) {
        for (uint32_t key = 0; key < LIFE_KEYS; key++)
            if (!life_one_in(4))
                ret_changes[count++] =
                    write_item(key, life_one_in(5) ? (struct life_item){0} : draw_item());
    }
    return count;
}

/* The links stay cut until the outcomes are known, because the rewrites would hide them. */
static void restart_first_region(void) {
    struct suite *s = life.suite;
    s->regions[0].cut_until_ns[REMOTE] = s->regions[REMOTE].cut_until_ns[0] = UINT64_MAX;
    life_heal();
    record_outcomes();
    s->regions[0].cut_until_ns[REMOTE] = s->regions[REMOTE].cut_until_ns[0] = 0;
}

static void fail_over_and_return(void) {
    struct life_table *t = failover.table;
    struct life_change rewrites[LIFE_KEYS];
    life_sleep_ms(life_below(1000) >> life_below(8));
    crash_during_writes();
    const size_t count = rewrite_remotely(rewrites);
    restart_first_region();
    const uint64_t linked_ms = life_now_ms();
    life_await_replica(t);
    for (size_t i = 0; i < count; i++) {
        rewrites[i].span = (struct life_span){linked_ms, life_now_ms()};
        life_model_record(t, rewrites[i]);
    }
}

void life_job_accepted(void) {
    if (failover.jobs_awaited == 0 || --failover.jobs_awaited > 0)
        return;
    life_sleep_ms(life_below(JOB_MS));
    fail_over_and_return();
    TC_PROBE("lifetime: a failover follows the start of a job");
}

/* Return false if the job did not start, so that there was no failover. */
static bool fail_over_during_job(void) {
    static const struct {
        void (*act)(void);
        uint32_t jobs;
    } choices[] = {
        {life_act_restore_backup, 1},
        {life_act_restore_point, 1},
        {life_act_export_import, 1},
        {life_act_export_import, 2},
    };
    const size_t i = life_below(sizeof choices / sizeof choices[0]);
    if (choices[i].act != life_act_restore_backup && failover.table->pitr_since_ms == 0)
        life_switch_pitr(failover.table, /* enable= */ true);
    failover.jobs_awaited = choices[i].jobs;
    choices[i].act();
    const bool has_failed_over = failover.jobs_awaited == 0;
    failover.jobs_awaited = 0;
    return has_failed_over;
}

void life_act_fail_over(void) {
    if (life.table_count == 1)
        life_act_create_table();
    const size_t at = life_below(life.table_count);
    struct life_table *t = life.tables[at];
    failover = (struct failover){.table = t, .primary = life.tables[(at + 1) % life.table_count]};
    REGIONS_EACH(regions_all()) {
        life_heal();
    }
    if (life_profile.first_level < FORMAT_LEVEL_DELAYED_VERSIONS) {
        life_finalize_upgrade();
        life_sleep_ms(LEVEL_MS);
    }
    life_add_replica(t);
    life_check_table(t);
    if (!life_one_in(3) || !fail_over_during_job()) {
        start_operations(t);
        fail_over_and_return();
    }
    finish_operations(t);
    life_check_table(t);
    life_check_table(failover.primary);
    TC_PROBE("lifetime: the first region returns after a failover");
}
