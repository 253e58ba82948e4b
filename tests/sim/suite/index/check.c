/* Checks the indexes after all writes have ended. The local index must match the table
 * immediately and the global ones eventually: exactly the expected rows and projected
 * attributes, both by Scan and by Query. */
#include "sim/suite/admin/query.h"
#include "sim/suite/index/index.h"

#include <stdio.h>
#include <string.h>

#define SETTLE_NS   (150 * SUITE_S) /* for the creation of by-h */
#define CONVERGE_NS (60 * SUITE_S)

enum {
    LETTERS = 3,
};

/* ---- synchronous reads */

static struct {
    bool done;
    enum suite_outcome outcome;
    struct suite_items *items;
} last;

static void copy_items(const struct suite_items *from, struct suite_items *to) {
    suite_items_derive(from, 0, ITEM_EVERYTHING, to);
}

static void on_scanned(struct suite *s, enum suite_outcome outcome,
                       const struct suite_items *items) {
    (void)s;
    last.done = true;
    last.outcome = outcome;
    copy_items(items, last.items);
}

static void on_queried(void *user, enum suite_outcome outcome, struct tc_slice body) {
    (void)user;
    last.done = true;
    last.outcome = outcome;
    suite_items_read(last.items, body);
}

static bool is_done(struct suite *s) {
    (void)s;
    return last.done;
}

/* A rejected read of by-h does not fail the run: the router may not know yet that it is ACTIVE. */
static bool wait_for_items(struct suite *s, const char *what) {
    if (suite_run_until(s, 30 * SUITE_S, is_done) && last.outcome == OUTCOME_OK)
        return true;
    if (last.done && last.outcome == OUTCOME_REJECTED && strcmp(what, "by-h") == 0)
        return false;
    suite_fail(s, "%s cannot be read after the faults ended", what);
    return false;
}

static bool scan_items(struct suite *s, const char *index, bool strong, struct suite_items *ret) {
    last.done = false;
    last.items = ret;
    suite_items_clear(ret);
    suite_scan(s, index, strong, on_scanned);
    return wait_for_items(s, index ? index : "the table");
}

/* Read a global index with one Query per letter. */
static bool query_all_letters(struct suite *s, const char *index, struct suite_items *ret) {
    suite_items_clear(ret);
    for (uint32_t letter = 1; letter <= LETTERS; letter++) {
        struct tc_buf b = {0};
        tc_buf_printf(&b,
                      "{\"TableName\":\"suite\",\"IndexName\":\"%s\",\"KeyConditionExpression\":"
                      "\"g = :g\",\"ExpressionAttributeValues\":{\":g\":{\"S\":\"g%u\"}}}",
                      index, letter);
        last.done = false;
        last.items = ret;
        suite_call(s, "Query", tc_buf_slice(&b), on_queried, s);
        tc_buf_deinit(&b);
        if (!wait_for_items(s, index))
            return false;
    }
    return true;
}

/* ---- the table itself */

static void check_fillers(struct suite *s, const struct suite_items *table) {
    const struct suite_index *x = s->clients->index;
    char name[16];
    for (uint32_t i = SUITE_FILLERS_LIVE; i < x->filler_count; i++) {
        suite_index_filler_name(i, name, sizeof name);
        const struct suite_item *item = suite_items_find(table, name, "k0");
        bool right =
            item && (item->stamp == x->fillers[i].stamp || item->stamp == x->fillers[i].other);
        if (x->fillers[i].known && !right)
            suite_fail(s, "%s was written with stamp %lu or %lu, but is %s", name,
                       (unsigned long)x->fillers[i].stamp, (unsigned long)x->fillers[i].other,
                       item ? "different" : "missing");
    }
}

/* ---- indexes */

static void check_local_index(struct suite *s, const struct suite_items *table) {
    struct suite_items rows = {0}, expected = {0};
    char text[400];
    suite_items_derive(table, ITEM_LOCAL, suite_index_projects(s, /* global= */ false), &expected);
    if (scan_items(s, "by-l", /* strong= */ true, &rows) &&
        !suite_items_equal(&rows, &expected, text, sizeof text))
        suite_fail(s, "by-l does not match the table: %s", text);
    suite_items_deinit(&rows);
    suite_items_deinit(&expected);
}

/* Retry for a while, because replicas may lag and index rows may be in flight. */
static void check_global_index(struct suite *s, const char *name, unsigned needs,
                               const struct suite_items *table) {
    struct suite_items rows = {0}, expected = {0};
    uint64_t until_ns = s->now_ns + CONVERGE_NS;
    char text[400] = "it could not be read";
    bool equal = false;
    suite_items_derive(table, needs, suite_index_projects(s, /* global= */ true), &expected);
    while (!equal && !s->failed && s->now_ns < until_ns) {
        equal = scan_items(s, name, /* strong= */ false, &rows) &&
                suite_items_equal(&rows, &expected, text, sizeof text) &&
                query_all_letters(s, name, &rows) &&
                suite_items_equal(&rows, &expected, text, sizeof text);
        if (!equal)
            suite_run_for(s, SUITE_S);
    }
    if (!equal)
        suite_fail(s, "%s does not match the table: %s", name, text);
    suite_items_deinit(&rows);
    suite_items_deinit(&expected);
}

static bool is_settled(struct suite *s) {
    return s->clients->index->is_active && s->clients->index->fillers_in_flight == 0;
}

void suite_index_check(struct suite *s) {
    struct suite_items table = {0};
    if (!s->swarm.indexed)
        return;
    if (s->swarm.index_cycles && !suite_run_until(s, SETTLE_NS, is_settled))
        suite_fail(s, "by-h did not become ACTIVE after the faults ended");
    if (s->failed || !scan_items(s, NULL, /* strong= */ true, &table))
        return;
    check_fillers(s, &table);
    if (!s->failed)
        check_local_index(s, &table);
    if (!s->failed)
        check_global_index(s, "by-g", ITEM_GLOBAL, &table);
    if (!s->failed && s->swarm.index_cycles)
        check_global_index(s, "by-h", ITEM_GLOBAL | ITEM_STAMP, &table);
    suite_items_deinit(&table);
}
