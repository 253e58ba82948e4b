#include "scrubber/shell_share.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "cluster/catalog/stores.h"
#include "core/cluster/format_levels.h"
#include "core/membership/membership.h"
#include "daemon/periodic.h"
#include "daemon/rpc/stop_token.h"
#include "env/posix/posix.h"

enum {
    ARENA_BYTES = 4 << 20,
    TAKEOVER_POLLS = 5,
};

struct share {
    struct run_config config;
    const struct recorder *recorder;
    struct stop_token *stop_token;
    struct catalog catalog;
    struct daemon_periodic *task;
    pthread_mutex_t lock;
    struct membership view; /* only this module's thread changes it, under the lock */
    struct tc_slice name;
    /* Ages are counted in polls, so that a scrubber that was suspended does not take its peers for
     * dead. Failed polls count too, so that one that is cut off takes all the work. */
    uint64_t polls;
};

static uint64_t id_of(struct tc_slice name) {
    return tc_hash64(name, 0);
}

static uint64_t score(uint64_t id, struct tc_slice key, uint64_t salt) {
    (void)salt;
    return tc_hash64(key, id);
}

static struct membership_peer observe(const struct share *s, const struct system_record *record) {
    return membership_observe(&s->view, id_of(record->name), record->version, s->polls);
}

bool share_takes(struct share *s, uint64_t key) {
    if (s == NULL)
        return true;
    pthread_mutex_lock(&s->lock);
    bool takes =
        membership_rank(&s->view, id_of(s->name), score, tc_slice(&key, sizeof key), 0) == 0;
    pthread_mutex_unlock(&s->lock);
    return takes;
}

/* `records` is NULL if they could not be read. */
static void update_view(struct share *s, const struct catalog_records *records) {
    size_t before = membership_count(&s->view) + 1;
    struct tc_buf peers = {0};
    s->polls++;
    for (size_t i = 0; records && i < records->count; i++) {
        const struct membership_peer peer = observe(s, &records->at[i]);
        if (!tc_slice_eq(records->at[i].name, s->name))
            tc_buf_append(&peers, &peer, sizeof peer);
    }
    pthread_mutex_lock(&s->lock);
    if (records)
        (void)membership_replace(&s->view, tc_buf_slice(&peers));
    membership_expire(&s->view, s->polls, TAKEOVER_POLLS);
    pthread_mutex_unlock(&s->lock);
    tc_buf_deinit(&peers);
    size_t count = membership_count(&s->view) + 1;
    board_scrubbers(s->config.board, count);
    if (count != before)
        DAEMON_INFO(s->config.log,
                    "the number of scrubbers that share the work has changed: "
                    "scrubbers=%zu",
                    count);
}

static tc_err renew_registration(struct share *s, const struct catalog_records *records,
                                 struct tc_arena *arena) {
    struct system_record own = {.kind = TC_SLICE_LIT(SYSTEM_KIND_SCRUBBER), .name = s->name};
    struct system_record level;
    uint64_t version = 0;
    for (size_t i = 0; i < records->count; i++)
        if (tc_slice_eq(records->at[i].name, own.name))
            version = records->at[i].version;
    if (version == 0) {
        TC_TRY(catalog_get(&s->catalog, SYSTEM_KIND_LEVEL, TC_SLICE_LIT("formats"), arena, &level));
        if (level.version < FORMAT_LEVEL_SCRUBBER_SHARES)
            return TC_OK;
    }
    own.version = membership_next_version(version, posix_wall_ms());
    return catalog_write(&s->catalog, &own, version);
}

static tc_err write_records(struct share *s, const struct catalog_records *records,
                            struct tc_arena *arena) {
    TC_TRY(renew_registration(s, records, arena));
    for (size_t i = 0; i < records->count; i++)
        if (!membership_is_live(&s->view, observe(s, &records->at[i])))
            TC_TRY(catalog_delete(&s->catalog, SYSTEM_KIND_SCRUBBER, records->at[i].name,
                                  records->at[i].version));
    return TC_OK;
}

/* The other scrubbers skip the groups of a registered one, so it must do all the work for them. */
static bool can_scrub(const struct share *s) {
    const struct scrubber_options *o = s->config.options;
    return o->trim && o->snapshot_bytes > 0 && recorder_writes_archive(s->recorder) &&
           daemon_metric_value(s->config.metrics->scratch_failing) == 0;
}

static void poll_once(struct share *s) {
    struct catalog_records records = {0};
    struct tc_arena arena;
    tc_arena_init(&arena, ARENA_BYTES);
    /* Storage nodes are discovered again only after a failure, because the address book is large.
     */
    catalog_discover(&s->catalog, UINT64_MAX);
    tc_err err = catalog_read(&s->catalog, SYSTEM_KIND_SCRUBBER, &arena, &records);
    update_view(s, err == TC_OK ? &records : NULL);
    if (err == TC_OK && can_scrub(s))
        err = write_records(s, &records, &arena);
    if (err != TC_OK && err != TC_ESTALE) { /* scrub runs report a lasting outage */
        DAEMON_DEBUG(s->config.log, "failed to renew the registration: err=%s", tc_err_name(err));
        catalog_disconnect(&s->catalog);
        s->catalog.found_ns = 0;
    }
    tc_arena_deinit(&arena);
}

static uint64_t poll_periodically(void *user) {
    struct share *s = user;
    poll_once(s);
    return s->config.options->takeover_ms / TAKEOVER_POLLS;
}

static void share_free(struct share *s) {
    catalog_close(&s->catalog);
    membership_deinit(&s->view);
    stop_token_unref(s->stop_token);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

tc_err share_start(const struct run_config *config, const struct recorder *recorder,
                   struct share **ret_share) {
    if (recorder == NULL)
        return TC_OK;
    struct share *s = tc_malloc(sizeof *s);
    *s = (struct share){.config = *config,
                        .recorder = recorder,
                        .stop_token = stop_token_new(),
                        .name = tc_slice_str(config->node)};
    pthread_mutex_init(&s->lock, NULL);
    catalog_open(&s->catalog, config->rpc, config->options->storage.items,
                 config->options->storage.count);
    const struct daemon_periodic_config task = {
        .run = poll_periodically, .user = s, .stop_token = s->stop_token};
    tc_err err = daemon_periodic_start(&task, &s->task);
    if (err != TC_OK) {
        share_free(s);
        return err;
    }
    *ret_share = s;
    return TC_OK;
}

void share_halt(struct share *s) {
    if (s)
        stop_token_stop(s->stop_token);
}

void share_stop(struct share *s) {
    if (s == NULL)
        return;
    daemon_periodic_stop(s->task);
    share_free(s);
}
