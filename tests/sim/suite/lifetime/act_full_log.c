/* The archive is down for days, or until the logs are full (docs/runbooks/archive-down.md). */
#include "base/probe.h"
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    STREAMS_WITHOUT_ARCHIVE_LEVEL = 4,
    ITEM_BYTES = 390000,
    PUTS = 300,        /* more than fit in the log of layout.c */
    BLOCKED_MS = 8000, /* a put that takes this long is being rejected */
};

static void stop_archiving(void) {
    life_prepare_disaster();
    life_await_backups();
    life_await_archive();
    life_stop_kind("archiver");
}

/* At lower format levels, the end of a shard waits for the archive. */
static void read_streams_without_archive(void) {
    if (life_format_level() >= STREAMS_WITHOUT_ARCHIVE_LEVEL)
        life_act_read_streams();
}

void life_act_long_outage(void) {
    stop_archiving();
    life_act_write();
    life_act_transact();
    read_streams_without_archive();
    life_skip(life.suite->swarm.streams ? 5 * LIFE_HOUR_MS : 3 * LIFE_DAY_MS); /* records expire */
    life_act_write();
    read_streams_without_archive();
    life_heal();
    life_act_read_streams();
    life_await_healing();
    life_check_tables();
}

static void start_put(struct life_call *c, const char *table, uint32_t number) {
    life_call_start(c, "PutItem",
                    "{'TableName':'%s','Item':{'k':{'N':'%u'},'n':{'N':'%u'},'v':{'S':'%*s'}}}",
                    table, number % 2, number, ITEM_BYTES, "");
}

/* Unlike life_check_table, this waits for no writes of TTL or of indexes. */
static void check_items(const struct life_table *t) {
    struct life_content content;
    char why[LIFE_WHY_BYTES];
    const uint64_t from_ms = life_now_ms();
    if (life_scan(t->name, /* index= */ -1, &content) &&
        !life_model_allows(t, (struct life_span){from_ms, life_now_ms()}, &content, why))
        suite_fail(life.suite, "table %s is wrong while the log is full: %s", t->name, why);
}

/* Reads, elections and DeleteTable work with a full log. */
static void reject_writes(const char *table) {
    struct life_call c = {.done = true};
    for (uint32_t number = 0; number < PUTS && c.done && life_ok(); number++) {
        start_put(&c, table, number);
        for (uint32_t ms = 0; ms < BLOCKED_MS && !c.done; ms += 10)
            life_sleep_ms(10);
    }
    if (c.done)
        suite_fail(life.suite, "a full log accepts writes: %.*s",
                   TC_SLICE_ARGS(tc_buf_slice(&c.response)));
    TC_PROBE("lifetime: a full log rejects writes");
    life_stop_for(life_storage_node(life_below(3)), life_below(2000));
    check_items(life_any_table());
    (void)life_drop_table(table);
    (void)life_call_wait(&c);
    life_act_write();
    life_heal();
    life_call_deinit(&c);
}

/* A restore to a time in the gap fails, and its table disappears. */
static bool restore_succeeds(const char *table, uint64_t at_ms, uint32_t expected) {
    const uint64_t since_ns = life.suite->now_ns;
    struct life_call c = {0};
    char copy[LIFE_NAME_BYTES];
    life_new_name(copy, "scratch");
    while (!life_call(&c, "RestoreTableToPointInTime",
                      "{'SourceTableName':'%s','TargetTableName':'%s','RestoreDateTime':%" PRIu64
                      "}",
                      table, copy, at_ms / 1000) &&
           !life_call_contains(&c, "TableAlreadyExists|TableInUse") &&
           life_poll(since_ns, "a restore is rejected: %.*s",
                     TC_SLICE_ARGS(tc_buf_slice(&c.response)))) {
    }
    const bool succeeds = life_restore_succeeds(copy, "gap");
    for (uint32_t write = expected - 1; succeeds && write <= expected; write++) {
        (void)life_call(&c, "GetItem",
                        "{'TableName':'%s','Key':{'k':{'N':'%u'}},'ConsistentRead':true}", copy,
                        write % 2);
        if (suite_json_u64(tc_buf_slice(&c.response), "Item.n.N") != write)
            suite_fail(life.suite, "a restored table lacks write %u", write);
    }
    if (succeeds)
        (void)life_drop_table(copy);
    life_call_deinit(&c);
    return succeeds;
}

/* Return a time at which the table has exactly the writes below `end`. */
static uint64_t put_range(const char *table, uint32_t first, uint32_t end) {
    struct life_call c = {0};
    for (uint32_t number = first; number < end; number++) {
        start_put(&c, table, number);
        (void)life_call_wait(&c);
        (void)life_call_require(&c, /* already= */ NULL);
    }
    life_call_deinit(&c);
    life_sleep_ms(2200);
    return life_now_ms() - 1100;
}

static void switch_pitr(const char *table, const char *enabled) {
    struct life_call c = {0};
    (void)life_call(
        &c, "UpdateContinuousBackups",
        "{'TableName':'%s','PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':%s}}",
        table, enabled);
    (void)life_call_require(&c, /* already= */ NULL);
    life_call_deinit(&c);
}

static void leave_gap(const char *table) {
    switch_pitr(table, "true");
    const uint64_t gap_ms = put_range(table, 0, 10);
    if (life_profile.body_bytes_max == 0) /* only a group that writes little keeps its entries */
        life_act_write();
    (void)put_range(table, 10, PUTS);
    if (life_one_in(2))
        life_stop_kind("storage");
    life_heal();
    const uint64_t since_ns = life.suite->now_ns;
    while (life_restore_point_ms() < gap_ms &&
           life_poll(since_ns, "the restore point stays before a gap"))
        life_sleep_ms(1000);
    TC_PROBE("lifetime: the archive continues after a gap");
    if (restore_succeeds(table, gap_ms, 9))
        suite_fail(life.suite, "a table is restored from entries that cannot have been archived");
    if (!restore_succeeds(table, life_now_ms(), PUTS - 1))
        suite_fail(life.suite, "a table cannot be restored after its gap: %s", life.warning);
    switch_pitr(table, "false");
    (void)life_drop_table(table);
}

void life_act_fill_log(void) {
    char table[LIFE_NAME_BYTES];
    if (life.has_filled_log) /* it takes long */
        return;
    life.has_filled_log = true;
    life_finalize_upgrade();
    life_create_scratch_table(table);
    stop_archiving();
    if (life.suite->swarm.archive_gaps)
        leave_gap(table);
    else
        reject_writes(table);
    life_await_healing();
    life_check_tables();
}
