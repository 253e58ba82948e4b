/* Opens and closes a store. */
#include "base/assert.h"
#include "core/index/index_derive.h"
#include "crypto/random.h"
#include "engine/btree/pool.h"
#include "engine/store/cluster/addresses.h"
#include "engine/store/cluster/clock.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/cluster/keys.h"
#include "engine/store/group/log.h"
#include "engine/store/index/delivery.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/node/heartbeat.h"
#include "engine/store/node/node.h"
#include "engine/store/node/readers.h"
#include "engine/store/node/rekey.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/request/scratch.h"
#include "engine/store/rollback/peer_history.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/runtime/call.h"
#include "engine/store/runtime/disk.h"
#include "engine/store/runtime/link.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/runtime/wire.h"
#include "engine/store/schedule/election.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/schedule/turns.h"
#include "engine/store/serve/complete.h"
#include "engine/store/txn/query.h"
#include "engine/vector/cache.h"
#include "env/fs.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    SEGMENT_BYTES_MIN = 4 << 20, /* two of the largest entries */
    SEGMENTS_MIN = 8,
};

struct store_options store_options_default(void) {
    return (struct store_options){
        .node = "",
        .zone = "",
        .addr = "",
        .segment_bytes = 64u << 20,
        .wal_max_bytes = (uint64_t)4 << 30,
        .wal_cache_bytes = 64u << 20,
        .cache_bytes = 64u << 20,
        .vector_cache_bytes = 64u << 20,
        .slice_bytes = 64u << 10,
        .rest_ms = 60000,
        .checkpoint_bytes = 64u << 20,
        .checkpoint_ms = 60000,
        .segment_age_ms = 5000,
        .segment_offer_bytes = 4u << 20,
        .archive_required = true,
        .lease_ms = 1000,
        .disk = disk_options_default(),
        .suspect_dir = "",
        .dead_ms = 2500,
        .learner_orphan_ms = 10000,
        .shard_age_ms = UINT64_C(4) * 3600 * 1000,
        .tombstone_ms = 15 * 60 * 1000,
        .outbox_rows_max = 100000,
        .index_wait_ms = 100,
        .collection_bytes_max = INDEX_COLLECTION_BYTES_MAX,
        .replicas_max = STORE_REPLICAS_MAX,
    };
}

/* ---- open */

static tc_err check_options(const struct store_options *o) {
    bool sound = o->segment_bytes >= SEGMENT_BYTES_MIN && o->segment_bytes % 4096 == 0 &&
                 o->wal_max_bytes / o->segment_bytes >= SEGMENTS_MIN && o->lease_ms >= 50 &&
                 strlen(o->node) < STORE_NAME_BYTES_MAX && strlen(o->zone) < STORE_NAME_BYTES_MAX &&
                 strlen(o->addr) < STORE_ADDR_BYTES_MAX && disk_options_sound(&o->disk) &&
                 strlen(o->suspect_dir) < TC_FS_PATH_MAX / 2 && o->replicas_max > 0 &&
                 o->rest_ms > 0 && o->replicas_max <= STORE_REPLICAS_MAX &&
                 o->collection_bytes_max > 0 && o->slice_bytes > 0;
    return sound ? TC_OK : TC_EINVAL;
}

static tc_err open_log(struct store *s, const char *wal_dir, struct tc_buf *diag) {
    struct wal_options o = wal_options_default();
    memcpy(o.store_uuid, s->uuid, sizeof o.store_uuid);
    o.segment_bytes = s->options.segment_bytes;
    o.max_bytes = s->options.wal_max_bytes;
    o.cache_max_bytes = s->options.wal_cache_bytes;
    o.queue_max_bytes = o.segment_bytes / 2;
    s->runtime.queue_max_bytes = o.queue_max_bytes / 4;
    o.ring = s->ring;
    o.rejects_plain = !store__keys_allow_plain(s);
    o.random = s->env.key_random;
    tc_err err = wal_open(s->env.fs, wal_dir, &o, &s->wal);
    if (err == TC_EKEY)
        tc_buf_append_str(diag, STORE_LOG_KEY_TEXT);
    TC_TRY(err);
    const struct wal_report *report = wal_report(s->wal);
    s->runtime.durable_lsn = report->durable_lsn;
    if (report->identity_lost)
        tc_buf_append_str(
            diag, "the log is damaged, and the groups of the damaged records cannot be identified");
    return report->identity_lost ? TC_ECORRUPT : TC_OK;
}

static void copy_options(struct store *s, const struct store_options *o, const char *dir) {
    s->options = *o;
    (void)snprintf(s->dir, sizeof s->dir, "%s", dir);
    (void)snprintf(s->node, sizeof s->node, "%s", o->node);
    (void)snprintf(s->zone, sizeof s->zone, "%s", o->zone);
    (void)snprintf(s->addr, sizeof s->addr, "%s", o->addr);
    s->options.node = s->node;
    s->options.zone = s->zone;
    s->options.addr = s->addr;
}

static struct store *store_new(const struct store_env *env, const struct store_options *o,
                               const char *dir) {
    struct store *s = calloc(1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->env = *env;
    if (s->env.key_random == NULL)
        s->env.key_random = crypto_random_system();
    s->hooks = store__hooks();
    copy_options(s, o, dir);
    tc_list_init(&s->runtime.effects_ready);
    tc_list_init(&s->runtime.effects_held);
    tc_list_init(&s->runtime.jobs);
    tc_list_init(&s->runtime.slow_jobs);
    tc_list_init(&s->group.flush_waiting);
    tc_list_init(&s->runtime.calls);
    tc_list_init(&s->txn.queries);
    tc_list_init(&s->archive.offers);
    tc_list_init(&s->index.outboxes);
    tc_list_init(&s->index.deliveries);
    s->index.outbox_ns = UINT64_MAX;
    fair_init(&s->request.overload.fair);
    store__schedule_init(s);
    s->trees = btree_pool_new(
        &(struct btree_pool_opts){.memory_bytes = o->cache_bytes,
                                  .files_max = o->files_max,
                                  .readers = o->readers,
                                  .closer = {.close_take = store__job_close_take, .user = s}});
    s->serve.codes = vector_pool_new(o->vector_cache_bytes);
    store__readers_init(s);
    store__saves_init(s);
    tc_list_init(&s->control.waiting);
    store__election_init(s);
    s->cluster.directory = calloc(1, sizeof *s->cluster.directory);
    tc_arena_init(&s->scratch, STORE_SCRATCH_BYTES_MAX);
    s->group.room = paxos_room_new();
    s->runtime.batch = calloc(1, sizeof *s->runtime.batch);
    s->group.wire_out = calloc(1, sizeof *s->group.wire_out);
    s->group.wire_in = calloc(1, sizeof *s->group.wire_in);
    s->group.wire_entries = calloc(PAXOS_MSG_ENTRIES_MAX, sizeof *s->group.wire_entries);
    TC_ASSERT(s->cluster.directory && s->runtime.batch && s->group.wire_out && s->group.wire_in &&
              s->group.wire_entries);
    return s;
}

static tc_err recover_store(struct store *s, struct tc_buf *diag) {
    char wal_dir[TC_FS_PATH_MAX];
    int len = snprintf(wal_dir, sizeof wal_dir, "%s/" STORE_WAL_DIRECTORY, s->dir);
    if (len < 0 || (size_t)len >= sizeof wal_dir)
        return TC_EINVAL;
    TC_TRY(store__keys_open(s, diag));
    tc_err err = store__identity_load(s, wal_dir);
    if (err == TC_EKEY)
        tc_buf_append_str(diag, "the store is encrypted, but its files keys and keys.copy are "
                                "missing; put one of them back, or replace the store");
    TC_TRY(err);
    s->cluster.clock_id = s->options.clock_id ? s->options.clock_id : store__clock_id_of(s->uuid);
    TC_TRY(store__heartbeat_open(s));
    TC_TRY(store__addresses_open(s));
    store__disk_open(s);
    TC_TRY(store__directory_load(s, diag));
    TC_TRY(open_log(s, wal_dir, diag));
    TC_TRY(store__replica_recover_all(s, diag));
    TC_TRY(store__keys_repair(s));
    TC_TRY(store__peer_history_open(s));
    TC_TRY(store__rollback_open(s));
    return s->runtime.failed ? TC_EIO : TC_OK;
}

tc_err store_open(const struct store_env *env, const char *dir, const struct store_options *options,
                  struct tc_buf *diag, struct store **ret_store) {
    if (check_options(options) != TC_OK || strlen(dir) >= 512) {
        if (diag)
            tc_buf_append_str(diag, "segment size, log size, lease or a name is out of range");
        return TC_EINVAL;
    }
    struct store *s = store_new(env, options, dir);
    struct tc_buf why = {0};
    tc_err err = recover_store(s, &why);
    if (err != TC_OK && diag)
        tc_buf_append_slice(diag, why.len ? tc_buf_slice(&why) : tc_slice_str(tc_err_text(err)));
    tc_buf_deinit(&why);
    if (err != TC_OK) {
        store_close(s);
        return err;
    }
    s->reading.excused_reads = store_reads(s).blocking;
    *ret_store = s;
    return TC_OK;
}

void store_close(struct store *s) {
    if (s == NULL)
        return;
    TC_ASSERT(s->runtime.batch == NULL || s->runtime.batch->wal == NULL);
    store__turns_release_jobs(s);
    store__jobs_cancel(s);
    store__saves_cancel(s);
    TC_ASSERT(s->control.count == 0);
    for (size_t i = 0; i < s->replica_count; i++) {
        store__complete_term_ended(s->replicas[i]);
        store__replica_free(s->replicas[i]);
    }
    store__jobs_cancel(s); /* those that close the files of unfinished copies */
    free((void *)s->replicas);
    store__descs_deinit(s);
    store__readers_deinit(s);
    btree_pool_free(s->trees);
    vector_pool_free(s->serve.codes);
    store__schedule_deinit(s);
    census_feed_deinit(&s->report.census);
    tc_buf_deinit(&s->group.tables_at);
    store__heartbeat_close(s);
    paxos_room_free(s->group.room);
    store__addresses_close(s);
    store__peer_history_close(s);
    store__rollback_close(s);
    tc_map_deinit(&s->by_group_id);
    store__effects_deinit(s);
    store__links_free(s);
    tc_buf_deinit(&s->serve.body);
    tc_buf_deinit(&s->request.changes);
    store__calls_deinit(s);
    store__txn_queries_deinit(s);
    store__deliveries_deinit(s);
    store__directory_free(s);
    tc_arena_deinit(&s->scratch);
    wal_close(s->wal);
    store__rekey_close(s);
    store__keys_close(s);
    tc_buf_deinit(&s->runtime.leftover_ids);
    free(s->runtime.batch);
    free(s->group.wire_out);
    free(s->group.wire_in);
    free(s->group.wire_entries);
    free(s);
}
