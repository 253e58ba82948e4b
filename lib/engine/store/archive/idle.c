#include "engine/store/archive/idle.h"

#include "engine/archive/positions.h"
#include "engine/store/runtime/runtime.h"
#include "engine/system/system.h"

#include <string.h>

enum {
    QUERY_VALID_MS = 10000,
};

static const char *const ROUTINE_KINDS[] = {SYSTEM_KIND_LEASE, SYSTEM_KIND_SCRUBBER,
                                            SYSTEM_KIND_REPLICATOR, SYSTEM_KIND_COUNT};

bool store__idle_is_canary(const struct replica *r) {
    const char *table = r->desc->table_name;
    return strncmp(table, SYSTEM_TABLE_PREFIX, strlen(SYSTEM_TABLE_PREFIX)) == 0 &&
           strcmp(table, SYSTEM_TOKEN_TABLE) != 0;
}

static bool is_routine(const struct replica *r, const struct entry_write *w) {
    struct entry_iter it = entry_iter(w);
    struct entry_mutation m;
    if (r->group_id != SYSTEM_GID || w->mutation_count != 1 || !entry_next(&it, &m))
        return store__idle_is_canary(r);
    for (size_t i = 0; i < sizeof ROUTINE_KINDS / sizeof *ROUTINE_KINDS; i++)
        if (system_key_is_of(m.key, ROUTINE_KINDS[i]))
            return true;
    return false;
}

void store__idle_note_write(struct replica *r, const struct entry_write *w) {
    struct store_archive *a = &r->store->archive;
    if (a->idle_since_ns != 0 && !is_routine(r, w))
        a->idle_since_ns = a->idle_until_ns = 0;
}

uint64_t store__idle_query(struct store *s, bool cluster_is_idle) {
    struct store_archive *a = &s->archive;
    const uint64_t now_ns = store__now_ns(s);
    if (a->idle_since_ns == 0)
        a->idle_since_ns = now_ns;
    const uint64_t idle_ms = (now_ns - a->idle_since_ns) / STORE_MS_NS;
    const bool is_idle = cluster_is_idle && idle_ms >= ARCHIVE_IDLE_MS;
    a->idle_until_ns = is_idle ? now_ns + (uint64_t)QUERY_VALID_MS * STORE_MS_NS : 0;
    return idle_ms;
}

/* The periods follow the wall clock, so that the offers of all nodes share one bundle. */
bool store__idle_defers(const struct store *s, uint64_t since_ns, uint64_t now_ns) {
    return now_ns < s->archive.idle_until_ns &&
           now_ns - since_ns <= store__wall_ns(s) % ((uint64_t)ARCHIVE_IDLE_MS * STORE_MS_NS);
}
