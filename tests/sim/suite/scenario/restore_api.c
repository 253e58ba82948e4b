#include "sim/suite/admin/query.h"
#include "sim/suite/client/client.h"
#include "sim/suite/client/table.h"
#include "sim/suite/scenario/restore_private.h"

#include <stdio.h>
#include <string.h>

#define RETRY_NS (300 * SUITE_MS)
#define PAUSE_NS (5 * SUITE_S)
#define END_NS   (180 * SUITE_S)

enum {
    AGE_MS = 8000, /* the API accepts times at least 5 s old, by the router's clock */
};

static struct round {
    bool running;
    bool pitr_was_reset; /* recovery was switched off and on */
    uint32_t number, done;
    uint64_t at_ms;
    uint64_t scan_ns; /* when the last Scan was sent */
    uint32_t table;   /* the table being worked on */
    char names[LEDGER_TABLES][24];
    struct ledger_state state;
} current;

static void begin_round(struct suite *s, void *arg);
static void call_on_table(struct suite *s, const char *operation, const char *rest,
                          suite_call_fn done);

static void pause_then(struct suite *s, suite_fn fn) {
    suite_after(s, RETRY_NS, fn, NULL);
}

/* Advance to the next table. Return false after the last one. */
static bool next_table(void) {
    current.table = (current.table + 1) % LEDGER_TABLES;
    return current.table != 0;
}

/* ---- the end of a round */

static void delete_table(struct suite *s, void *arg);

static void on_deleted(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct suite *s = user;
    (void)body;
    if (outcome == OUTCOME_UNKNOWN || suite_contains(body, "ResourceInUse")) {
        pause_then(s, delete_table);
    } else if (next_table()) {
        delete_table(s, NULL);
    } else {
        current.running = false;
        suite_after(s, PAUSE_NS, begin_round, NULL);
    }
}

static void delete_table(struct suite *s, void *arg) {
    (void)arg;
    call_on_table(s, "DeleteTable", "", on_deleted);
}

/* ---- scanning the restored tables */

static void scan_table(struct suite *s, void *arg);

static void on_scanned(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct suite *s = user;
    const bool is_short = outcome == OUTCOME_OK && suite_contains(body, "LastEvaluatedKey");
    if (is_short && s->now_ns - current.scan_ns < SUITE_PAGE_TIME_LIMIT_MS * SUITE_MS)
        suite_fail(s, "a restored table has more than one page");
    if (outcome != OUTCOME_OK || is_short) {
        pause_then(s, scan_table);
        return;
    }
    suite_ledger_read(&current.state, current.table, body);
    if (next_table()) {
        scan_table(s, NULL);
        return;
    }
    suite_restore_record(s, current.at_ms, "through the API", &current.state);
    current.done++;
    delete_table(s, NULL);
}

static void scan_table(struct suite *s, void *arg) {
    (void)arg;
    current.scan_ns = s->now_ns;
    call_on_table(s, "Scan", ",\"ConsistentRead\":true", on_scanned);
}

static void on_table_active(struct suite *s) {
    if (next_table())
        suite_table_await(s, current.names[current.table], on_table_active);
    else
        scan_table(s, NULL);
}

/* ---- requesting the restores */

static void restore_table(struct suite *s, void *arg);

static void on_restore_response(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct suite *s = user;
    bool accepted = outcome == OUTCOME_OK || suite_contains(body, "TableAlreadyExists") ||
                    suite_contains(body, "TableInUse");
    if (!accepted && outcome == OUTCOME_UNKNOWN) {
        pause_then(s, restore_table);
    } else if (!accepted && current.table == 0) { /* the router's clock may be wrong */
        suite_trace(s, "restore: %.*s", (int)body.len, (const char *)body.data);
        current.running = false;
        pause_then(s, begin_round);
    } else if (!accepted || next_table()) {
        pause_then(s, restore_table);
    } else {
        suite_table_await(s, current.names[0], on_table_active);
    }
}

static void restore_table(struct suite *s, void *arg) {
    struct tc_buf b = {0};
    (void)arg;
    suite_client_json(&b,
                      "{\"SourceTableName\":\"%s\",\"TargetTableName\":\"%s\","
                      "\"RestoreDateTime\":%lu.%03lu}",
                      suite_ledger_table(current.table), current.names[current.table],
                      (unsigned long)(current.at_ms / 1000), (unsigned long)(current.at_ms % 1000));
    suite_call(s, "RestoreTableToPointInTime", tc_buf_slice(&b), on_restore_response, s);
    tc_buf_deinit(&b);
}

/* ---- rounds */

/* Send a request for the current restored table. */
static void call_on_table(struct suite *s, const char *operation, const char *rest,
                          suite_call_fn done) {
    struct tc_buf b = {0};
    suite_client_json(&b, "{\"TableName\":\"%s\"%s}", current.names[current.table], rest);
    suite_call(s, operation, tc_buf_slice(&b), done, s);
    tc_buf_deinit(&b);
}

static void begin_round(struct suite *s, void *arg) {
    (void)arg;
    if (s->faults_ended && current.done > 0)
        return;
    if (current.number == 1 && s->seed % 2 == 0 && !current.pitr_was_reset && !s->faults_ended) {
        current.pitr_was_reset = true;
        suite_restore_reset_pitr(s);
    }
    uint64_t at_ms = suite_restore_draw(s, AGE_MS);
    if (at_ms == 0) {
        pause_then(s, begin_round);
        return;
    }
    current = (struct round){.running = true,
                             .number = current.number + 1,
                             .done = current.done,
                             .pitr_was_reset = current.pitr_was_reset,
                             .at_ms = at_ms};
    for (uint32_t i = 0; i < LEDGER_TABLES; i++)
        snprintf(current.names[i], sizeof current.names[i], "back%u-%u", current.number, i);
    restore_table(s, NULL);
}

void suite_restore_api_begin(struct suite *s) {
    current = (struct round){0};
    begin_round(s, NULL);
}

static bool is_over(struct suite *s) {
    (void)s;
    return !current.running && current.done > 0;
}

void suite_restore_api_end(struct suite *s) {
    if (!suite_run_until(s, END_NS, is_over))
        suite_fail(s, "the restore to %lu did not finish after the faults ended",
                   (unsigned long)current.at_ms);
}
