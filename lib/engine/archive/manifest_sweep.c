/* Deletes sealed runs that no manifest refers to.
 *
 * A version refers only to runs of the previous version and to runs with its own number in their
 * key. Once version V is stored, a run numbered V or lower that V does not refer to can therefore
 * never be used again by any writer. Runs with higher numbers may belong to a write in progress and
 * are kept. A reader that finds a run missing starts again from the newest version. */
#include "engine/archive/manifest_private.h"

#include "base/map.h"

#include <stdlib.h>

struct sweep {
    const struct archive_manifest *m;
    struct tc_map unreferenced; /* set of the runs' NUL-terminated keys */
    char last[OBJSTORE_KEY_BYTES_MAX + 1];
};

static struct tc_slice key_with_nul(const char *key) {
    return tc_slice(key, strlen(key) + 1);
}

static void note_run(void *user, const char *key, uint64_t size_bytes) {
    struct sweep *s = user;
    (void)size_bytes;
    memcpy(s->last, key, strlen(key) + 1);
    if (strtoull(strrchr(key, '/') + 1, NULL, 10) <= s->m->version)
        (void)tc_map_put(&s->unreferenced, key_with_nul(key), s);
}

static tc_err list_runs(struct objstore *o, struct sweep *s) {
    char prefix[ARCHIVE_OBJECT_KEY_BYTES];
    manifest__run_key(s->m->group_id, &(struct archive_run){0}, prefix);
    *(strrchr(prefix, '/') + 1) = 0;
    for (bool more = true; more;)
        TC_TRY(objstore_list(o, prefix, s->last[0] ? s->last : NULL, note_run, s, &more));
    return TC_OK;
}

static void keep_referenced(struct sweep *s, const struct archive_manifest *root) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        for (size_t i = 0; i < root->runs[list].count; i++) {
            manifest__run_key(s->m->group_id, &root->runs[list].at[i], key);
            (void)tc_map_del(&s->unreferenced, key_with_nul(key));
        }
}

static tc_err keep_version(struct objstore *o, struct sweep *s, uint64_t version) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    struct archive_manifest root = {0};
    archive_manifest_key(s->m->group_id, version, key);
    tc_err err = objstore_get(o, key, &object);
    if (err == TC_OK)
        err = manifest__decode_root(tc_buf_slice(&object), &root);
    keep_referenced(s, &root);
    archive_manifest_deinit(&root);
    tc_buf_deinit(&object);
    /* Without its predecessor, this version may be a slow writer's that reused a free number. */
    return err == TC_ENOTFOUND && version + 1 != s->m->version ? TC_OK : err;
}

tc_err manifest__sweep(struct objstore *o, const struct archive_manifest *m) {
    struct sweep s = {.m = m};
    struct tc_slice key;
    void *value;
    size_t at = 0;
    tc_err err = list_runs(o, &s);
    keep_referenced(&s, m);
    for (uint64_t back = 1; back < ARCHIVE_MANIFESTS_KEPT && back < m->version; back++)
        if (err == TC_OK && s.unreferenced.count > 0)
            err = keep_version(o, &s, m->version - back);
    while (err == TC_OK && tc_map_next(&s.unreferenced, &at, &key, &value))
        err = objstore_remove(o, (const char *)key.data);
    tc_map_deinit(&s.unreferenced);
    return err;
}
