/* Directed scenarios, for interleavings that random faults reach too rarely. A script starts with a
 * regional table in A. The seed still chooses the latencies, the groups and the replicators. */
#include "sim/global/world.h"

enum {
    FEW_ROUNDS_MS = 10000,
};

static struct region *const a = &world.regions[0], *const b = &world.regions[1],
                            *const c = &world.regions[2];

static void put_all(struct region *r) {
    for (unsigned k = 0; k < KEYS; k++)
        group_write(r, k, item_new(k, 0), "put");
}

static void delete_half(struct region *r) {
    for (unsigned k = 0; k < KEYS; k += 2)
        group_write(r, k, TC_SLICE_EMPTY, "delete");
}

static void lose_unarchived(struct region *r) {
    for (struct group *g = r->now.groups; g < r->now.groups + KEYS; g++)
        if (g->id != 0)
            group_recover(r, g, *group_entry(g, g->archived));
    r->archive_down_until_ms = 0;
}

/* ---- links */

/* Logs are trimmed or split before a link has read their last writes. */
static void unread_log(void) {
    run_add_replica(b);
    run_until_rest();
    put_all(a);
    group_split(a, any_key());
    for (struct group *g = a->now.groups; g < a->now.groups + KEYS; g++)
        g->trimmed = g->archived = g->now.index;
}

/* Writes arrive between the pages of an exchange. */
static void busy_exchange(void) {
    run_add_replica(b);
    run_until_rest();
    for (unsigned k = 0; k < KEYS; k++) {
        struct group *g = group_of(a, k);
        group_write(a, k, item_new(k, 0), "put");
        g->trimmed = g->archived = g->now.index;
        task_sleep(draw(10, 15 + 4 * world.lan_ms));
        group_write(a, k, item_new(k, 0), "put");
        task_sleep(3000);
    }
}

/* A region's long absence must not hold back the watermarks between the others. */
static void long_absence(void) {
    run_add_replica(b);
    run_add_replica(c);
    run_until_rest();
    for (EACH_REGION(r))
        c->cut_until_ms[r->number] = r->cut_until_ms[c->number] = UINT64_MAX;
    put_all(a);
    task_sleep(HOUR_MS / 10);
    if (group_settled_ns(group_of(a, 0)) < world.writes[0]->row.version.time_ns)
        fail("the horizon holds back the watermarks of %s", a->name);
}

/* ---- late messages */

/* Every row arrives again after all tombstones are gone. */
static void replay(void) {
    world.replays_rows = true;
    put_all(a);
    run_add_replica(b);
    put_all(a);
    task_sleep(FEW_ROUNDS_MS);
    delete_half(a);
    run_until_rest();
}

static bool is_fill(const Tercet__Pb__GroupRequest *request) {
    return request->apply != NULL && request->apply->rows[0]->time_ns == 0;
}

/* Newer writes overtake the rows of a fill. */
static void slow_fill(void) {
    put_all(a);
    world.withholds = is_fill;
    operator_add(a, b);
    task_sleep(FEW_ROUNDS_MS);
    put_all(a);
    task_sleep(FEW_ROUNDS_MS);
}

static bool is_apply(const Tercet__Pb__GroupRequest *request) {
    return request->apply != NULL;
}

/* A removed region's write reaches one survivor after the exchange. */
static void late_rows(void) {
    run_add_replica(b);
    run_add_replica(c);
    run_until_rest();
    world.withholds = is_apply;
    c->rows_cut_until_ms[a->number] = UINT64_MAX;
    c->clock_ms += 2 * HOUR_MS;
    put_all(c);
    task_sleep(2000);
    operator_change(a, GLOBAL_CHANGE(FORCE), c);
    task_sleep(FEW_ROUNDS_MS);
}

static bool passes_last_write(const Tercet__Pb__GroupRequest *request) {
    return request->control != NULL &&
           request->control->floor_ns >= world.writes[0]->row.version.time_ns;
}

/* A floor above the cut reaches the donor after its fence, and before its exchange. */
static void late_floor(void) {
    run_add_replica(b);
    put_all(b);
    const struct cluster point = b->now;
    put_all(b);
    world.withholds = passes_last_write;
    task_sleep(FEW_ROUNDS_MS);
    fault_restore(b, &point);
    b->archive_down_until_ms = UINT64_MAX;
    task_sleep(FEW_ROUNDS_MS);
    world.withholds = NULL;
    task_sleep(2000);
}

static bool lets_items_expire(const Tercet__Pb__GroupRequest *request) {
    return request->control != NULL && request->control->expires &&
           request->control->floor_ns >= item_expires_ns(world.writes[0]->row.item);
}

/* Items expire after B has rewritten some of them, and after the link from A has sent later writes.
 * The deletions then reach B only through an exchange. */
static void late_expiry(void) {
    run_add_replica(b);
    run_until_rest();
    for (unsigned k = 0; k < KEYS; k++)
        group_write(a, k, item_new(k, wall_ms(a) * NS_PER_MS), "put");
    world.withholds = lets_items_expire;
    task_sleep(FEW_ROUNDS_MS);
    b->rows_cut_until_ms[a->number] = UINT64_MAX;
    for (unsigned k = 1; k < KEYS; k += 3)
        group_write(b, k, item_new(k, 0), "put");
    task_sleep(2000);
    for (unsigned k = 2; k < KEYS; k += 3) {
        struct global_group *row = &group_of(a, k)->now.row;
        if (one_in(3)) /* the group drops its horizon */
            (void)global_group_step(
                row, &(struct global_command){.kind = GLOBAL_MARK, .epoch = row->epoch});
        group_write(a, k, item_new(k, 0), "put");
    }
    task_sleep(FEW_ROUNDS_MS);
    a->rows_cut_until_ms[b->number] = UINT64_MAX;
    world.withholds = NULL;
    task_sleep(FEW_ROUNDS_MS);
    for (unsigned i = 0; i < a->replicator_count; i++) {
        replicator_kill(a, i);
        replicator_start(a, i);
    }
}

/* B reads a group that has a horizon. With an older release, it knows only the first layout. */
static void older_peer(void) {
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    Tercet__Pb__GroupRequest group = TERCET__PB__GROUP_REQUEST__INIT;
    Tercet__Pb__GroupScan scan = TERCET__PB__GROUP_SCAN__INIT;
    run_add_replica(b);
    put_all(a);
    run_until_rest();
    TC_ASSERT(group_of(a, 0)->now.row.horizon_ns != 0);
    group.epoch = group_of(a, 0)->now.row.epoch;
    group.scan = &scan;
    request.table = (char *)TABLE_NAME;
    request.region = (char *)a->name;
    request.group = &group;
    const Tercet__Pb__RegionReply *reply = replicator_serve(b, NULL, &request, &world.arena);
    TC_ASSERT(reply != NULL && reply->group->row.data[0] == GLOBAL_GROUP_VERSION);
}

/* ---- clocks */

static void equal_times(void) {
    run_add_replica(b);
    run_until_rest();
    put_all(a);
    put_all(b);
}

/* A new replica's clock is behind the floor. */
static void slow_clock(void) {
    run_add_replica(b);
    put_all(a);
    run_until_rest();
    c->clock_ms -= 2 * HOUR_MS;
    run_add_replica(c);
    put_all(c);
}

/* A's archive stops while it has watermarks and versions far ahead of its own time. */
static void stop_archive_behind_fast_peer(void) {
    run_add_replica(b);
    b->clock_ms += 2 * HOUR_MS;
    delete_half(b);
    task_sleep(FEW_ROUNDS_MS);
    a->archive_down_until_ms = UINT64_MAX;
    put_all(a);
}

static void fast_peer(void) {
    stop_archive_behind_fast_peer();
    task_sleep(UINT64_C(3) * FEW_ROUNDS_MS);
    lose_unarchived(a);
}

static void reused_version(void) {
    stop_archive_behind_fast_peer();
    task_sleep(2000);
    lose_unarchived(a);
    put_all(a);
}

/* ---- recoveries */

/* A region loses rows that it has acknowledged, and cannot get them again for a while. */
static void lost_rows(void) {
    run_add_replica(b);
    run_until_rest();
    b->archive_down_until_ms = UINT64_MAX;
    put_all(a);
    task_sleep(FEW_ROUNDS_MS);
    a->rows_cut_until_ms[b->number] = UINT64_MAX;
    lose_unarchived(b);
    task_sleep(FEW_ROUNDS_MS);
}

/* A restore brings back items whose tombstones are gone in all regions. */
static void old_restore(void) {
    run_add_replica(b);
    struct region *restored = one_in(2) ? a : b;
    put_all(restored);
    const struct cluster point = restored->now;
    delete_half(restored);
    run_until_rest();
    fault_restore(restored, &point);
}

/* A member's archive is restored into a second cluster, whose user then deletes replicas. */
static void test_copy(void) {
    struct region *original = one_in(3) ? a : b, *copy = &world.regions[world.region_count];
    run_add_replica(b);
    put_all(original);
    copy->name = original->name;
    copy->replicator_count = 1;
    fault_restore(copy, &original->now);
    delete_half(original);
    task_sleep(FEW_ROUNDS_MS);
    operator_change(copy, GLOBAL_CHANGE(DELETE), one_in(2) ? a : b);
    operator_change(copy, GLOBAL_CHANGE(FORCE), copy);
    run_until_rest();
    if (!region_serves(a) || !region_serves(b))
        fail("a copy of %s removed a member of the original table", original->name);
    replicator_kill(copy, 0);
    task_sleep(FEW_ROUNDS_MS);
    groups_delete(copy);
}

static void require_all_items(struct region *r) {
    for (unsigned k = 0; k < KEYS; k++)
        if (r->now.table_id == 0 || group_of(r, k)->now.cells[k].stored.item.len == 0)
            fail("%s has lost the item of key %u", r->name, k);
}

/* No region can fill another one, so each must keep its items until the operator detaches it. */
static void all_restored(void) {
    run_add_replica(b);
    run_add_replica(c);
    run_until_rest();
    put_all(a);
    run_until_rest();
    for (EACH_REGION(r)) {
        const struct cluster point = r->now;
        fault_restore(r, &point);
    }
    run_until_rest();
    for (EACH_REGION(r))
        require_all_items(r);
}

/* A replica is restored to a time between its fill and its first client, and loses its only peer.
 */
static void last_copy(void) {
    run_until_rest();
    put_all(a);
    operator_add(a, b);
    while (state_of(b) == NULL || state_of(b)->stage == GLOBAL_STAGE(FILLING))
        task_sleep(1);
    const struct cluster point = b->now;
    a->cut_until_ms[b->number] = b->cut_until_ms[a->number] = UINT64_MAX;
    fault_restore(b, &point);
    operator_change(b, GLOBAL_CHANGE(FORCE), a);
    task_sleep(FEW_ROUNDS_MS);
    require_all_items(b);
}

static void lose_records_of_a_and_b(void) {
    records_rewind(a, &a->archived_records);
    records_rewind(b, &b->archived_records);
}

/* All survivors lose their unarchived records after a removal, and the removed region returns. */
static void lost_removal(void) {
    put_all(a);
    run_add_replica(b);
    run_add_replica(c);
    run_until_rest();
    world.lazy_records = true;
    for (EACH_REGION(r)) {
        records_archive(r);
        c->cut_until_ms[r->number] = UINT64_MAX;
    }
    operator_change(a, GLOBAL_CHANGE(FORCE), c);
    delete_half(a);
    task_sleep(UINT64_C(3) * FEW_ROUNDS_MS);
    lose_records_of_a_and_b();
}

/* All other members lose the configurations in which a region joined. */
static void lost_invitation(void) {
    run_add_replica(b);
    run_until_rest();
    records_archive(a);
    records_archive(b);
    a->archive_down_until_ms = b->archive_down_until_ms = UINT64_MAX;
    operator_add(a, c);
    task_sleep(FEW_ROUNDS_MS / 2);
    lose_records_of_a_and_b();
}

/* A recovery without the archive returns the records to a time when the table was regional. */
static void lost_membership(void) {
    run_until_rest();
    const struct records regional = a->now.records;
    run_add_replica(b);
    put_all(a);
    run_until_rest();
    records_rewind(a, &regional);
    task_sleep(FEW_ROUNDS_MS);
    operator_change(a, GLOBAL_CHANGE(FORCE), a);
    run_until_rest();
    require_all_items(a);
    require_all_items(b);
}

/* ---- replicators */

static void add_b(void *arg) {
    (void)arg;
    operator_add(a, b);
}

/* A replicator stops just after it has made the table global, and returns within its lease. In some
 * seeds, the other replicator owns the table and does not know of it. */
static void quick_restart(void) {
    const unsigned slot = world.seed % REPLICATORS_MAX;
    a->replicator_count = REPLICATORS_MAX;
    replicator_start(a, 1);
    task_sleep(FEW_ROUNDS_MS);
    struct replicator *other = a->replicators[!slot];
    a->replicators[!slot] = NULL; /* it runs, but gets no request */
    task_start(add_b, NULL);
    while (state_of(a) == NULL)
        task_sleep(1);
    a->replicators[!slot] = other;
    replicator_kill(a, slot);
    replicator_start(a, slot);
    task_sleep(6 * FEW_ROUNDS_MS);
    if (b->table == NULL)
        fail("no replicator has begun to create the replica");
}

script_fn *script_named(const char *name) {
    static const struct {
        const char *name;
        script_fn *run;
    } scripts[] = {
        {"unread-log", unread_log},     {"busy-exchange", busy_exchange},
        {"equal-times", equal_times},   {"replay", replay},
        {"slow-fill", slow_fill},       {"late-rows", late_rows},
        {"late-floor", late_floor},     {"slow-clock", slow_clock},
        {"fast-peer", fast_peer},       {"reused-version", reused_version},
        {"lost-rows", lost_rows},       {"old-restore", old_restore},
        {"lost-removal", lost_removal}, {"lost-invitation", lost_invitation},
        {"test-copy", test_copy},       {"all-restored", all_restored},
        {"last-copy", last_copy},       {"lost-membership", lost_membership},
        {"long-absence", long_absence}, {"late-expiry", late_expiry},
        {"older-peer", older_peer},     {"quick-restart", quick_restart},
    };
    for (size_t i = 0; name != NULL && i < sizeof scripts / sizeof scripts[0]; i++)
        if (strcmp(scripts[i].name, name) == 0)
            return scripts[i].run;
    return NULL;
}
