/* tercet-sim-migrate: lib/migrate between two models of DynamoDB. Start reading at run.c.
 *
 * Time advances in ticks of a few milliseconds, or of minutes while hours pass. A chance applies
 * to one tick or one request, and is in thousandths. A key is an index into its table's items.
 * The models share only the JSON reader with the code under test. */
#ifndef TC_SIM_MIGRATE_WORLD_H
#define TC_SIM_MIGRATE_WORLD_H

#include "base/array.h"
#include "base/prng.h"
#include "core/json/json_view.h"
#include "migrate/migrate.h"

enum {
    TABLES_MAX = 3,
    SLOTS = 16,   /* a shard has the keys of a range of slots */
    VARIANTS = 7, /* of an item; see items.c */
    MINUTE_MS = 60 * 1000,
    HOUR_MS = 60 * MINUTE_MS,
    SHARD_LIFE_MS = 4 * HOUR_MS,
    RETENTION_MS = 24 * HOUR_MS,
    PROGRESS_MS = 10 * MINUTE_MS, /* for any step, once the faults have stopped */
    DELAY_MS_MAX = 5000,          /* of a record, and of the listing of a shard */
    READ_UNIT_BYTES = 4096,
    ITEM_BYTES_MAX = 10000,
};

/* The attributes of an item follow from these fields. */
struct item {
    uint32_t version;   /* 0: absent */
    uint32_t variant;   /* not 0 for a planted change */
    uint64_t expires_s; /* 0: no TTL attribute */
    bool is_invalid;    /* the second endpoint rejects it */
};

struct row {
    struct item item, previous;
    uint32_t position; /* in a Scan */
    /* The record of the last change that the application or TTL has made. */
    struct shard *shard;
    size_t record;
};

struct record {
    uint64_t sequence, written_ms, visible_ms;
    uint32_t key;
    bool is_removal, is_ttl;
};

struct shard {
    char id[48];
    const struct shard *parent;
    uint32_t first_slot, end_slot;
    uint64_t first_sequence, last_sequence;
    uint64_t opened_ms, listed_ms, closed_ms;
    struct record *records;
    size_t count, trimmed;
    uint64_t gap_end; /* after an early trim, Tercet names the position at which to continue */
    bool is_trimmed, has_vanished;
};

struct stream {
    char arn[128];
    struct shard **shards; /* in the order of their creation */
    size_t shard_count;
    uint64_t disabled_ms; /* the status is DISABLING until then; 0: it is ENABLED */
};

/* A table on one endpoint. */
struct replica {
    char name[16];
    struct table *table;
    struct row *rows;
    uint32_t *scan_order;
    bool has_ttl;
    struct stream **streams; /* the last one is the latest */
    size_t stream_count;
};

enum key_type {
    KEY_STRING,
    KEY_STRING_AND_NUMBER,
    KEY_BINARY,
    KEY_TYPES,
};

/* What the checks know about a key. */
struct key_notes {
    bool is_frozen;   /* the application leaves it alone */
    bool is_unlogged; /* the sides may differ although the stream has no record of it */
    bool was_invalid;
    uint32_t expected; /* a bit for each kind of finding that must be reported */
    uint32_t reported;
    uint64_t mirror_ms; /* when another replicator will have copied it; 0: nothing is due */
};

struct table {
    enum key_type key_type;
    uint32_t key_count, item_bytes;
    struct replica replicas[2];
    struct key_notes *notes;
};

/* Each seed draws its own. */
struct faults {
    uint32_t slow, slow_scan, not_sent, throttled, server_error, lost_response, late_write,
        too_long;
    uint32_t unprocessed, empty_page, expired_iterator, unknown_shard;
    uint32_t crash, stop, long_absence, early_trim, new_stream, invalid_item;
    uint64_t record_delay_ms, listing_delay_ms;
};

struct request {
    struct migrate_call *call; /* NULL once the command has given it up */
    uint32_t endpoint;
    char operation[24];
    struct tc_buf body, response;
    long status;
    uint64_t arrives_ms; /* 0: it has arrived, or never will */
    uint64_t ends_ms;
    bool has_failed; /* the response is decided, whatever the endpoint does */
    bool was_not_sent, is_too_long, is_transient;
    bool has_changes; /* the response has a record of the application */
};

enum writers {
    WRITERS_PAUSED,
    WRITERS_RUNNING,
    WRITERS_MIRRORED, /* another replicator copies each write within half the settling time */
};

/* One `tercet migrate` process, and its state file. */
struct command {
    struct migrate_config config;
    struct migrate_state state;
    struct migrate *migration; /* NULL if it is not running */
    struct migrate_status status;
    bool is_suspended;
    struct tc_buf file;
    uint64_t checkpoint_ms;
    uint64_t changed_ms; /* when it last received a record of the application */
    double read_debt;
    uint64_t read_debt_ms;
};

struct world {
    uint64_t seed, now_ms;
    const char *scenario; /* or NULL */
    bool traces;
    struct tc_prng operator_prng, application_prng, network_prng, endpoint_prng, text_prng;
    struct tc_arena arena; /* reset after each request */

    struct table tables[TABLES_MAX];
    size_t table_count;
    struct faults faults;
    bool shuffles_shards, has_short_sequences;
    bool rejects_empty_shards; /* their StartingSequenceNumber is not a valid position */
    bool ends_open_shards;     /* they have an EndingSequenceNumber too, as in dynoxide */
    uint32_t rollover;
    uint64_t shard_life_ms;
    const char *throttled_operation; /* or NULL */
    uint64_t sequence;
    bool may_have_gap; /* something has happened that justifies a finding of a gap */
    bool has_old_streams;
    uint64_t hours_absent;
    uint64_t delayed_until_ms; /* of the records and shards with a long delay */

    uint32_t home;     /* the endpoint that the application uses */
    bool is_switching; /* it may use either */
    enum writers writers;
    uint32_t write_chance, hot_key, version, first_mirrored_version;
    bool reuses_versions, uses_ttl;

    struct request **requests;
    size_t request_count, request_cap;

    struct migrate_config settings; /* the options that every command gets */
    struct command command;
    uint64_t checkpoint_interval_ms;
    bool expects_exact_findings;
};

static inline bool chance(struct tc_prng *p, uint32_t thousandths) {
    return thousandths > 0 && tc_prng_chance(p, thousandths, 1000);
}

static inline uint32_t below(struct tc_prng *p, uint64_t bound) {
    return (uint32_t)tc_prng_below(p, bound);
}

/* ---- main.c */

[[noreturn]] void fail(const struct world *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void trace(const struct world *w, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- run.c and scripts.c: the course of a seed */

typedef void script(struct world *w);
script run_random;
/* Return NULL if there is no script with this name. */
script *scripts_find(const char *name);

/* ---- operator.c */

extern const struct migrate_config copying;

void create_state(struct world *w, enum migrate_pass pass);
/* The present differences have no record that would remove them. */
void note_differences(struct table *t);
/* Start a command on the source's latest streams, as with --enable-stream. */
void attach(struct world *w, struct migrate_config config);
/* Return false if the command has ended. */
bool step(struct world *w);
void idle(struct world *w, uint64_t ms);
/* Return false if the command ends or the time runs out first. */
bool run_until(struct world *w, bool (*is_done)(const struct world *w), uint64_t ms);
/* The command is absent or suspended, or keeps following. */
void pass_hours(struct world *w);
/* Run `copy` or `reverse`, and start it again whenever it ends. */
bool follow_until(struct world *w, bool (*is_done)(const struct world *w), uint64_t ms);
void require(struct world *w, bool has_happened, const char *what);
bool is_verified(const struct world *w);
bool is_current(const struct world *w);

/* ---- cutover.c */

/* Return false if the cutover is refused or interrupted. */
bool cut_over(struct world *w, uint64_t patience_ms);

/* ---- world.c */

void world_init(struct world *w);
void world_deinit(struct world *w);
struct faults world_draw_faults(struct world *w);
/* Advance the application, the endpoints, the network and the command. */
void world_tick(struct world *w);
void world_pass_hours(struct world *w, uint64_t hours, bool command_runs);

/* ---- items.c: DynamoDB JSON, spelled differently each time */

void items_put_key(struct world *w, const struct table *t, uint32_t key, struct tc_buf *out);
void items_put(struct world *w, const struct table *t, uint32_t key, struct item item,
               struct tc_buf *out);
/* These fail the run unless the text is intact. items_read_key also accepts an item. */
uint32_t items_read_key(struct world *w, const struct table *t, struct tc_slice json);
struct item items_read(struct world *w, const struct table *t, uint32_t key, struct tc_slice json);
double items_number(struct tc_slice json);
bool items_are_equal(struct item a, struct item b);

/* ---- tables.c and streams.c: the endpoints */

void endpoint_error(struct request *r, long status, const char *type, const char *message);
void tables_scan(struct world *w, struct request *r);
void tables_batch_get(struct world *w, struct request *r);
void tables_batch_write(struct world *w, struct request *r);
void tables_store(struct world *w, struct replica *r, uint32_t key, struct item item, bool is_ttl);

/* Return the enabled stream, or NULL. */
struct stream *streams_enabled(const struct replica *r);
void streams_enable(struct world *w, struct replica *r);
void streams_disable(struct world *w, struct replica *r);
void streams_append(struct world *w, struct replica *r, uint32_t key, bool is_ttl);
/* Close every open shard of the enabled stream, and open their children. */
void streams_roll_over(struct world *w, struct replica *r);
/* Lose all records of the enabled stream, as Tercet can in a restore. */
void streams_trim_early(struct world *w, struct replica *r);
void streams_tick(struct world *w, struct replica *r);
void streams_free(struct replica *r);

/* ---- streams_api.c */

uint64_t streams_read_sequence(const struct world *w, const char *text);
void streams_describe(struct world *w, struct request *r);
void streams_get_iterator(struct world *w, struct request *r);
void streams_get_records(struct world *w, struct request *r);

/* ---- network.c */

void network_send(struct world *w, struct migrate_call *call);
void network_tick(struct world *w);
/* The command has ended. Its requests can still arrive. */
void network_abandon(struct world *w);
void network_free(struct world *w);

/* ---- application.c */

struct item application_new_item(struct world *w);
void application_tick(struct world *w);

/* ---- command.c */

/* Load the state file, unless it is loaded. */
struct migrate_state *command_state(struct world *w);
void command_save(struct world *w);
/* `config` selects the activities, and the world's settings supply the rest. */
void command_start(struct world *w, struct migrate_config config);
void command_tick(struct world *w);
void command_kill(struct world *w);
/* As SIGINT does. */
void command_stop(struct world *w);

/* ---- check.c */

void check_finding(void *world, const struct migrate_finding *f);
void check_checkpoint(struct world *w);
void check_tables_are_equal(struct world *w, const char *when);
void check_read_units(struct world *w, double units);
/* From now on, only the findings in each key's `expected` may be reported. */
void check_begin_findings(struct world *w);
void check_end_findings(struct world *w);

#endif
