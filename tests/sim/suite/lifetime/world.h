/* world: the state and functions that the files of the lifetime scenario share.
 *
 * The scenario is sequential code on the scheduler's stack. A function that waits runs the
 * simulation in the meantime, and returns at once after the run has failed. Requests, commands and
 * faults go to the current region. The global scenario uses the steps that need no model.
 */
#ifndef TC_SIM_SUITE_LIFETIME_WORLD_H
#define TC_SIM_SUITE_LIFETIME_WORLD_H

#include "sim/suite/lifetime/api.h"

#define LIFE_HOUR_MS    UINT64_C(3600000)
#define LIFE_DAY_MS     (24 * LIFE_HOUR_MS)
#define LIFE_TIMEOUT_NS (120 * SUITE_S) /* for anything that must happen eventually */

enum {
    LIFE_TABLES_MAX = 3,
    LIFE_BACKUPS_MAX = 64,
    LIFE_RETENTION_DAYS = 35,
};

struct life {
    struct suite *suite;
    struct tc_prng prng;
    struct life_table *tables[LIFE_TABLES_MAX]; /* deleted ones live on in their backups */
    size_t table_count;
    struct life_backup backups[LIFE_BACKUPS_MAX];
    size_t backup_count;
    uint32_t names;   /* tables and backups named so far */
    uint32_t stamps;  /* write requests so far */
    uint64_t enabled; /* bit i: this seed uses row i of the table of actions */
    bool wrong_types; /* items may have numbers where indexes need strings */
    bool has_filled_log;
    bool disturbed;                       /* a fault was injected since the last idle period */
    char warning[LIFE_WHY_BYTES];         /* the last one about the archive, to explain a failure */
    char restore_failure[LIFE_WHY_BYTES]; /* the last such message */
};

extern struct life life;

static inline uint64_t life_now_ms(void) {
    return suite_true_ns(life.suite) / SUITE_MS;
}

static inline uint32_t life_below(uint64_t bound) {
    return (uint32_t)tc_prng_below(&life.prng, bound);
}

static inline bool life_one_in(uint32_t n) {
    return life_below(n) == 0;
}

static inline bool life_ok(void) {
    return !life.suite->failed;
}

/* A random table. There is always at least one. */
static inline struct life_table *life_any_table(void) {
    return life.tables[life_below(life.table_count)];
}

/* ---- driver.c */

/* Initialize `life` and the parameters of the clusters. */
void life_init(struct suite *s);

/* ---- actions.c */

/* Choose the actions of this seed. */
void life_actions_choose(void);
bool life_action_is_enabled(void (*run)(void));
/* Run one of them. */
void life_actions_step(void);

/* ---- time.c */

void life_sleep_ms(uint64_t ms);
/* Sleep before the next poll of something that began at since_ns. Return false, and fail the run
 * with the message, if it has taken too long. */
bool life_poll(uint64_t since_ns, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Skip time and wait until the cluster has leaders again. Stopped daemons stay stopped. */
void life_skip(uint64_t ms);
/* Skip an idle period, start all daemons, and let the scrubber do the work that has fallen due. */
void life_idle(uint64_t ms);

/* ---- tool.c */

/* Add the process of the `tercet` command to the cluster. */
void life_tool_init(void);
/* Run `tercet` with these space-separated arguments on the machine of storage-a, and return its
 * exit status. ret_output is replaced by its standard output and, after a failure, its errors. */
int life_tool(struct tc_buf *ret_output, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* The options with which the command finds the cluster. */
const char *life_tool_cluster(void);
const char *life_tool_scrubber(void);

/* ---- check.c */

/* Wait until the table and all its indexes are ACTIVE, and return the bits of the indexes. */
unsigned life_await_table(const char *name, const char *origin);
/* Wait until it has exactly these indexes. */
void life_await_indexes(const char *name, unsigned indexes);
/* Wait until the indexes match the table. */
void life_check_indexes(const char *name, unsigned indexes, bool has_ttl);
/* Check a table's items and indexes, and wait for TTL to delete what is due. */
void life_check_table(struct life_table *t);
/* Wait for a restored or imported table. Check that it has these indexes and what `source` held
 * during the span. Then the table joins the model, or is deleted. */
void life_check_copy(const char *name, const char *origin, const struct life_table *source,
                     struct life_span span, unsigned indexes);

/* ---- check_archive.c */

/* Pass each log line of a scrubber, so that the checks know when it stored its snapshots. */
void life_note_stored_snapshot(uint32_t region, const char *log_line);
/* Call before the scrubber's last run: the checks count only the snapshots that exist now. */
void life_note_snapshots(void);
/* The following checks expect that the scrubber has had some days since the last change. */
void life_check_archive_is_trimmed(void);
void life_check_archive_is_empty(void);

/* ---- act_items.c */

void life_act_write(void);
void life_act_batch(void);
void life_act_transact(void);
/* Call this last, because the room for the body depends on the item's other attributes. */
void life_sometimes_add_body(const struct life_table *t, uint32_t key, struct life_item *item);
/* Write `count` different keys concurrently. */
void life_write_keys(struct life_table *t, uint32_t count);
/* Write about `count` log entries to the table. */
void life_write_many(struct life_table *t, uint32_t count);
/* Run one transaction that writes to t and, if there is one, to another table. Its items in t have
 * a number in the attribute `wrong`, unless that is -1. Return false if it was rejected. */
bool life_transact(struct life_table *t, int wrong);

/* ---- act_widest.c */

/* All indexes that a table can have now. */
unsigned life_every_index(void);
void life_act_widest_transaction(void);

/* ---- act_upgrade.c */

/* The format level of the current region. */
uint32_t life_format_level(void);
uint32_t life_lowest_format_level(void); /* among all regions */
/* Raise it to the newest, unless it is the newest. */
void life_finalize_upgrade(void);
/* If the cluster is at level 2, run some of the actions that this level allows, and finalize. */
void life_run_level_2(void);
/* Call between actions. Each region finalizes at its own random time. */
void life_upgrade_step(void);

/* ---- act_scaling.c */

void life_act_switch_scaling(void);
void life_check_scaling(const struct life_table *t);

/* ---- act_tables.c */

void life_act_create_table(void);
void life_act_delete_table(void);
void life_act_change_index(void);
void life_act_enable_ttl(void);
void life_act_check_table(void);
/* Add the index, or drop it if the table has it. */
void life_change_index(struct life_table *t, unsigned index);
/* These three leave the model unchanged. The last one does not wait for the response. */
void life_create_table(const char *name, unsigned indexes);
void life_enable_ttl(const char *name);
void life_request_index(struct life_call *c, const char *name, unsigned index, bool adds);
/* Create a table outside the model, whose key is the number k. */
void life_create_scratch_table(char ret_name[LIFE_NAME_BYTES]);
/* Delete a table of the model. */
void life_delete_table(struct life_table *t);
/* The same, but create another table if it was the last one. */
void life_retire_table(struct life_table *t);
/* Send DeleteTable, and return when it took effect. */
struct life_span life_drop_table(const char *name);
/* Append the body of a CreateTable request. */
void life_table_definition(struct tc_buf *b, const char *name, unsigned indexes);
void life_new_name(char ret_name[LIFE_NAME_BYTES], const char *prefix);
/* The same for a table or backup, whose name may have the greatest length. */
void life_new_table_name(char ret_name[LIFE_NAME_BYTES], const char *prefix);
struct life_table *life_add_table(const char *name, unsigned indexes);

/* ---- act_backups.c */

void life_act_create_backup(void);
void life_act_delete_backup(void);
void life_act_restore_backup(void);
void life_add_backup(const struct life_backup *b);
/* Wait until no backup is CREATING. */
void life_await_backups(void);
/* Wait for the restore of a table outside the model. If it fails, the table must disappear, and the
 * daemon's message must contain `reason`. */
bool life_restore_succeeds(const char *table, const char *reason);
/* Check that ListBackups returns the model's backups, and forget expired ones. */
void life_check_backup_list(void);
/* Restore backup i and check the result, then delete it unless it is a system backup. */
void life_retire_backup(size_t i);

/* ---- act_pitr.c */

void life_act_switch_pitr(void);
void life_act_restore_point(void);
void life_act_export_import(void);
void life_switch_pitr(struct life_table *t, bool enable);
/* Restore a table that has point-in-time recovery to random times, and check the results. */
void life_restore_points(struct life_table *t);

/* ---- act_bulk.c */

void life_act_bulk_put(void);

/* ---- bucket.c */

/* Store an object immediately, even during an outage. */
void life_bucket_put(const char *name, struct tc_slice bytes);

/* ---- act_streams.c */

void life_act_switch_stream(void);
void life_act_read_streams(void);
void life_act_expire_record(void);
void life_enable_stream(struct life_table *t);
/* Enable the stream unless it is enabled. */
void life_require_stream(struct life_table *t);
/* Return a random table, after enabling its stream. NULL if this seed has no streams. */
struct life_table *life_streamed_table(void);
/* Call before a request that ends the table's stream, if it has one. */
void life_end_stream(const struct life_table *t);
/* Return true if a stream of the table must have recorded the change. */
bool life_stream_records(const struct life_table *t, const struct life_change *c);
/* The time from which the table's current stream has every write. */
uint64_t life_stream_since_ms(const struct life_table *t);
/* Check the streams after `tercet recover`. The disks were lost at lost_ms. */
void life_streams_recovered(uint64_t lost_ms);
/* Check the streams after `tercet restore`, which kept at least the writes up to safe_ms. */
void life_streams_restored(uint64_t safe_ms);

/* ---- act_reshape.c */

void life_act_split(void);
void life_act_merge(void);
void life_act_lagging_replica(void);
/* Wait until autoadmin has split the partitions of the table that are too large. */
void life_check_partitions(const struct life_table *t);
/* Run `tercet partitions`. life_group_table returns the name that it listed for a group, or NULL if
 * the group has no leader. */
void life_groups_refresh(void);
const char *life_group_table(uint64_t group_id);

/* ---- act_faults.c */

/* Start the supervisor, which restarts daemons that have exited. */
void life_faults_init(void);
void life_act_restart(void);
void life_act_outage(void);
/* Kill a daemon. The supervisor leaves it alone until life_start or life_heal. */
void life_stop(struct suite_proc *p);
/* Stop all daemons of a kind; NULL means every kind. */
void life_stop_kind(const char *kind);
/* Kill a daemon that is running, and restart it after ms. */
void life_stop_for(struct suite_proc *p, uint64_t ms);
void life_start(struct suite_proc *p);
/* Stop a random subset of the daemons. */
void life_stop_some(void);
/* End all faults and start all daemons. */
void life_heal(void);

/* ---- act_identities.c */

/* Does nothing if the routers have no root key. */
void life_act_change_identities(void);
/* Check that valid keys and sessions work, and that revoked and expired ones do not. */
void life_check_identities(void);

/* ---- act_disasters.c */

void life_act_lose_zone(void);
void life_act_recover(void);
void life_act_restore_cluster(void);
/* End all faults, and wait until the groups are healed. */
void life_prepare_disaster(void);
/* Check all tables, the list of backups, and the identities. */
void life_check_tables(void);
/* The latest restore point in the archive, or 0. */
uint64_t life_restore_point_ms(void);
/* Return true if every group has three replicas. */
bool life_is_healed(void);
/* Wait until that is so. */
void life_await_healing(void);
/* Give the archive the time that it needs to store all earlier writes. */
void life_await_archive(void);
struct suite_proc *life_storage_node(size_t i);
void life_lose_other_disks(size_t survivor);
/* Run `tercet recover` after that. `options` is empty or ends with a space. */
void life_recover_from(size_t survivor, const char *options);
/* Also stops autoadmin and the replicators. */
void life_lose_all_disks(void);
/* Run `tercet restore` after that, and start the first node. until_ms 0 means the latest point. */
void life_restore_cluster(uint64_t until_ms);
void life_start_restored_cluster(void);

/* ---- act_torn.c */

void life_act_recover_under_transactions(void);

/* ---- act_full_log.c */

void life_act_long_outage(void);
void life_act_fill_log(void);

/* ---- act_failover.c */

void life_act_fail_over(void);
/* Call when a restore, export or import has been accepted. A failover may be waiting for it. */
void life_job_accepted(void);

/* ---- act_regions.c */

void life_act_switch_replica(void);
void life_act_write_remotely(void);
void life_act_restart_remotely(void);
void life_act_stay_away(void);
void life_act_restore_remotely(void);
/* These two do nothing if there is no second region, or nothing to change. */
void life_add_replica(struct life_table *t);
void life_delete_replica(struct life_table *t);
/* Wait until both regions have the same items. */
void life_await_replica(const struct life_table *t);
/* Also check the replica's status and indexes. */
void life_check_replica(const struct life_table *t);

#endif
