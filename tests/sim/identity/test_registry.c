/* Routers read and change the identity registry, and are interleaved at every request.
 *
 * Faults: lost requests and responses, writes that arrive late, stalled routers, crashes at any
 * point, and rewinds of the system tables. The model records the content of each committed version.
 * Every router must always hold exactly one such version, a refresh must not miss an earlier
 * commit, every reported outcome must be true, and no unused page may remain.
 *
 * Usage: test_sim_identity [SEEDS [FIRST-SEED]]
 */
#include "base/blob.h"
#include "base/probe.h"
#include "iam/registry/registry.h"
#include "sim/kit/context.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define CHECK(condition) ((condition) ? (void)0 : fail(__LINE__, #condition))

enum {
    ROUTERS = 4,
    NAMES = 12,
    STEPS = 3000,
    ROWS_MAX = 512,
    LARGE_BYTES = 50000,
};

struct row {
    char name[24];    /* those of the head and of pages differ, so the kind is omitted */
    uint64_t version; /* 0: the row is free */
    struct tc_blob *data;
};

struct version {
    uint64_t id;
    uint32_t stamps[NAMES]; /* the change that wrote each record; 0: there is no record */
};

struct change {
    uint8_t name;
    uint32_t stamp;
    bool deletes;
    uint64_t base; /* the version that the router had read */
};

struct write {
    struct row row;
    uint64_t expected;
    struct change change;
};

struct router {
    struct sim_context context;
    struct registry registry;
    struct change change;
    uint32_t rewinds; /* when its current operation began */
    uint32_t stalled_until;
    bool crashed, finished;
};

static struct world {
    uint64_t seed;
    struct tc_prng prng;
    struct crypto_random_seeded random;
    struct router routers[ROUTERS], *running;
    struct row rows[ROWS_MAX], backup[ROWS_MAX];
    struct write late; /* still in the network, if it has a name */
    struct version versions[STEPS];
    size_t version_count;
    struct {
        bool committed, rejected;
    } outcomes[2 * STEPS];
    uint32_t step, stamps, rewinds, fault_percent;
} w;

[[noreturn]] static void fail(int line, const char *condition) {
    fprintf(stderr, "seed %" PRIu64 ", step %u, line %d: %s\n", w.seed, w.step, line, condition);
    abort();
}

static bool one_in(uint64_t n) {
    return tc_prng_below(&w.prng, n) == 0;
}

static bool fault(void) {
    return w.step < STEPS && tc_prng_chance(&w.prng, w.fault_percent, 100);
}

/* ---- the system tables and the model */

/* Return the named row, or else a free one. */
static struct row *find_row(struct tc_slice name) {
    struct row *unused = NULL;
    for (struct row *row = w.rows; row < w.rows + ROWS_MAX; row++)
        if (row->version == 0)
            unused = row;
        else if (tc_slice_eq(tc_slice_str(row->name), name))
            return row;
    CHECK(unused != NULL);
    return unused;
}

static uint64_t head_version(void) {
    return find_row(TC_SLICE_LIT(REGISTRY_HEAD_NAME))->version;
}

static struct version find_version(uint64_t id) {
    for (size_t i = w.version_count; i-- > 0;)
        if (w.versions[i].id == id)
            return w.versions[i];
    CHECK(id == 0);
    return (struct version){0};
}

static void set_row(struct row *row, struct row value) {
    tc_blob_unref(row->data);
    *row = value;
    row->data = value.data ? tc_blob_ref(value.data) : NULL;
}

static tc_err apply(const struct write *write) {
    struct row *row = find_row(tc_slice_str(write->row.name));
    const struct change *c = &write->change;
    if (row->version != write->expected)
        return TC_ESTALE;
    if (strcmp(write->row.name, REGISTRY_HEAD_NAME) == 0) {
        struct version next = find_version(row->version);
        CHECK(c->base == row->version && !w.outcomes[c->stamp].rejected);
        w.outcomes[c->stamp].committed = true;
        next.id = write->row.version;
        next.stamps[c->name] = c->deletes ? 0 : c->stamp;
        w.versions[w.version_count++] = next;
    }
    set_row(row, write->row);
    return TC_OK;
}

/* Let the other routers run. Return false if the request is lost. */
static bool travel(struct router *r) {
    if (w.running)
        sim_context_leave(&r->context, /* forever= */ false);
    return !r->crashed && !fault();
}

static tc_err read_records(void *user, const char *kind, const char *first, const char *last,
                           struct tc_arena *arena, struct catalog_records *ret_records) {
    CHECK(strcmp(first, last) == 0); /* one record, or all pages */
    if (!travel(user))
        return TC_EUNAVAILABLE;
    struct catalog_records found = {
        .at = tc_arena_alloc(arena, (first[0] ? 1 : ROWS_MAX) * sizeof *found.at)};
    for (size_t i = 0; i < ROWS_MAX; i++) {
        const char *name = w.rows[i].name;
        if (w.rows[i].version != 0 &&
            (first[0] ? strcmp(name, first) == 0 : strcmp(name, REGISTRY_HEAD_NAME) != 0))
            found.at[found.count++] = (struct system_record){
                tc_slice_str(kind), tc_arena_dup(arena, tc_slice_str(name)), w.rows[i].version,
                tc_arena_dup(arena, tc_blob_slice(w.rows[i].data))};
    }
    *ret_records = found;
    return TC_OK;
}

static tc_err put_record(void *user, const struct system_record *record, uint64_t expected) {
    struct router *r = user;
    if (!travel(r) || r->rewinds != w.rewinds) /* a rewind outlasts the deadline of writes */
        return TC_EUNAVAILABLE;
    struct write write = {.row = {.version = record->version, .data = tc_blob_dup(record->data)},
                          .expected = expected,
                          .change = r->change};
    memcpy(write.row.name, record->name.data, record->name.len);
    if (fault()) {
        tc_blob_unref(w.late.row.data);
        w.late = write;
        return TC_EUNKNOWN;
    }
    const tc_err err = apply(&write);
    tc_blob_unref(write.row.data);
    return fault() ? TC_EUNKNOWN : err;
}

static tc_err remove_record(void *user, const char *kind, struct tc_slice name, uint64_t expected) {
    return put_record(user, &(struct system_record){.kind = tc_slice_str(kind), .name = name},
                      expected);
}

/* ---- routers */

static void check_content(const struct registry *r) {
    const struct version expected = find_version(r->head->version);
    uint32_t stamps[NAMES] = {0};
    for (size_t i = 0; i < r->head->n_pages; i++)
        for (size_t k = 0; k < registry_page(r, i)->n_records; k++) {
            const Tercet__Pb__IdentityRecord *record = registry_page(r, i)->records[k];
            CHECK(stamps[record->name.data[0]] == 0);
            memcpy(&stamps[record->name.data[0]], record->data.data, sizeof *stamps);
        }
    CHECK(memcmp(stamps, expected.stamps, sizeof stamps) == 0);
}

static bool refresh(struct router *r) {
    const uint64_t committed = head_version();
    r->rewinds = w.rewinds;
    const tc_err err = registry_refresh(&r->registry);
    check_content(&r->registry);
    if (r->rewinds == w.rewinds)
        CHECK(err == TC_OK ? r->registry.head->version >= committed : err != TC_ECORRUPT);
    return err == TC_OK;
}

static bool change(struct router *r) {
    static uint8_t data[LARGE_BYTES];
    struct tc_buf record = {0};
    const struct change c = {.name = (uint8_t)tc_prng_below(&w.prng, NAMES),
                             .stamp = ++w.stamps,
                             .deletes = w.step % 4 == 0,
                             .base = r->registry.head->version};
    r->change = c;
    if (!c.deletes) {
        tc_buf_append(&record, &c.stamp, sizeof c.stamp);
        tc_buf_append(&record, data, tc_prng_below(&w.prng, one_in(3) ? LARGE_BYTES : 100));
    }
    const tc_err err = registry_put(&r->registry, tc_slice(&c.name, 1), tc_buf_slice(&record));
    tc_buf_deinit(&record);
    check_content(&r->registry);
    w.outcomes[c.stamp].rejected = err != TC_OK && err != TC_EUNKNOWN;
    if (err != TC_EUNKNOWN && r->rewinds == w.rewinds)
        CHECK(w.outcomes[c.stamp].committed == (err == TC_OK));
    return err == TC_OK;
}

static void start_router(struct router *r) {
    const struct catalog_io tables = {read_records, put_record, remove_record, r};
    registry_deinit(&r->registry);
    registry_init(&r->registry, tables, &w.random.random);
    r->crashed = false;
}

static void import_from_peer(struct router *r) {
    const struct registry *peer = &w.routers[tc_prng_below(&w.prng, ROUTERS)].registry;
    struct tc_buf image = {0};
    registry_export(peer, &image);
    CHECK(registry_import(&r->registry, tc_buf_slice(&image)) == TC_OK);
    CHECK(r->registry.head->version == peer->head->version);
    check_content(&r->registry);
    tc_buf_deinit(&image);
}

static void run_router(void) {
    struct router *r = w.running;
    while (w.step < STEPS) {
        if (!refresh(r))
            import_from_peer(r);
        else if (one_in(2))
            (void)change(r);
        if (r->crashed)
            start_router(r);
    }
    r->finished = true;
    sim_context_leave(&r->context, /* forever= */ true);
}

/* ---- a run */

static void copy_rows(struct row *to, const struct row *from) {
    for (size_t i = 0; i < ROWS_MAX; i++)
        set_row(&to[i], from ? from[i] : (struct row){0});
}

static void inject_faults(struct router *r) {
    if (one_in(100))
        r->crashed = true;
    if (one_in(200))
        r->stalled_until = w.step + (uint32_t)tc_prng_below(&w.prng, 600);
    if (w.late.row.name[0] && one_in(10)) {
        (void)apply(&w.late);
        set_row(&w.late.row, (struct row){0});
    }
    if (one_in(200))
        copy_rows(w.backup, w.rows);
    if (one_in(800)) {
        copy_rows(w.rows, w.backup);
        set_row(&w.late.row, (struct row){0});
        w.rewinds++;
    }
}

static void resume(struct router *r) {
    w.running = r;
    sim_context_enter(&r->context);
    w.running = NULL;
}

/* Without faults, a new router loads the registry, and its changes remove all unused pages. */
static void check_recovery(struct router *r) {
    size_t stored = 0, needed = 1;
    start_router(r);
    for (int i = 0; i < 2 * REGISTRY_SWEEP_CHANGES; i++, w.step++)
        CHECK(refresh(r) && change(r));
    for (size_t i = 0; i < ROWS_MAX; i++)
        stored += w.rows[i].version != 0;
    for (size_t i = 0; i < r->registry.head->n_recent; i++)
        needed += r->registry.head->recent[i]->retired_page != 0;
    CHECK(stored == needed + r->registry.head->n_pages);
}

static void run_seed(uint64_t seed) {
    memset(&w, 0, sizeof w);
    w.seed = seed;
    w.prng = tc_prng(seed);
    w.fault_percent = (uint32_t)tc_prng_below(&w.prng, 12);
    (void)crypto_random_seeded(&w.random, tc_prng_u64(&w.prng));
    for (size_t i = 0; i < ROUTERS; i++) {
        start_router(&w.routers[i]);
        sim_context_init(&w.routers[i].context, run_router);
    }
    for (; w.step < STEPS; w.step++) {
        struct router *r = &w.routers[tc_prng_below(&w.prng, ROUTERS)];
        inject_faults(r);
        if (w.step >= r->stalled_until)
            resume(r);
    }
    for (size_t i = 0; i < ROUTERS; i++)
        while (!w.routers[i].finished)
            resume(&w.routers[i]);
    check_recovery(&w.routers[0]);
    for (size_t i = 0; i < ROUTERS; i++) {
        CHECK(refresh(&w.routers[i]) && w.routers[i].registry.head->version == head_version());
        registry_deinit(&w.routers[i].registry);
        sim_context_deinit(&w.routers[i].context);
    }
    copy_rows(w.rows, NULL);
    copy_rows(w.backup, NULL);
    set_row(&w.late.row, (struct row){0});
}

int main(int argc, char **argv) {
    const uint64_t count = argc > 1 ? strtoull(argv[1], NULL, 10) : 40;
    const uint64_t first = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    for (uint64_t seed = first; seed < first + count; seed++)
        run_seed(seed);
    if (argc == 1) {
        CHECK(tc_probe_count("identity reader overtaken") > 0);
        CHECK(tc_probe_count("identity outcome resolved") > 0);
        CHECK(tc_probe_count("identity record outgrew its page") > 0);
    }
    printf("%" PRIu64 " seeds passed\n", count);
    return 0;
}
