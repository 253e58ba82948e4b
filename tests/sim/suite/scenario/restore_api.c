#include "sim/suite/admin/query.h"
#include "sim/suite/client/client.h"
#include "sim/suite/client/table.h"
#include "sim/suite/scenario/restore_private.h"

#include <stdio.h>
#include <string.h>

#define AGAIN_NS (300 * SUITE_MS)
#define PAUSE_NS (5 * SUITE_S)
#define END_NS   (180 * SUITE_S)

enum {
    AGE_MS = 8000, /* the latest moment that can be asked for is 5 s old, by a router's clock */
};

static struct turn {
    bool lives;
    bool forgot; /* recovery was switched off and on */
    uint32_t number, done;
    uint64_t at_ms;
    uint32_t table; /* the one that is dealt with */
    char names[LEDGER_TABLES][24];
    struct ledger_state state;
} turn;

static void begin(struct suite *s, void *arg);
static void step(struct suite *s, const char *operation, const char *rest, suite_call_fn done);

static bool has(struct tc_slice in, const char *text) {
    return in.len && memmem(in.data, in.len, text, strlen(text)) != NULL;
}

static void pause_then(struct suite *s, suite_fn fn) {
    suite_after(s, AGAIN_NS, fn, NULL);
}

/* The next table's turn; false: both had theirs. */
static bool next_table(void) {
    turn.table = (turn.table + 1) % LEDGER_TABLES;
    return turn.table != 0;
}

/* ---- the end of a round */

static void delete (struct suite *s, void *arg);

static void deleted(void *user, enum suite_class class, struct tc_slice body) {
    struct suite *s = user;
    (void)body;
    if (class == CLASS_UNKNOWN || has(body, "ResourceInUse")) {
        pause_then(s, delete);
    } else if (next_table()) {
        delete (s, NULL);
    } else {
        turn.lives = false;
        suite_after(s, PAUSE_NS, begin, NULL);
    }
}

static void delete (struct suite *s, void *arg) {
    (void)arg;
    step(s, "DeleteTable", "", deleted);
}

/* ---- looking at both */

static void scan(struct suite *s, void *arg);

static void scanned(void *user, enum suite_class class, struct tc_slice body) {
    struct suite *s = user;
    if (class != CLASS_OK) {
        pause_then(s, scan);
        return;
    }
    if (has(body, "LastEvaluatedKey"))
        suite_fail(s, "a restored table has more than one page");
    suite_ledger_read(&turn.state, turn.table, body);
    if (next_table()) {
        scan(s, NULL);
        return;
    }
    suite_restore_note(s, turn.at_ms, "through the API", &turn.state);
    turn.done++;
    delete (s, NULL);
}

static void scan(struct suite *s, void *arg) {
    (void)arg;
    step(s, "Scan", ",\"ConsistentRead\":true", scanned);
}

static void is_there(struct suite *s) {
    if (next_table())
        suite_table_await(s, turn.names[turn.table], is_there);
    else
        scan(s, NULL);
}

/* ---- asking for them */

static void restore(struct suite *s, void *arg);

static void restored(void *user, enum suite_class class, struct tc_slice body) {
    struct suite *s = user;
    bool taken = class == CLASS_OK || has(body, "TableAlreadyExists") || has(body, "TableInUse");
    if (!taken && class == CLASS_UNKNOWN) {
        pause_then(s, restore);
    } else if (!taken && turn.table == 0) { /* the router's clock may be the wrong one */
        suite_trace(s, "restore: %.*s", (int)body.len, (const char *)body.data);
        turn.lives = false;
        pause_then(s, begin);
    } else if (!taken || next_table()) {
        pause_then(s, restore);
    } else {
        suite_table_await(s, turn.names[0], is_there);
    }
}

static void restore(struct suite *s, void *arg) {
    struct tc_buf b = {0};
    (void)arg;
    suite_client_json(&b,
                      "{\"SourceTableName\":\"%s\",\"TargetTableName\":\"%s\","
                      "\"RestoreDateTime\":%lu.%03lu}",
                      suite_ledger_table(turn.table), turn.names[turn.table],
                      (unsigned long)(turn.at_ms / 1000), (unsigned long)(turn.at_ms % 1000));
    suite_call(s, "RestoreTableToPointInTime", tc_buf_slice(&b), restored, s);
    tc_buf_deinit(&b);
}

/* ---- rounds */

/* One request about the round's table. */
static void step(struct suite *s, const char *operation, const char *rest, suite_call_fn done) {
    struct tc_buf b = {0};
    suite_client_json(&b, "{\"TableName\":\"%s\"%s}", turn.names[turn.table], rest);
    suite_call(s, operation, tc_buf_slice(&b), done, s);
    tc_buf_deinit(&b);
}

static void begin(struct suite *s, void *arg) {
    (void)arg;
    if (s->calm && turn.done > 0)
        return;
    if (turn.number == 1 && s->seed % 2 == 0 && !turn.forgot && !s->calm) {
        turn.forgot = true;
        suite_restore_forget(s);
    }
    uint64_t at_ms = suite_restore_draw(s, AGE_MS);
    if (at_ms == 0) {
        pause_then(s, begin);
        return;
    }
    turn = (struct turn){.lives = true,
                         .number = turn.number + 1,
                         .done = turn.done,
                         .forgot = turn.forgot,
                         .at_ms = at_ms};
    for (uint32_t i = 0; i < LEDGER_TABLES; i++)
        snprintf(turn.names[i], sizeof turn.names[i], "back%u-%u", turn.number, i);
    restore(s, NULL);
}

void suite_restore_api_begin(struct suite *s) {
    turn = (struct turn){0};
    begin(s, NULL);
}

static bool is_over(struct suite *s) {
    (void)s;
    return !turn.lives && turn.done > 0;
}

void suite_restore_api_end(struct suite *s) {
    if (!suite_within(s, END_NS, is_over))
        suite_fail(s, "tables are not restored to %lu although all is well again",
                   (unsigned long)turn.at_ms);
}
