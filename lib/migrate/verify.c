/* Compares the two sides while the application writes. A scanned item that differs from the other
 * side's raises a doubt. The difference counts only if it is still there after a while, and neither
 * side has changed. A record of the key ends the doubt, because the key is then synchronized. */
#include "migrate/private.h"

#include "base/mutant.h"

enum {
    COMPARISONS_MAX = 10,
};

bool migrate__has_doubts(const struct table *t) {
    return migrate__key_first(t, KEY_DOUBTED) || migrate__key_first(t, KEY_SETTLING) ||
           migrate__key_first(t, KEY_CHECKING);
}

/* ---- scanned items */

static void raise_doubts(struct migrate *m, struct batch *b) {
    struct table *t = b->request.table;
    for (const struct entry *e = b->entries; e < b->entries + b->count; e++) {
        if (migrate__agree(e->digests))
            continue;
        struct key *k = tc_map_get(&t->keys, e->bytes);
        if (k == NULL)
            (void)migrate__key_new(m, t, e->bytes, KEY_DOUBTED);
        else if (k->state == KEY_RECENT)
            migrate__key_move(m, t, k, KEY_DOUBTED);
    }
    migrate__page_batch_done(m, b);
}

/* The scan of the source has compared the items that both sides have, so the scan of the target
 * needs only the keys. */
void migrate__verify_look_up(struct migrate *m, struct batch *b) {
    if (b->request.table->saved->pass == MIGRATE_VERIFY_SOURCE)
        migrate__batch_read(m, b, MIGRATE_TARGET, READ_DIGESTS, raise_doubts);
    else if (TC_MUTANT("migrate-extra-items-overlooked"))
        migrate__page_batch_done(m, b);
    else
        migrate__batch_read(m, b, MIGRATE_SOURCE, READ_PRESENCE, raise_doubts);
}

/* ---- doubts */

static void conclude(struct migrate *m, struct table *t, struct key *k,
                     enum migrate_finding_kind kind) {
    migrate__report(m, kind, t, migrate__key_bytes(k), "");
    t->saved->differences++;
    k->since_ms = m->now_ms;
    if (m->config.repairs && !TC_MUTANT("migrate-difference-not-repaired"))
        migrate__key_move(m, t, k, KEY_QUEUED);
    else
        migrate__key_free(m, t, k);
}

static enum migrate_finding_kind kind_of(const struct digest sides[MIGRATE_SIDES]) {
    if (!sides[MIGRATE_SOURCE].is_present)
        return MIGRATE_EXTRA;
    return sides[MIGRATE_TARGET].is_present ? MIGRATE_CHANGED : MIGRATE_MISSING;
}

static void judge_entry(struct migrate *m, struct table *t, const struct entry *e) {
    struct key *k = e->key;
    const struct digest *now = e->digests, *before = k->digests;
    const bool is_first = k->comparisons++ == 0;
    const bool is_steady = !is_first &&
                           migrate__is_same(now[MIGRATE_SOURCE], before[MIGRATE_SOURCE]) &&
                           migrate__is_same(now[MIGRATE_TARGET], before[MIGRATE_TARGET]);
    /* Either something else keeps the target current, or a record of the key is on its way. */
    const bool is_moving =
        !is_first &&
        (m->config.follows ? !migrate__is_same(now[MIGRATE_SOURCE], before[MIGRATE_SOURCE])
                           : migrate__is_same(now[MIGRATE_TARGET], before[MIGRATE_SOURCE]));
    if (k->is_dirty) {
        migrate__key_move(m, t, k, KEY_QUEUED);
    } else if (migrate__agree(now) || is_moving) {
        migrate__key_free(m, t, k);
    } else if (is_steady || TC_MUTANT("migrate-lag-reported-as-difference")) {
        conclude(m, t, k, kind_of(now));
    } else if (k->comparisons == COMPARISONS_MAX) {
        conclude(m, t, k, m->config.follows ? kind_of(now) : MIGRATE_UNSETTLED);
    } else {
        memcpy(k->digests, now, sizeof k->digests);
        k->since_ms = m->now_ms;
        migrate__key_move(m, t, k, KEY_SETTLING);
    }
}

static void judge(struct migrate *m, struct batch *b) {
    for (size_t i = 0; i < b->count; i++)
        judge_entry(m, b->request.table, &b->entries[i]);
    migrate__batch_free(m, b);
}

static void read_target(struct migrate *m, struct batch *b) {
    migrate__batch_read(m, b, MIGRATE_TARGET, READ_DIGESTS, judge);
}

static struct key *next_doubt(const struct migrate *m, const struct table *t) {
    struct key *k = migrate__key_first(t, KEY_SETTLING);
    const uint64_t known_ms = m->config.follows ? t->stream.covered_ms : m->now_ms;
    if (k && k->since_ms + m->config.settle_ms <= known_ms)
        return k;
    return migrate__key_first(t, KEY_DOUBTED);
}

void migrate__verify_plan(struct migrate *m) {
    for (struct table *t = m->tables; t < m->tables + m->table_count; t++)
        while (m->batch_counts[QUEUE_SCAN] < m->config.connections && next_doubt(m, t)) {
            struct batch *b = migrate__batch_new(m, t, QUEUE_SCAN);
            const size_t room = migrate__batch_room(m, t, QUEUE_SCAN, MIGRATE_READ_KEYS_MAX);
            for (struct key *k; b->count < room && (k = next_doubt(m, t));) {
                migrate__key_move(m, t, k, KEY_CHECKING);
                (void)migrate__batch_add(b, TC_SLICE_EMPTY, k);
            }
            migrate__batch_read(m, b, MIGRATE_SOURCE, READ_DIGESTS, read_target);
        }
}
