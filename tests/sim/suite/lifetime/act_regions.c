/* Actions on global tables. The model describes the first region, and a table's replica in the
 * second one must converge on it. Concurrent writes are left to the global scenario. */
#include "base/probe.h"
#include "core/cluster/format_levels.h"
#include "core/global/version.h"
#include "sim/suite/global/regions.h"

enum {
    REMOTE = 1,
    BOTH = 3,
    TRIM_ENTRIES = 320, /* enough for the replicas of one group to trim their logs */
    ARCHIVE_LAG_MS = 4000,
};

static void heal_regions(void) {
    REGIONS_EACH(BOTH) {
        life_heal();
    }
}

void life_add_replica(struct life_table *t) {
    if (life.suite->region_count == 1 || t->is_global)
        return;
    life_require_stream(t);
    regions_request_replica(t->name, REMOTE);
    t->is_global = true;
    for (uint32_t n = life_below(20); n > 0; n--) {
        (void)life_transact(t, -1);
        life_sleep_ms(life_below(200));
    }
    life_check_table(t);
    TC_PROBE("lifetime: a table gets a replica");
}

void life_delete_replica(struct life_table *t) {
    if (!t->is_global)
        return;
    regions_request_departure(t->name, "Delete", REMOTE);
    t->is_global = false;
    regions_await_members(t->name, 1);
    regions_await_rest(t->name, 1);
    REGIONS_IN(REMOTE) {
        regions_await_deleted(t->name);
    }
}

/* Return a random table, after giving it a replica. */
static struct life_table *any_global_table(void) {
    struct life_table *t = life_any_table();
    life_add_replica(t);
    return t;
}

void life_await_replica(const struct life_table *t) {
    struct life_content local, remote = {0};
    const uint64_t since_ns = life.suite->now_ns;
    while (life_scan(t->name, -1, &local)) {
        REGIONS_IN(REMOTE) {
            (void)life_scan(t->name, -1, &remote);
        }
        uint32_t key = 0;
        while (key < LIFE_KEYS && life_item_equal(&local.items[key], &remote.items[key]))
            key++;
        if (key == LIFE_KEYS)
            return;
        (void)life_poll(since_ns, "item %u of %s has stamp %u, but %u in the other region", key,
                        t->name, local.items[key].stamp, remote.items[key].stamp);
    }
}

void life_check_replica(const struct life_table *t) {
    regions_await_members(t->name, BOTH);
    life_await_replica(t);
    REGIONS_IN(REMOTE) {
        life_await_indexes(t->name, t->indexes);
        life_check_indexes(t->name, t->indexes, t->ttl_since_ms != 0);
    }
}

static void check_global_tables(void) {
    for (size_t i = 0; i < life.table_count; i++)
        if (life.tables[i]->is_global)
            life_check_table(life.tables[i]);
}

void life_act_switch_replica(void) {
    struct life_table *t = life_any_table();
    if (t->is_global && life_one_in(2))
        life_delete_replica(t);
    else
        life_add_replica(t);
}

static void write_remotely(struct life_table *t, uint32_t key) {
    struct life_change change = {.key = key, .span.from_ms = life_now_ms()};
    struct life_call c = {0};
    struct tc_buf b = {0};
    const bool deletes = life_model_item(t, key).stamp != 0 && life_one_in(3);
    if (deletes) {
        life_key_write(&b, key);
    } else {
        change.item.stamp = ++life.stamps;
        for (unsigned i = 0; i < LIFE_INDEXES; i++)
            change.item.attributes[i] = (uint8_t)life_below(LIFE_STRINGS + 1);
        life_item_write(&b, key, &change.item);
    }
    REGIONS_IN(REMOTE) {
        life_call_start(&c, deletes ? "DeleteItem" : "PutItem", "{'TableName':'%s','%s':%.*s}",
                        t->name, deletes ? "Key" : "Item", TC_SLICE_ARGS(tc_buf_slice(&b)));
        (void)life_call_require(&c, NULL);
    }
    life_await_replica(t);
    change.span.until_ms = life_now_ms();
    life_model_record(t, change);
    life_call_deinit(&c);
    tc_buf_deinit(&b);
}

/* At format level 3, a deletion by TTL gets the current time. */
static bool may_lose_to_expiry(const struct life_table *t, uint32_t key) {
    const struct life_item old = life_model_item(t, key);
    return life_profile.first_level < FORMAT_LEVEL_DELAYED_VERSIONS &&
           life_model_due_ms(t, &old) <= life_now_ms() + LIFE_HOUR_MS;
}

void life_act_write_remotely(void) {
    struct life_table *t = any_global_table();
    life_check_table(t);
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        if (life_one_in(4) && !may_lose_to_expiry(t, key))
            write_remotely(t, key);
    life_check_table(t);
}

void life_act_restart_remotely(void) {
    REGIONS_IN(REMOTE) {
        if (life_one_in(3))
            life_act_outage();
        else
            life_act_restart();
    }
}

void life_act_stay_away(void) {
    struct life_table *t = any_global_table();
    heal_regions();
    REGIONS_IN(REMOTE) {
        life_stop_kind(NULL);
    }
    life_write_many(t, life_one_in(2) ? TRIM_ENTRIES : LIFE_KEYS);
    life_idle((7 + life_below(40)) * LIFE_DAY_MS);
    life_check_backup_list();
    life_act_transact();
    heal_regions();
    check_global_tables();
    regions_await_rest(t->name, BOTH);
    TC_PROBE("lifetime: a region returns after weeks");
}

/* Items that were deleted after the restore point, and have no tombstone left, must stay deleted.
 */
void life_act_restore_remotely(void) {
    struct life_table *t = any_global_table();
    heal_regions();
    REGIONS_IN(REMOTE) {
        life_await_healing();
    }
    life_sleep_ms(ARCHIVE_LAG_MS);
    const uint64_t until_ms = life_now_ms();
    life_write_many(t, LIFE_KEYS);
    regions_await_rest(t->name, BOTH);
    REGIONS_IN(REMOTE) {
        life_await_archive();
        life_stop_kind(NULL);
        life_lose_all_disks();
    }
    life_act_transact();
    REGIONS_IN(REMOTE) {
        life_restore_cluster(until_ms);
        life_heal();
        life_await_healing();
    }
    check_global_tables();
    TC_PROBE("lifetime: the second region is restored");
}
