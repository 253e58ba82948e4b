/* Declarations shared by the actions of `tercet migrate`. Functions that return bool have printed
 * the reason if they return false, unless the command was interrupted. */
#ifndef TC_CLI_MIGRATE_RUN_H
#define TC_CLI_MIGRATE_RUN_H

#include "base/list.h"
#include "cli/common/progress.h"
#include "migrate/migrate.h"
#include "tables.h"

/* ---- migrate.c: the command line */

struct run_options {
    const char *directory;
    /* The endpoints and table names on the command line. Whatever was not given is empty. */
    struct migrate_state given;
    const char *pause, *switch_clients, *resume;
    uint64_t read_units, connections;
    uint64_t late_write_s, settle_s, quiet_s, drain_s, watch_s;
    bool enable_stream, close_stream, no_copy, no_follow, repair, json;
};

struct run {
    struct run_options *options;
    const volatile int *interrupted;
    struct migrate_state state;
    struct transfer_place *place; /* of the state file; NULL if the state is not saved */

    struct client *client;
    struct side *sides[MIGRATE_SIDES];
    struct run_table {
        struct table_facts facts[MIGRATE_SIDES];
        enum migrate_pass shown_pass;
        bool has_target; /* when the migration was prepared */
    } *tables;           /* one for each table of the state */

    struct migrate *engine;
    struct migrate_config config;
    struct migrate_status status; /* after the last step */
    struct tc_list calls, idle_calls;
    uint64_t epoch_ms; /* see run_now_ms */
    uint64_t saved_ms, warned_ms, rechecked_ms;
    size_t recheck_count;
    /* Since when every table has been verified and no write could take effect late, or 0. */
    uint64_t ready_ms;
    bool is_caught_up; /* the target has the changes up to ready_ms */

    struct progress progress;
    uint64_t progress_count;
    bool hides_progress; /* a question or another program is using the terminal */
    char progress_note[128];
};

/* The actions return the exit status. */
int run_copy(struct run *r);
int run_reverse(struct run *r);
int run_verify(struct run *r);
int run_verify_alone(struct run *r);
int run_cutover(struct run *r);
int run_status(struct run *r);

/* ---- state_file.c */

/* Open the state directory and read the state, if there is one. With `lock`, exclude other
 * processes until this one exits. With `create`, create the directory.
 *   Errors   TC_ENOTFOUND  there is no state; this is printed unless `create` is set
 *            TC_EIO        any other failure */
TC_MUST_USE tc_err run_load(struct run *r, bool lock, bool create);
/* Read the state without a lock, for a command that has none of its own. *ret_state is empty if
 * there is no state, and the caller frees it in any case. */
bool run_peek(struct run_options *options, struct migrate_state *ret_state);
bool run_save(struct run *r);

/* ---- attach.c: from the state to the tables that exist */

/* Replace the state's endpoints with those that were given, and open each side that has one. */
bool run_connect(struct run *r);
/* Move the given tables into the empty state. Without any, use all tables of the source. */
bool run_take_tables(struct run *r);
/* Read a table's facts, and copy them into the state. If the state has an id, it must match. */
bool run_read_table(struct run *r, size_t index, enum migrate_side side);
/* Refuse a source into which a migration from its target is writing. */
bool run_check_direction(const struct run *r, size_t index);
/* Refuse a target whose TTL deletes items that the source keeps. */
bool run_check_ttl(const struct run *r, size_t index);
/* Check the tables of a new migration, save its state, and create its targets. */
bool run_prepare(struct run *r);
/* Check that the tables are still those of the state, and that their streams can be followed. */
bool run_attach(struct run *r);
/* Every few seconds, check that one of the targets has not been cut over with another state. */
bool run_recheck_targets(struct run *r);

/* ---- pump.c: connects the protocol to the client */

void run_init(struct run *r, struct run_options *options);
void run_deinit(struct run *r);
/* Return Unix time from a clock that never steps, and that runs while the machine is suspended. */
uint64_t run_now_ms(const struct run *r);
/* Start the protocol with the activities that `config` selects. A command that gives up on a
 * request eventually sets `has_patience`. */
bool run_start(struct run *r, struct migrate_config config, bool has_patience);
/* Send and receive for a few milliseconds, and update r->status. */
bool run_step(struct run *r);
/* Wait for the writes in flight, save the state, and end the protocol. Does nothing without one. */
bool run_stop(struct run *r);
/* Return 0 if `ok`, and otherwise the status of an interrupted or a failed command. */
int run_exit_status(const struct run *r, bool ok);

/* ---- report.c: what the user sees */

/* Print a line about the migration's course, on standard error if the results are JSON. */
void run_say(const struct run *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Print an error, and return false. */
bool run_error(const struct run *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
void run_print_finding(void *run, const struct migrate_finding *f);
void run_show_progress(struct run *r);

#endif
