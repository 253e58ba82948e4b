/* The table of actions. A new feature joins the scenario by adding a row.
 *
 * An action uses the API or the `tercet` command, updates the model, and checks what it can. It
 * does nothing if it does not apply, and must tolerate faults that other actions have started. */
#include "base/assert.h"
#include "sim/suite/lifetime/act_encryption.h"
#include "sim/suite/lifetime/act_schedules.h"
#include "sim/suite/lifetime/object_store.h"
#include "sim/suite/lifetime/vectors.h"
#include "sim/suite/lifetime/world.h"

static const struct action {
    const char *name;
    uint32_t weight;
    uint32_t seeds_percent; /* that enable it */
    void (*run)(void);
} actions[] = {
    {"write", 10, 100, life_act_write},
    {"write in a batch", 4, 70, life_act_batch},
    {"transact", 8, 85, life_act_transact},
    {"check a table", 2, 100, life_act_check_table},
    {"create a table", 4, 100, life_act_create_table},
    {"delete a table", 4, 75, life_act_delete_table},
    {"add or drop an index", 5, 70, life_act_change_index},
    {"enable TTL", 2, 40, life_act_enable_ttl},
    {"switch auto scaling", 2, 50, life_act_switch_scaling},
    {"create a backup", 7, 85, life_act_create_backup},
    {"delete a backup", 1, 50, life_act_delete_backup},
    {"restore a backup", 2, 70, life_act_restore_backup},
    {"schedule backups", 2, 50, life_act_schedule_backups},
    {"switch PITR", 4, 70, life_act_switch_pitr},
    {"restore to a point in time", 2, 85, life_act_restore_point},
    {"export and import", 2, 50, life_act_export_import},
    {"switch a stream", 4, 60, life_act_switch_stream},
    {"read the streams", 4, 100, life_act_read_streams},
    {"let a record expire", 1, 100, life_act_expire_record},
    {"change identities", 5, 70, life_act_change_identities},
    {"split", 3, 55, life_act_split},
    {"merge", 3, 55, life_act_merge},
    {"lagging replica", 2, 40, life_act_lagging_replica},
    {"restart daemons", 4, 55, life_act_restart},
    {"object store outage", 2, 45, life_act_outage},
    {"roll back a disk", 2, 60, life_act_roll_back_disk},
    {"lose a zone", 2, 40, life_act_lose_zone},
    {"copy the archive", 2, 50, life_act_copy_archive},
    {"lose the archive", 2, 50, life_act_lose_archive},
    {"long archive outage", 2, 40, life_act_long_outage},
    {"fill the log", 2, 20, life_act_fill_log},
    {"recover under transactions", 2, 35, life_act_recover_under_transactions},
    {"recover", 1, 30, life_act_recover},
    {"restore the cluster", 2, 30, life_act_restore_cluster},
    /* The remaining actions need a second region. */
    {"add or delete a replica", 4, 100, life_act_switch_replica},
    {"write in the second region", 5, 100, life_act_write_remotely},
    {"fault in the second region", 3, 60, life_act_restart_remotely},
    {"fail over to the second region", 5, 100, life_act_fail_over},
    {"the second region stays away", 2, 70, life_act_stay_away},
    {"restore the second region", 1, 50, life_act_restore_remotely},
};

enum {
    ACTIONS = sizeof actions / sizeof actions[0],
};

static_assert(ACTIONS <= 64, "life.enabled has one bit for each action");

static uint32_t weight_of(size_t i) {
    return life.enabled >> i & 1 ? actions[i].weight : 0;
}

void life_actions_choose(void) {
    for (size_t i = 0; i < ACTIONS; i++) {
        if (actions[i].run == life_act_switch_replica && life.suite->swarm.replicators == 0)
            return;
        if (life_below(100) < actions[i].seeds_percent) {
            life.enabled |= UINT64_C(1) << i;
            suite_trace(life.suite, "---- enabled: %s", actions[i].name);
        }
    }
}

bool life_action_is_enabled(void (*run)(void)) {
    for (size_t i = 0; i < ACTIONS; i++)
        if (actions[i].run == run)
            return weight_of(i) > 0;
    return false;
}

/* Bulk puts use a generator of their own, so that they do not change which other actions a seed
 * draws. */
static void sometimes_put_in_bulk(void) {
    const struct tc_prng shared = life.prng;
    life.prng = tc_prng(tc_prng_u64(&life.prng));
    if (life_one_in(30) && life_ok()) {
        suite_trace(life.suite, "---- bulk put");
        life_act_bulk_put();
    }
    life.prng = shared;
}

void life_actions_step(void) {
    uint32_t total = 0;
    size_t i = 0;
    for (size_t k = 0; k < ACTIONS; k++)
        total += weight_of(k);
    for (uint32_t draw = life_below(total); draw >= weight_of(i); i++)
        draw -= weight_of(i);
    TC_ASSERT(i < ACTIONS);
    suite_trace(life.suite, "---- %s", actions[i].name);
    actions[i].run();
    sometimes_put_in_bulk();
    life_vectors_step();
    life_encryption_step();
    life_upgrade_step();
}
