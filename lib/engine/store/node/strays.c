#include "engine/store/node/strays.h"

#include "crypto/ring.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/replica/leftovers.h"
#include "engine/store/runtime/file.h"
#include "env/fs.h"

#include <stdio.h>

static void add_name(void *user, const char *name) {
    tc_buf_append(user, name, strlen(name) + 1);
}

/* Work in progress has files that its tree does not own yet, and a presplit has them under the ids
 * of other groups. The files of a damaged tree are kept until it is replaced. */
static bool may_be_in_use(struct store *s, uint64_t group_id, const char *suffix) {
    for (size_t i = 0; i < s->replica_count; i++)
        if (s->replicas[i]->reshape.presplit)
            return true;
    const struct replica *r = store__find(s, group_id);
    if (r == NULL)
        return store__desc_find_creating(s, group_id) != NULL;
    if (r->jobs_out > 0 || r->snapshot.incoming || r->state == REPLICA_BUILDING)
        return true;
    return r->state != REPLICA_OK && strcmp(suffix, STORE_FILE_TEMPORARY) != 0;
}

static bool is_gone(const struct store *s, const char *name) {
    char path[TC_FS_PATH_MAX];
    struct tc_file *file = NULL;
    if (snprintf(path, sizeof path, "%s/%s", s->dir, name) >= (int)sizeof path)
        return false;
    const tc_err err = tc_fs_open(s->env.fs, path, TC_FS_READ_ONLY, &file);
    tc_file_close(file);
    return err == TC_ENOTFOUND;
}

/* Return true if the file is not a stray, or has been deleted. */
static bool try_clear(struct store *s, const char *name) {
    uint64_t group_id = 0;
    const char *suffix = store__leftovers_parse_name(name, &group_id);
    if (suffix == NULL)
        return true;
    const struct replica *r = store__find(s, group_id);
    if ((r && r->tree && lsm_owns_file(r->tree, suffix)) || is_gone(s, name))
        return true;
    if (s->runtime.failed || may_be_in_use(s, group_id, suffix))
        return false;
    return tc_fs_sync_dir(s->env.fs, s->dir) == TC_OK && /* see lsm_owns_file */
           store__file_remove(s->env.fs, s->dir, name) == TC_OK;
}

uint64_t store__strays_sweep(struct store *s, struct store_strays *strays) {
    if (strays->generation != crypto_ring_newest(s->ring)) {
        tc_buf_clear(&strays->names);
        if (tc_fs_list(s->env.fs, s->dir, add_name, &strays->names) != TC_OK)
            return 1;
        strays->generation = crypto_ring_newest(s->ring);
    }
    struct tc_buf left = {0};
    uint64_t count = 0;
    for (size_t at = 0; at < strays->names.len;) {
        const char *name = (const char *)strays->names.data + at;
        at += strlen(name) + 1;
        if (try_clear(s, name))
            continue;
        add_name(&left, name);
        count++;
    }
    tc_buf_deinit(&strays->names);
    strays->names = left;
    return count;
}

void store__strays_deinit(struct store_strays *strays) {
    tc_buf_deinit(&strays->names);
}
