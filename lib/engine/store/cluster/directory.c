#include "engine/store/cluster/directory.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "core/cluster/format_levels.h"
#include "engine/store/cluster/addresses.h"
#include "engine/store/cluster/keys.h"
#include "engine/store/runtime/file.h"
#include "engine/store/runtime/save.h"
#include "engine/system/system.h"

#include <stdlib.h>

enum {
    DIRECTORY_VERSION = 1,
    COPIES_MAX_DEFAULT = 2,
    COPIES_MAX_LIMIT = 64,
};

#define DIRECTORY_FILE "directory"

/* ---- encoding */

static bool node_is_valid(const Tercet__Pb__DirectoryNode *n) {
    bool uuid = n->store_uuid.len == 0 || n->store_uuid.len == STORE_UUID_BYTES;
    return uuid && strlen(n->node) < STORE_NAME_BYTES_MAX &&
           strlen(n->zone) <= QUORUM_ZONE_BYTES_MAX && strlen(n->addr) < STORE_ADDR_BYTES_MAX;
}

static bool directory_is_valid(const Tercet__Pb__Directory *d) {
    if (d->n_nodes > HEAL_STORES_MAX || !store__keys_target_valid(d->encryption))
        return false;
    for (size_t i = 0; i < d->n_nodes; i++)
        if (!node_is_valid(d->nodes[i]))
            return false;
    return true;
}

tc_err store__directory_decode(struct tc_slice bytes, Tercet__Pb__Directory **ret) {
    if (bytes.len < 1 || bytes.data[0] != DIRECTORY_VERSION)
        return TC_ECORRUPT;
    Tercet__Pb__Directory *d = tercet__pb__directory__unpack(NULL, bytes.len - 1, bytes.data + 1);
    if (d == NULL)
        return TC_ECORRUPT;
    if (!directory_is_valid(d)) {
        tercet__pb__directory__free_unpacked(d, NULL);
        return TC_ECORRUPT;
    }
    *ret = d;
    return TC_OK;
}

/* ---- in memory */

static enum heal_store_state state_of(const Tercet__Pb__DirectoryNode *n) {
    if (n->store_uuid.len != STORE_UUID_BYTES)
        return HEAL_DOWN;
    switch (n->state) {
    case TERCET__PB__DIRECTORY_STATE__DIRECTORY_UP:
        return HEAL_UP;
    case TERCET__PB__DIRECTORY_STATE__DIRECTORY_DRAINING:
        return HEAL_DRAINING;
    case TERCET__PB__DIRECTORY_STATE__DIRECTORY_FULL:
        return HEAL_FULL;
    case TERCET__PB__DIRECTORY_STATE__DIRECTORY_DOWN:
    case _TERCET__PB__DIRECTORY_STATE_IS_INT_SIZE:
        break;
    }
    return HEAL_DOWN;
}

static size_t find_node(const struct store_directory *d, struct tc_slice uuid) {
    const struct heal_store *found = tc_map_get(&d->by_uuid, uuid);
    return found ? (size_t)(found - d->stores) : SIZE_MAX;
}

static void clear_directory(struct store_directory *d) {
    if (d->pb)
        tercet__pb__directory__free_unpacked(d->pb, NULL);
    tc_map_deinit(&d->by_uuid);
    free(d->stores);
    free(d->avoid_until_ns);
    *d = (struct store_directory){0};
}

static void learn_node_address(struct store *s, Tercet__Pb__DirectoryNode *n) {
    store__addresses_learn(s, proto_slice(n->store_uuid), n->addr, /* newer= */ true);
    store__addresses_correct(s, n->store_uuid, &n->addr);
}

/* A small disk has few replicas, but must not attract replacements for that reason. Scale the
 * number of replicas to the store with the most free space. */
static uint32_t load_of(const Tercet__Pb__DirectoryNode *n, uint64_t most_free_bytes) {
    const double scale =
        n->disk_free_bytes ? (double)most_free_bytes / (double)n->disk_free_bytes : 1;
    const double load = scale * n->replicas;
    return load < INT32_MAX ? (uint32_t)load : INT32_MAX;
}

static void adopt_directory(struct store *s, Tercet__Pb__Directory *pb_take) {
    size_t count = pb_take->n_nodes;
    struct store_directory next = {.pb = pb_take,
                                   .stores = calloc(count + 1, sizeof *next.stores),
                                   .avoid_until_ns = calloc(count + 1, sizeof(uint64_t))};
    TC_ASSERT(next.stores && next.avoid_until_ns);
    uint64_t most_free_bytes = 0;
    for (size_t i = 0; i < count; i++)
        most_free_bytes = max_u64(most_free_bytes, pb_take->nodes[i]->disk_free_bytes);
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__DirectoryNode *n = pb_take->nodes[i];
        struct heal_store *to = &next.stores[i];
        *to = (struct heal_store){.zone = tc_slice_str(n->zone),
                                  .state = state_of(n),
                                  .process =
                                      heal_process(tc_slice_str(n->node), tc_slice_str(n->addr)),
                                  .load = load_of(n, most_free_bytes)};
        if (n->store_uuid.len == sizeof to->uuid)
            memcpy(to->uuid, n->store_uuid.data, sizeof to->uuid);
        if (find_node(&next, proto_slice(n->store_uuid)) == SIZE_MAX)
            (void)tc_map_put(&next.by_uuid, proto_slice(n->store_uuid), to);
        size_t old = find_node(s->cluster.directory, proto_slice(n->store_uuid));
        next.avoid_until_ns[i] = old != SIZE_MAX ? s->cluster.directory->avoid_until_ns[old] : 0;
    }
    for (size_t i = 0; i < count; i++)
        if (pb_take->nodes[i]->store_uuid.len == STORE_UUID_BYTES)
            learn_node_address(s, pb_take->nodes[i]);
    clear_directory(s->cluster.directory);
    *s->cluster.directory = next;
    store__addresses_list(s);
}

static tc_err check_level(const Tercet__Pb__Directory *d, struct tc_buf *diag) {
    if (d->format_level <= FORMAT_LEVEL_NEWEST)
        return TC_OK;
    if (diag)
        tc_buf_printf(diag,
                      "the cluster uses format level %u, but this version supports levels "
                      "up to %u: start a newer version",
                      d->format_level, FORMAT_LEVEL_NEWEST);
    return TC_EUNSUPPORTED;
}

tc_err store__directory_load(struct store *s, struct tc_buf *diag) {
    struct tc_buf b = {0};
    Tercet__Pb__Directory *d = NULL;
    tc_err err = store__file_load(s->env.fs, s->dir, DIRECTORY_FILE, &b);
    if (err == TC_OK)
        err = store__directory_decode(tc_buf_slice(&b), &d);
    tc_buf_deinit(&b);
    if (err == TC_OK && (err = check_level(d, diag)) != TC_OK)
        tercet__pb__directory__free_unpacked(d, NULL);
    else if (err == TC_OK)
        adopt_directory(s, d);
    else if (err == TC_ECORRUPT && s->env.notice)
        s->env.notice(s->env.user,
                      "what=\"the saved node directory is damaged; waiting for a new one\"");
    if (err == TC_OK && (err = store__keys_follow(s, d->encryption)) != TC_OK)
        tc_buf_append_str(diag, STORE_NO_ROOT_KEY_TEXT);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
}

void store__directory_free(struct store *s) {
    if (s->cluster.directory == NULL)
        return;
    clear_directory(s->cluster.directory);
    free(s->cluster.directory);
    s->cluster.directory = NULL;
}

static void directory_saved(struct store *s, void *directory_take, tc_err err) {
    s->cluster.saving_directory = false;
    if (err == TC_OK)
        adopt_directory(s, directory_take);
    else
        tercet__pb__directory__free_unpacked(directory_take, NULL);
    /* The saved directory also keeps the store from starting again without a key. */
    if (err == TC_OK && store__keys_follow(s, s->cluster.directory->pb->encryption) != TC_OK)
        store__fail_key(s, STORE_NO_ROOT_KEY_TEXT);
    s->hooks->file_saved(s, /* group_id= */ 0, err == TC_ELIMIT ? TC_EINVAL : err);
}

tc_err store__directory_set(struct store *s, const Tercet__Pb__Directory *d) {
    const Tercet__Pb__Directory *known = s->cluster.directory->pb;
    if (!directory_is_valid(d))
        return TC_EINVAL;
    if (known && d->version < known->version)
        return TC_ESTALE;
    if (known && d->version == known->version)
        return TC_OK;
    TC_TRY(check_level(d, NULL));
    if (s->cluster.saving_directory)
        return TC_EPENDING;
    Tercet__Pb__Directory *next = (Tercet__Pb__Directory *)proto_dup(&d->base);
    if (known && next->format_level < known->format_level) /* an older autoadmin sends no level */
        next->format_level = known->format_level;
    if (known && next->cluster_id == 0)
        next->cluster_id = known->cluster_id;
    struct store_save save = {.name = DIRECTORY_FILE, .done = directory_saved, .user = next};
    tc_buf_append_u8(&save.content, DIRECTORY_VERSION);
    proto_append(&save.content, &next->base);
    s->cluster.saving_directory = true;
    store__save_begin(s, &save);
    return TC_EPENDING;
}

/* ---- queries */

const struct heal_store *store__directory_stores(struct store *s, uint64_t now_ns,
                                                 size_t *ret_count) {
    struct store_directory *d = s->cluster.directory;
    *ret_count = d->pb ? d->pb->n_nodes : 0;
    for (size_t i = 0; i < *ret_count; i++)
        d->stores[i].avoid = now_ns < d->avoid_until_ns[i];
    return d->stores;
}

const Tercet__Pb__DirectoryNode *store__directory_find(const struct store *s,
                                                       struct tc_slice store_uuid) {
    size_t at = find_node(s->cluster.directory, store_uuid);
    return at == SIZE_MAX ? NULL : s->cluster.directory->pb->nodes[at];
}

bool store__directory_is_local(const struct store *s, struct tc_slice store_uuid) {
    const struct store_directory *d = s->cluster.directory;
    size_t own = find_node(d, tc_slice(s->uuid, STORE_UUID_BYTES)), at = find_node(d, store_uuid);
    return own != SIZE_MAX && at != SIZE_MAX && d->stores[own].process == d->stores[at].process;
}

void store__directory_avoid(struct store *s, struct tc_slice store_uuid, uint64_t until_ns) {
    size_t at = find_node(s->cluster.directory, store_uuid);
    if (at != SIZE_MAX)
        s->cluster.directory->avoid_until_ns[at] = until_ns;
}

void store__directory_placed(struct store *s, struct tc_slice store_uuid) {
    size_t at = find_node(s->cluster.directory, store_uuid);
    if (at != SIZE_MAX)
        s->cluster.directory->stores[at].load++;
}

bool store__directory_known(const struct store *s) {
    return s->cluster.directory->pb != NULL;
}

uint64_t store__directory_cluster_id(const struct store *s) {
    return s->cluster.directory->pb ? s->cluster.directory->pb->cluster_id : 0;
}

uint32_t store__directory_level(const struct store *s) {
    return s->cluster.directory->pb && s->cluster.directory->pb->format_level
               ? s->cluster.directory->pb->format_level
               : 1;
}

uint32_t store__directory_snapshots_max(const struct store *s) {
    uint32_t wanted = s->cluster.directory->pb ? s->cluster.directory->pb->heals_per_node : 0;
    if (wanted == 0)
        return COPIES_MAX_DEFAULT;
    return wanted < COPIES_MAX_LIMIT ? wanted : COPIES_MAX_LIMIT;
}
