/* RocksDB with leveled compaction and Bloom filters. Its sizes are to the memory as its defaults
 * are to 256 MiB. Writes wait for compactions, so that none is left out of the count. */
#include "engine.h"

#include "base/assert.h"

#include <rocksdb/c.h>

static rocksdb_t *db;
static rocksdb_writeoptions_t *unlogged;
static rocksdb_readoptions_t *reading;
static size_t wait_every_bytes, written_bytes;
static char *error;

static void open_db(const char *dir, size_t memory_bytes) {
    rocksdb_block_based_table_options_t *table = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_block_cache(table, rocksdb_cache_create_lru(memory_bytes / 2));
    rocksdb_block_based_options_set_filter_policy(table,
                                                  rocksdb_filterpolicy_create_bloom_full(10));
    rocksdb_options_t *o = rocksdb_options_create();
    rocksdb_options_set_block_based_table_factory(o, table);
    rocksdb_options_set_create_if_missing(o, 1);
    rocksdb_options_set_compression(o, rocksdb_no_compression);
    rocksdb_options_set_info_log_level(o, 3); /* errors only */
    rocksdb_options_set_write_buffer_size(o, memory_bytes / 4);
    rocksdb_options_set_target_file_size_base(o, memory_bytes / 4);
    rocksdb_options_set_max_bytes_for_level_base(o, memory_bytes);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(o, 1);
    db = rocksdb_open(o, dir, &error);
    TC_ASSERT(error == NULL);
    unlogged = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(unlogged, 1);
    reading = rocksdb_readoptions_create();
    wait_every_bytes = memory_bytes / 8;
}

static bool is_nonzero(const char *property) {
    uint64_t value = 0;
    return rocksdb_property_int(db, property, &value) == 0 && value > 0;
}

static void wait_for_compactions(void) {
    while (is_nonzero("rocksdb.num-immutable-mem-table") ||
           is_nonzero("rocksdb.compaction-pending") ||
           is_nonzero("rocksdb.num-running-compactions"))
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    written_bytes = 0;
}

static void write_item(struct tc_slice key, struct tc_slice value) {
    const char *name = (const char *)key.data;
    if (value.len > 0)
        rocksdb_put(db, unlogged, name, key.len, (const char *)value.data, value.len, &error);
    else
        rocksdb_delete(db, unlogged, name, key.len, &error);
    TC_ASSERT(error == NULL);
    written_bytes += key.len + value.len;
    if (written_bytes > wait_every_bytes)
        wait_for_compactions();
}

static bool has_item(struct tc_slice key) {
    size_t len = 0;
    char *value = rocksdb_get(db, reading, (const char *)key.data, key.len, &len, &error);
    bool found = value != NULL;
    rocksdb_free(value);
    return found;
}

static void settle(void) {
    rocksdb_flushoptions_t *o = rocksdb_flushoptions_create();
    rocksdb_flush(db, o, &error);
    rocksdb_flushoptions_destroy(o);
    TC_ASSERT(error == NULL);
    wait_for_compactions();
}

static uint64_t background_ns(void) {
    return 0; /* it has threads of its own */
}

const struct engine ENGINE_ROCKSDB = {"rocksdb", open_db, write_item,
                                      has_item,  settle,  background_ns};
