/* Clusters that start at an older format level, and `tercet upgrade finalize`. All daemons are of
 * this build, as they are at the end of a rolling upgrade. */
#include "base/probe.h"
#include "core/cluster/format_levels.h"
#include "engine/system/system.h"
#include "sim/suite/global/regions.h"

enum {
    LEVEL_2_ACTIONS_MAX = 12,
    FINALIZE_ONE_IN = 20, /* actions */
    PUBLISH_MS = 3000,    /* until all daemons know the new level */
};

static uint32_t finalized; /* bit i: region i */

tc_err __real_catalog_write(struct catalog *c, const struct system_record *r, uint64_t expected);
tc_err __wrap_catalog_write(struct catalog *c, const struct system_record *r, uint64_t expected);

/* Autoadmin records the first level of a new cluster, as the version of a record. */
tc_err __wrap_catalog_write(struct catalog *c, const struct system_record *r, uint64_t expected) {
    struct system_record record = *r;
    if (suite_is_scripted(suite_current) && suite_proc_is(suite_proc_self(), "autoadmin") &&
        tc_slice_eq(r->kind, TC_SLICE_LIT(SYSTEM_KIND_LEVEL)))
        record.version = life_profile.first_level;
    return __real_catalog_write(c, &record, expected);
}

uint32_t life_format_level(void) {
    return finalized >> life.suite->region & 1 ? FORMAT_LEVEL_NEWEST : life_profile.first_level;
}

uint32_t life_lowest_format_level(void) {
    return finalized == regions_all() ? FORMAT_LEVEL_NEWEST : life_profile.first_level;
}

void life_finalize_upgrade(void) {
    const uint64_t since_ns = life.suite->now_ns;
    struct tc_buf out = {0};
    if (life_format_level() == FORMAT_LEVEL_NEWEST)
        return;
    while (life_tool(&out, "upgrade finalize %s", life_tool_cluster()) != 0 &&
           life_poll(since_ns, "tercet upgrade finalize fails: %.*s",
                     TC_SLICE_ARGS(tc_buf_slice(&out)))) {
    }
    if (life_profile.dimensions > 0) /* the next action may create a vector index */
        life_sleep_ms(PUBLISH_MS);
    finalized |= 1U << life.suite->region;
    tc_buf_deinit(&out);
    TC_PROBE("lifetime: the format level is raised");
}

void life_run_level_2(void) {
    static void (*const actions[])(void) = {
        life_act_write,      life_act_transact,      life_act_batch,       life_act_change_index,
        life_act_enable_ttl, life_act_create_backup, life_act_switch_pitr, life_act_restore_backup,
        life_act_split,      life_act_merge,         life_act_restart,     life_act_delete_table};
    if (life_format_level() != 2)
        return;
    for (uint32_t n = life_below(LEVEL_2_ACTIONS_MAX); n > 0 && life_ok(); n--) {
        actions[life_below(sizeof actions / sizeof actions[0])]();
        if (life_one_in(LEVEL_2_ACTIONS_MAX / 2))
            life_idle((1 + life_below(2 * LIFE_RETENTION_DAYS)) * LIFE_DAY_MS);
    }
    life_finalize_upgrade();
    life_act_transact();
    life_sleep_ms(PUBLISH_MS);
}

void life_upgrade_step(void) {
    REGIONS_EACH(regions_all()) {
        if (life_format_level() < FORMAT_LEVEL_NEWEST && life_one_in(FINALIZE_ONE_IN))
            life_finalize_upgrade();
    }
}
