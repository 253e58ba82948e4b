#include "engine/store/replica/leftovers.h"

#include "base/reader.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/replica/replica.h"
#include "env/fs.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    RETRY_MS = 1000,
};

const char *store__leftovers_parse_name(const char *name, uint64_t *ret_group_id) {
    int used = 0;
    int fields = sscanf(name, "replica-%16" SCNx64 ".tree%n", ret_group_id, &used);
    return fields == 1 && used > 0 ? name + used : NULL;
}

void store__leftovers_delete(struct store *s, uint64_t group_id, bool has_stray_files) {
    char path[TC_FS_PATH_MAX];
    store__replica_tree_path(s, group_id, path, sizeof path);
    tc_err err = lsm_remove(s->env.fs, path);
    if (err == TC_OK && has_stray_files)
        err = lsm_remove_companions(s->env.fs, path);
    if (err == TC_OK)
        return;
    TC_TRACE(&s->env.trace, "cannot delete %s -> retry later", path);
    tc_buf_append_u64(&s->runtime.leftover_ids, group_id);
}

static bool has_returned(const struct store *s, uint64_t group_id) {
    return store__find(s, group_id) || store__desc_find_creating(s, group_id);
}

void store__leftovers_tick(struct store *s, uint64_t now_ns,
                           bool (*builds_trees)(const struct replica *r)) {
    struct tc_buf ids = s->runtime.leftover_ids;
    if (ids.len == 0 || now_ns < s->runtime.leftover_ns)
        return;
    s->runtime.leftover_ns = now_ns + (uint64_t)RETRY_MS * STORE_MS_NS;
    for (size_t i = 0; i < s->replica_count; i++)
        if (builds_trees(s->replicas[i]))
            return;
    s->runtime.leftover_ids = (struct tc_buf){0};
    for (struct tc_reader r = tc_reader(tc_buf_slice(&ids)); r.rest.len > 0;) {
        const uint64_t group_id = tc_reader_u64(&r);
        if (has_returned(s, group_id))
            tc_buf_append_u64(&s->runtime.leftover_ids, group_id); /* until it leaves again */
        else
            store__leftovers_delete(s, group_id, /* has_stray_files= */ true);
    }
    tc_buf_deinit(&ids);
}

uint64_t store__leftovers_count(const struct store *s) {
    uint64_t count = 0;
    for (struct tc_reader r = tc_reader(tc_buf_slice(&s->runtime.leftover_ids)); r.rest.len > 0;)
        count += !has_returned(s, tc_reader_u64(&r));
    return count;
}
