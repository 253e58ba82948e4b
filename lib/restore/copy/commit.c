/* Replaces the target's bundles, manifests and restore point together.
 *
 * A newer manifest may have been trimmed past the target's restore point, so none may appear alone.
 * They are staged, and one object then commits them. Any process that finds it moves them into
 * place, which can be repeated. While one is damaged, none is moved, because that could destroy the
 * previous restore point. */
#include "engine/archive/timeline.h"
#include "objstore/walk.h"
#include "restore/copy/copy_private.h"

#include <stdio.h>

#define STAGED_PREFIX "copy/staged/"
#define COMMIT_KEY    "copy/committed"

enum {
    KEY_BYTES = OBJSTORE_KEY_BYTES_MAX + 1,
};

struct removal {
    struct objstore *store;
    const char *kept_key;
};

static tc_err remove_if_older(void *user, const char *key, uint64_t size_bytes) {
    const struct removal *r = user;
    (void)size_bytes;
    return strcmp(key, r->kept_key) >= 0 ? TC_OK : objstore_remove(r->store, key);
}

/* Delete the older versions of a manifest, or the older restore points. Newer ones exist if another
 * run has finished while this process was paused. */
static tc_err remove_siblings(struct objstore *o, const char *key) {
    char prefix[KEY_BYTES];
    const char *slash = strrchr(key, '/');
    if (slash == NULL)
        return TC_ECORRUPT;
    (void)snprintf(prefix, sizeof prefix, "%.*s", (int)(slash + 1 - key), key);
    if (strcmp(prefix, ARCHIVE_BUNDLE_PREFIX) == 0)
        return TC_OK;
    return objstore_walk(o, prefix, remove_if_older, &(struct removal){o, key});
}

struct move {
    struct objstore *store;
    char prefix[KEY_BYTES];
    char last_read[KEY_BYTES];
    struct tc_buf object;
};

static tc_err read_staged(void *user, const char *staged_key, uint64_t size_bytes) {
    struct move *m = user;
    (void)size_bytes;
    (void)snprintf(m->last_read, sizeof m->last_read, "%s", staged_key);
    tc_buf_clear(&m->object);
    TC_TRY(objstore_get(m->store, staged_key, &m->object));
    return copy__verify(m->store, staged_key + strlen(m->prefix), tc_buf_slice(&m->object));
}

static tc_err move_into_place(void *user, const char *staged_key, uint64_t size_bytes) {
    struct move *m = user;
    const char *key = staged_key + strlen(m->prefix);
    TC_TRY(read_staged(m, staged_key, size_bytes));
    TC_TRY(copy__overwrite(m->store, key, tc_buf_slice(&m->object)));
    TC_TRY(remove_siblings(m->store, key));
    return objstore_remove(m->store, staged_key);
}

tc_err copy__find_committed(struct objstore *o, char ret_prefix[KEY_BYTES]) {
    struct tc_buf id = {0};
    tc_err err = objstore_get(o, COMMIT_KEY, &id);
    if (err == TC_OK)
        err = copy__verify(o, COMMIT_KEY, tc_buf_slice(&id));
    if (err == TC_OK)
        (void)snprintf(ret_prefix, KEY_BYTES, STAGED_PREFIX "%.*s/",
                       TC_SLICE_ARGS(tc_buf_slice(&id)));
    tc_buf_deinit(&id);
    return err;
}

static tc_err move_committed(struct move *m) {
    const tc_err err = copy__find_committed(m->store, m->prefix);
    if (err != TC_OK)
        return err == TC_ENOTFOUND ? TC_OK : err;
    TC_TRY(objstore_sync(m->store, COMMIT_KEY));
    TC_TRY(objstore_walk(m->store, m->prefix, read_staged, m));
    TC_TRY(objstore_walk(m->store, m->prefix, move_into_place, m));
    return objstore_remove(m->store, COMMIT_KEY);
}

tc_err archive_copy_finish(struct objstore *target, struct tc_buf *out_damage) {
    struct move m = {.store = target, .last_read = COMMIT_KEY};
    const tc_err err = move_committed(&m);
    if (err == TC_ECORRUPT && out_damage)
        tc_buf_printf(
            out_damage,
            "the last update of the copy is damaged at %s; repair it with `tercet archive "
            "copy --verify`. If the original archive is lost, put that object back, or "
            "move " COMMIT_KEY " away to give up the update; see "
            "docs/operating/off-site-copy.md",
            m.last_read);
    tc_buf_deinit(&m.object);
    return err;
}

/* A verifying run gives up a damaged update, and stages its objects again. */
static tc_err finish_earlier_run(struct copy_pass *p) {
    struct archive_copy *c = p->copy;
    const tc_err err = archive_copy_finish(c->target, c->verifies ? NULL : &c->why);
    if (err != TC_ECORRUPT || !c->verifies)
        return err;
    TC_TRY(copy__check_turn(p));
    return objstore_remove(c->target, COMMIT_KEY);
}

/* After a takeover, the listing may include what the newer run has staged. */
static tc_err remove_abandoned(void *user, const char *key, uint64_t size_bytes) {
    struct copy_pass *p = user;
    (void)size_bytes;
    TC_TRY(copy__check_turn(p));
    return objstore_remove(p->copy->target, key);
}

tc_err copy__begin(struct copy_pass *p) {
    struct objstore *target = p->copy->target;
    TC_TRY(copy__overwrite(target, ARCHIVE_COPY_RUN_KEY, tc_slice_str(p->id)));
    TC_TRY(finish_earlier_run(p));
    return objstore_walk(target, STAGED_PREFIX, remove_abandoned, p);
}

tc_err copy__stage(struct copy_pass *p, const char *key) {
    char staged_key[KEY_BYTES];
    TC_TRY(copy__check_encryption(p->copy));
    (void)snprintf(staged_key, sizeof staged_key, STAGED_PREFIX "%s/%s", p->id, key);
    return objstore_put(p->copy->target, staged_key, tc_buf_slice(&p->object));
}

tc_err copy__check_turn(struct copy_pass *p) {
    TC_TRY(copy__read(p, p->copy->target, ARCHIVE_COPY_RUN_KEY, /* crc= */ NULL));
    if (tc_slice_eq(tc_buf_slice(&p->object), tc_slice_str(p->id)))
        return TC_OK;
    return copy__fail(p->copy, TC_EBUSY, "another run has taken over this copy; run one at a time");
}

tc_err copy__commit(struct copy_pass *p) {
    TC_TRY(copy__check_turn(p));
    TC_TRY(objstore_put(p->copy->target, COMMIT_KEY, tc_slice_str(p->id)));
    /* A run that took over just before the commit may be deleting the staged objects. */
    TC_TRY(copy__check_turn(p));
    return archive_copy_finish(p->copy->target, &p->copy->why);
}
