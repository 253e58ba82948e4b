#include "restore/recovery/recover_pending.h"

#include "base/minmax.h"
#include "base/reader.h"
#include "cluster/admin/records.h"
#include "core/cluster/format_levels.h"
#include "env/posix/millis.h"

#define NAME TC_SLICE_LIT("transactions")

enum {
    PATIENCE_MS = 10000,
    PAUSE_MS = 100,
};

typedef tc_err operation(struct catalog *catalog, struct tc_arena *arena,
                         struct recover_pending *p);

/* Malformed data yields the time 0, so that all logs are checked. */
static tc_err read_record(struct catalog *catalog, struct tc_arena *arena,
                          struct recover_pending *p) {
    struct system_record record;
    TC_TRY(catalog_get(catalog, SYSTEM_KIND_RECOVERY, NAME, arena, &record));
    struct tc_reader data = tc_reader(record.data);
    *p = (struct recover_pending){.version = record.version, .since_ms = tc_reader_u64(&data)};
    return TC_OK;
}

static tc_err write_record(struct catalog *catalog, struct tc_arena *arena,
                           struct recover_pending *p) {
    struct system_record level;
    struct recover_pending old;
    struct tc_buf data = {0};
    TC_TRY(catalog_get(catalog, SYSTEM_KIND_LEVEL, TC_SLICE_LIT("formats"), arena, &level));
    if (level.version < FORMAT_LEVEL_PENDING_CHECKS)
        return TC_OK;
    TC_TRY(read_record(catalog, arena, &old));
    tc_buf_append_u64(&data, old.version ? min_u64(old.since_ms, p->since_ms) : p->since_ms);
    /* The version of a deleted record must not be used again. */
    const struct system_record record = {TC_SLICE_LIT(SYSTEM_KIND_RECOVERY), NAME,
                                         max_u64(old.version + 1, posix_wall_ms()),
                                         tc_buf_slice(&data)};
    const tc_err err = catalog_write(catalog, &record, old.version);
    tc_buf_deinit(&data);
    return err;
}

static tc_err delete_record(struct catalog *catalog, struct tc_arena *arena,
                            struct recover_pending *p) {
    struct recover_pending stored;
    TC_TRY(read_record(catalog, arena, &stored));
    if (stored.version == 0)
        return TC_OK;
    return stored.version == p->version
               ? catalog_delete(catalog, SYSTEM_KIND_RECOVERY, NAME, p->version)
               : TC_ESTALE;
}

static tc_err retry(struct cluster *c, operation *run, struct recover_pending *p,
                    uint64_t patience_ms) {
    const uint64_t until_ms = posix_mono_ms() + patience_ms;
    struct catalog catalog;
    struct tc_arena arena;
    tc_err err;
    TC_TRY(catalog_init(&catalog, c->rpc, c->storage, c->storage_count));
    tc_arena_init(&arena, RECORDS_ARENA_BYTES_MAX);
    while ((err = run(&catalog, &arena, p)) != TC_OK && posix_mono_ms() < until_ms)
        posix_sleep_ms(PAUSE_MS);
    tc_arena_deinit(&arena);
    catalog_deinit(&catalog);
    return err;
}

static bool report(const struct recovery_reporter *reporter, tc_err err, const char *action,
                   const char *advice) {
    if (err != TC_OK)
        recovery_error(reporter, "cannot %s (%s). Once the system group has a leader, %s", action,
                       tc_err_text(err), advice);
    return err == TC_OK;
}

bool recover_pending_exists(struct cluster *c) {
    struct recover_pending p = {0};
    return retry(c, read_record, &p, /* patience_ms= */ 0) == TC_OK && p.version != 0;
}

bool recover_pending_read(struct cluster *c, const struct recovery_reporter *reporter,
                          struct recover_pending *ret_pending) {
    return report(reporter, retry(c, read_record, ret_pending, PATIENCE_MS),
                  "read whether a transaction check is pending", "run this command again");
}

bool recover_pending_add(struct cluster *c, const struct recovery_reporter *reporter,
                         uint64_t since_ms) {
    struct recover_pending p = {.since_ms = since_ms};
    return report(reporter, retry(c, write_record, &p, PATIENCE_MS),
                  "record that transactions must be checked", "check them with --transactions");
}

bool recover_pending_clear(struct cluster *c, const struct recovery_reporter *reporter,
                           struct recover_pending pending) {
    return report(reporter, retry(c, delete_record, &pending, PATIENCE_MS),
                  "end the pending transaction check", "run `tercet recover` again");
}
