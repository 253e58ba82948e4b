#include "sim/suite/scenario/ledger.h"

#include "base/assert.h"
#include "sim/suite/client/client.h"
#include "sim/suite/client/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    WRITERS = 6,
    PARTS_MAX = 4,
    ATTEMPTS_MAX = 64, /* the run fails after this many */
};

#define RETRY_NS       (100 * SUITE_MS)
#define LATE_CREATE_NS (60 * SUITE_S) /* how late a create attempt may still arrive */

enum part_kind {
    PART_PUT,
    PART_UPDATE,
    PART_DELETE,
};

struct item {
    struct ledger_change *changes; /* the last one is the current state */
    size_t count, cap;
    bool busy;
    uint64_t stays_until_ns; /* the item must not be deleted before this time */
};

static struct ledger {
    struct tc_prng prngs[WRITERS]; /* one stream per writer */
    struct item items[LEDGER_ITEMS];
    uint64_t stamps, groups, changes;
    void (*on_active)(struct suite *s);
} ledger;

struct part {
    uint32_t item;
    enum part_kind kind;
    int64_t money;
};

struct attempt {
    uint64_t stamp; /* of all parts */
    uint64_t call_ns;
};

/* One write, until its outcome is known. */
struct write {
    struct suite *suite;
    struct tc_prng *prng;
    struct part parts[PARTS_MAX];
    uint32_t part_count;
    struct attempt attempts[ATTEMPTS_MAX]; /* that may have taken effect */
    uint32_t attempt_count;
};

const char *suite_ledger_table(uint32_t table) {
    return table ? "ledger" : "suite";
}

uint64_t suite_ledger_changes(void) {
    return ledger.changes;
}

static struct ledger_change *last_of(uint32_t item) {
    struct item *i = &ledger.items[item];
    return &i->changes[i->count - 1];
}

static void add_change(uint32_t item, const struct ledger_change *c) {
    struct item *i = &ledger.items[item];
    if (i->count == i->cap) {
        i->cap = i->cap ? 2 * i->cap : 64;
        i->changes = realloc(i->changes, i->cap * sizeof *i->changes);
        TC_ASSERT(i->changes != NULL);
    }
    i->changes[i->count++] = *c;
}

/* ---- requests */

static void put_key(struct tc_buf *b, uint32_t item) {
    suite_client_json(b, "\"pk\":{\"S\":\"r%u\"},\"sk\":{\"S\":\"a\"}", item);
}

static void put_part(struct tc_buf *b, const struct part *p, uint64_t stamp) {
    const struct ledger_change *old = last_of(p->item);
    suite_client_json(b, "{\"TableName\":\"%s\",", suite_ledger_table(p->item % 2));
    suite_client_json(b, p->kind == PART_PUT ? "\"Item\":{" : "\"Key\":{");
    put_key(b, p->item);
    if (p->kind == PART_PUT)
        suite_client_json(b, ",\"stamp\":{\"N\":\"%lu\"},\"money\":{\"N\":\"%ld\"}",
                          (unsigned long)stamp, (long)p->money);
    if (p->kind == PART_UPDATE)
        suite_client_json(b, "},\"UpdateExpression\":\"SET stamp = :s, money = :m\"");
    else
        suite_client_json(b, "}");
    suite_client_json(b, ",\"ConditionExpression\":\"%s\"",
                      old->stamp ? "stamp = :o" : "attribute_not_exists(pk)");
    if (old->stamp || p->kind == PART_UPDATE)
        suite_client_json(b, ",\"ExpressionAttributeValues\":{");
    if (old->stamp)
        suite_client_json(b, "\":o\":{\"N\":\"%lu\"}%s", (unsigned long)old->stamp,
                          p->kind == PART_UPDATE ? "," : "}");
    if (p->kind == PART_UPDATE)
        suite_client_json(b, "\":s\":{\"N\":\"%lu\"},\":m\":{\"N\":\"%ld\"}}", (unsigned long)stamp,
                          (long)p->money);
    suite_client_json(b, "}");
}

static const char *build_request(const struct write *w, struct tc_buf *b, uint64_t stamp) {
    static const char *const operations[] = {"PutItem", "UpdateItem", "DeleteItem"};
    static const char *const names[] = {"Put", "Update", "Delete"};
    if (w->part_count == 1) {
        put_part(b, &w->parts[0], stamp);
        return operations[w->parts[0].kind];
    }
    suite_client_json(b, "{\"TransactItems\":[");
    for (uint32_t i = 0; i < w->part_count; i++) {
        suite_client_json(b, "%s{\"%s\":", i ? "," : "", names[w->parts[i].kind]);
        put_part(b, &w->parts[i], stamp);
        suite_client_json(b, "}");
    }
    suite_client_json(b, "]}");
    return "TransactWriteItems";
}

/* ---- outcomes */

static void start_next_write(struct suite *s, void *arg);
static void send_attempt(struct suite *s, void *arg);

static void finish_write(struct write *w) {
    struct suite *s = w->suite;
    for (uint32_t i = 0; i < w->part_count; i++)
        ledger.items[w->parts[i].item].busy = false;
    s->clients->in_flight--;
    suite_after(s, 1 + tc_prng_below(w->prng, s->swarm.think_ns), start_next_write, w->prng);
    free(w);
}

static void record_write(struct write *w, const struct attempt *a) {
    struct suite *s = w->suite;
    ledger.groups++;
    for (uint32_t i = 0; i < w->part_count; i++) {
        const struct part *p = &w->parts[i];
        bool deleted = p->kind == PART_DELETE;
        const struct ledger_change c = {.stamp = deleted ? 0 : a->stamp,
                                        .money = deleted ? 0 : p->money,
                                        .from_ns = a->call_ns,
                                        .to_ns = s->now_ns,
                                        .group = ledger.groups};
        if (last_of(p->item)->stamp == 0 && w->attempt_count > 1)
            ledger.items[p->item].stays_until_ns = s->now_ns + LATE_CREATE_NS;
        add_change(p->item, &c);
        ledger.changes++;
    }
    s->clients->ok++;
    finish_write(w);
}

/* Return a part whose stamp identifies the successful attempt. If all parts are deletes, the
 * attempt does not matter. */
static const struct part *identifying_part(const struct write *w) {
    uint32_t i = 0;
    while (i + 1 < w->part_count && w->parts[i].kind == PART_DELETE)
        i++;
    return &w->parts[i];
}

static void read_back(struct suite *s, void *arg);

/* An earlier attempt took effect, and the item's stamp shows which one. */
static void on_read_back(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct write *w = user;
    bool negative;
    if (outcome != OUTCOME_OK) {
        suite_after(w->suite, RETRY_NS, read_back, w);
        return;
    }
    const struct part *p = identifying_part(w);
    uint64_t stamp = suite_item_number(body, "stamp", &negative);
    for (uint32_t i = 0; i < w->attempt_count; i++)
        if (p->kind == PART_DELETE ? stamp == 0 : w->attempts[i].stamp == stamp) {
            record_write(w, &w->attempts[i]);
            return;
        }
    suite_fail(w->suite, "item %u has stamp %lu, which no attempt wrote", p->item,
               (unsigned long)stamp);
}

static void read_back(struct suite *s, void *arg) {
    uint32_t item = identifying_part(arg)->item;
    struct tc_buf b = {0};
    suite_client_json(&b, "{\"TableName\":\"%s\",\"ConsistentRead\":true,\"Key\":{",
                      suite_ledger_table(item % 2));
    put_key(&b, item);
    suite_client_json(&b, "}}");
    suite_call(s, "GetItem", tc_buf_slice(&b), on_read_back, arg);
    tc_buf_deinit(&b);
}

static void on_write_response(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct write *w = user;
    struct suite *s = w->suite;
    struct attempt *last = &w->attempts[w->attempt_count - 1];
    (void)body;
    s->clients->unknown += outcome == OUTCOME_UNKNOWN;
    if (outcome == OUTCOME_OK) {
        record_write(w, last);
        return;
    }
    if (outcome != OUTCOME_UNKNOWN)
        w->attempt_count--; /* this attempt had no effect */
    if (outcome == OUTCOME_CONDITION_FAILED && w->attempt_count == 0)
        suite_fail(s, "item %u, or another item of its transaction, lost its last write",
                   w->parts[0].item);
    else if (outcome == OUTCOME_CONDITION_FAILED)
        read_back(s, w);
    else if (w->attempt_count == 0)
        finish_write(w);
    else if (w->attempt_count == ATTEMPTS_MAX)
        suite_fail(s, "%d attempts to write item %u, all without a response", ATTEMPTS_MAX,
                   w->parts[0].item);
    else /* back off, because an outage may be long */
        suite_after(s, 1 + w->attempt_count * tc_prng_below(w->prng, RETRY_NS), send_attempt, w);
}

static void send_attempt(struct suite *s, void *arg) {
    struct write *w = arg;
    struct tc_buf b = {0};
    uint64_t stamp = ++ledger.stamps;
    const char *operation = build_request(w, &b, stamp);
    w->attempts[w->attempt_count++] = (struct attempt){.stamp = stamp, .call_ns = s->now_ns};
    suite_call(s, operation, tc_buf_slice(&b), on_write_response, w);
    tc_buf_deinit(&b);
}

/* ---- choosing a write */

static bool take_item(struct write *w) {
    uint32_t item = (uint32_t)tc_prng_below(w->prng, LEDGER_ITEMS);
    struct item *i = &ledger.items[item];
    if (i->busy)
        return false;
    i->busy = true;
    struct part p = {.item = item, .money = last_of(item)->money};
    if (last_of(item)->stamp && tc_prng_below(w->prng, 2))
        p.kind = PART_UPDATE;
    w->parts[w->part_count++] = p;
    return true;
}

/* Sometimes turn the part into a delete, if the item exists and its balance is zero. */
static void draw_delete(const struct write *w, struct part *p) {
    const struct suite *s = w->suite;
    if (last_of(p->item)->stamp && p->money == 0 &&
        s->now_ns >= ledger.items[p->item].stays_until_ns && tc_prng_below(w->prng, 3) == 0)
        p->kind = PART_DELETE;
}

/* Move money from each part to the next: a small amount or the whole balance. */
static void move_money(struct write *w) {
    for (uint32_t i = 0; i + 1 < w->part_count; i++) {
        int64_t amount =
            tc_prng_below(w->prng, 2) ? w->parts[i].money : (int64_t)tc_prng_below(w->prng, 9) + 1;
        w->parts[i].money -= amount;
        w->parts[i + 1].money += amount;
    }
}

static void start_next_write(struct suite *s, void *arg) {
    if (s->clients->stopping)
        return;
    struct write *w = calloc(1, sizeof *w);
    TC_ASSERT(w != NULL);
    w->suite = s;
    w->prng = arg;
    s->clients->in_flight++;
    uint64_t wanted = tc_prng_below(w->prng, 3) ? 1 : 2 + tc_prng_below(w->prng, PARTS_MAX - 1);
    for (uint64_t i = 0; i < wanted; i++)
        (void)take_item(w);
    if (w->part_count == 0) {
        finish_write(w);
        return;
    }
    move_money(w);
    for (uint32_t i = 0; i < w->part_count; i++)
        draw_delete(w, &w->parts[i]);
    send_attempt(s, w);
}

/* ---- setup */

static void open_second(struct suite *s) {
    ledger.on_active(s);
}

void suite_ledger_begin(struct suite *s, void (*on_active)(struct suite *s)) {
    static const struct ledger_change nothing;
    ledger = (struct ledger){.on_active = on_active};
    for (uint32_t i = 0; i < LEDGER_ITEMS; i++)
        add_change(i, &nothing);
    suite_table_create(s, suite_ledger_table(1), open_second);
}

void suite_ledger_write(struct suite *s) {
    for (uint32_t i = 0; i < WRITERS; i++) {
        struct tc_prng *prng = &ledger.prngs[i];
        *prng = sim_stream(s->seed, "ledger writer", i);
        suite_after(s, tc_prng_below(prng, s->swarm.think_ns), start_next_write, prng);
    }
}

/* ---- checking a restored state */

void suite_ledger_read(struct ledger_state *state, uint32_t table, struct tc_slice text) {
    while (text.len > 0) {
        const uint8_t *stop = memmem(text.data, text.len, "}}", 2);
        if (stop == NULL)
            return;
        struct tc_slice one = tc_slice(text.data, (size_t)(stop - text.data));
        const char *at = memmem(one.data, one.len, "\"pk\":{\"S\":\"r", 12);
        uint64_t item = at ? strtoull(at + 12, NULL, 10) : 0;
        bool negative = false;
        if (at && (item >= LEDGER_ITEMS || item % 2 != table || state->rows[item].stamp))
            state->others++;
        else if (at) {
            state->rows[item].stamp = suite_item_number(one, "stamp", &negative);
            int64_t money = (int64_t)suite_item_number(one, "money", &negative);
            state->rows[item].money = negative ? -money : money;
        }
        text = tc_slice(stop + 2, text.len - one.len - 2);
    }
}

/* Find the range of changes that may have been the item's newest at at_ns. */
static void range_at(const struct item *i, uint64_t at_ns, uint64_t clock_error_ns,
                     size_t *ret_first, size_t *ret_last) {
    *ret_first = *ret_last = 0;
    for (size_t k = 1; k < i->count; k++) {
        if (i->changes[k].to_ns + clock_error_ns <= at_ns)
            *ret_first = k;
        if (i->changes[k].from_ns <= at_ns + clock_error_ns)
            *ret_last = k;
    }
}

/* The change that a restored item reflects. */
struct shown {
    size_t last;         /* includes all earlier changes */
    bool is_unambiguous; /* false if several deletes could explain a missing item */
};

/* Find the change in [first, last] that matches the row. Return false if there is none. */
static bool find_change(const struct item *i, const struct ledger_row *row, size_t first,
                        size_t last, struct shown *ret) {
    uint32_t found = 0;
    for (size_t k = first; k <= last; k++)
        if (i->changes[k].stamp == row->stamp && i->changes[k].money == row->money) {
            ret->last = k;
            found++;
        }
    ret->is_unambiguous = found == 1;
    return found > 0;
}

/* Return the position of the item's change with this group number, or 0. The numbers ascend. */
static size_t change_of(const struct item *i, uint64_t group) {
    size_t from = 0, to = i->count;
    while (to - from > 1) {
        size_t middle = from + (to - from) / 2;
        if (i->changes[middle].group <= group)
            from = middle;
        else
            to = middle;
    }
    return i->changes[from].group == group ? from : 0;
}

/* Check the item's newest visible change and the one after it. The other parts of the same
 * transaction must be visible in the first case and invisible in the second. */
static bool is_atomic(const struct shown *all, uint32_t item, char *text, size_t max) {
    const struct item *i = &ledger.items[item];
    size_t last = all[item].last;
    for (size_t k = last ? last : 1; k < i->count && k <= last + 1; k++)
        for (uint32_t other = 0; other < LEDGER_ITEMS; other++) {
            size_t same = change_of(&ledger.items[other], i->changes[k].group);
            if (same == 0 || !all[other].is_unambiguous || (same <= all[other].last) == (k <= last))
                continue;
            snprintf(text, max, "a transaction is only partly visible: items %u and %u", item,
                     other);
            return false;
        }
    return true;
}

bool suite_ledger_matches(const struct ledger_state *state, uint64_t at_ns, uint64_t clock_error_ns,
                          char *text, size_t max) {
    struct shown shown[LEDGER_ITEMS];
    int64_t money = 0;
    for (uint32_t i = 0; i < LEDGER_ITEMS; i++) {
        const struct item *item = &ledger.items[i];
        size_t first, last;
        money += state->rows[i].money;
        range_at(item, at_ns, clock_error_ns, &first, &last);
        if (find_change(item, &state->rows[i], first, last, &shown[i]))
            continue;
        snprintf(text, max,
                 "item %u has stamp %lu and money %ld, expected %lu and %ld (or one of %zu later "
                 "changes)",
                 i, (unsigned long)state->rows[i].stamp, (long)state->rows[i].money,
                 (unsigned long)item->changes[first].stamp, (long)item->changes[first].money,
                 last - first);
        return false;
    }
    for (uint32_t i = 0; i < LEDGER_ITEMS; i++)
        if (shown[i].is_unambiguous && !is_atomic(shown, i, text, max))
            return false;
    if (money != 0 || state->others)
        snprintf(text, max, "the balances add up to %ld, and %u rows are unexpected", (long)money,
                 state->others);
    return money == 0 && state->others == 0;
}
