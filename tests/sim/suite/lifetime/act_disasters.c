/* Lost disks, handled as docs/runbooks/lost-quorum.md and lost-everything.md describe. */
#include "sim/suite/lifetime/world.h"

#include <string.h>

enum {
    ARCHIVE_LAG_MS = 4000, /* with the options of layout.c, older writes survive a restore */
    QUIET_MS = 1000,
};

static const char *const nodes[] = {"storage-a", "storage-b", "storage-c"};

static struct suite_proc *storage_node(size_t i) {
    return suite_proc_find(life.suite, nodes[i % 3]);
}

/* Return true if every group has three replicas again. */
static bool is_healed(void) {
    struct tc_buf out = {0};
    bool healed = life_tool(&out, "heal %s", life_tool_cluster()) == 0;
    tc_buf_deinit(&out);
    return healed;
}

static void await_healing(void) {
    uint64_t since_ns = life.suite->now_ns;
    while (!is_healed() && life_poll(since_ns, "groups do not get three replicas again"))
        life_sleep_ms(QUIET_MS);
}

static void prepare_disaster(void) {
    life_heal();
    (void)life_streamed_table();
    await_healing();
    if (life.disturbed) /* the archive catches up, and locks of dead coordinators are resolved */
        life_sleep_ms(2 * ARCHIVE_LAG_MS);
}

static void lose_disk(struct suite_proc *p) {
    life_stop(p);
    sim_fs_wipe(p->fs);
    life.suite->fault_count++;
}

static void check_tables(void) {
    for (size_t i = 0; i < life.table_count; i++)
        life_check_table(life.tables[i]);
    life_check_backup_list();
}

/* The cluster is idle when the disks are lost, so the remaining one has every write. */
void life_act_recover(void) {
    struct tc_buf out = {0};
    char command[200], plan[20];
    size_t first = life_below(3);
    prepare_disaster();
    life_sleep_ms(QUIET_MS);
    uint64_t lost_ms = life_now_ms();
    lose_disk(storage_node(first));
    lose_disk(storage_node(first + 1));
    snprintf(command, sizeof command, "recover --lost %s --lost %s %s", storage_node(first)->name,
             storage_node(first + 1)->name, life_tool_cluster());
    life_sleep_ms(ARCHIVE_LAG_MS);
    uint64_t since_ns = life.suite->now_ns;
    do { /* the plan changes until the remaining node has given up its leaderships */
        life_sleep_ms(QUIET_MS);
        (void)life_tool(&out, "%s --json", command);
        snprintf(plan, sizeof plan, "0%.*s",
                 TC_SLICE_ARGS(suite_json_get(tc_buf_slice(&out), "plan")));
    } while (life_tool(&out, "%s --apply=%s", command, plan + 1) != 0 &&
             life_poll(since_ns, "tercet recover fails: %.*s", TC_SLICE_ARGS(tc_buf_slice(&out))));
    life_heal();
    await_healing();
    check_tables();
    life_streams_recovered(lost_ms);
    tc_buf_deinit(&out);
}

static void roll_back(struct life_table *t, uint64_t since_ms) {
    struct life_content content;
    char why[LIFE_WHY_BYTES];
    if (!life_scan(t->name, -1, &content))
        return;
    const struct life_span span = {since_ms, life_now_ms()};
    if (!life_model_allows(t, span, &content, why))
        suite_fail(life.suite, "table %s is wrong after tercet restore: %s", t->name, why);
    else
        life_model_roll_back(t, span, &content);
}

/* Only the storage nodes and autoadmin are stopped; the archiver and all others keep running. */
void life_act_restore_cluster(void) {
    struct suite *s = life.suite;
    struct tc_buf out = {0};
    prepare_disaster();
    life_sleep_ms(ARCHIVE_LAG_MS);
    for (uint32_t n = life_below(4); n > 0; n--) {
        life_act_write();
        life_act_transact();
        life_sleep_ms(life_below(QUIET_MS));
    }
    uint64_t safe_ms = life_now_ms() - ARCHIVE_LAG_MS;
    for (size_t i = 0; i < 3; i++)
        lose_disk(storage_node(i));
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (strcmp(s->procs[i].kind, "autoadmin") == 0)
            life_stop(&s->procs[i]);
    life_sleep_ms(QUIET_MS);
    life_skip(LIFE_HOUR_MS / 4);
    if (life_tool(&out, "restore") != 0)
        suite_fail(s, "tercet restore fails: %.*s", TC_SLICE_ARGS(tc_buf_slice(&out)));
    life_start(storage_node(0));
    life_start(suite_proc_find(s, "autoadmin-a"));
    for (size_t i = 0; i < life.table_count; i++)
        roll_back(life.tables[i], safe_ms);
    life_heal();
    await_healing();
    check_tables();
    life_streams_restored(safe_ms);
    tc_buf_deinit(&out);
}
