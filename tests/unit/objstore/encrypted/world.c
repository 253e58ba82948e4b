#include "world.h"

#include "objstore/encrypted/format.h"

enum {
    STORES_MAX = 64,
};

struct world world;

static struct {
    struct sim_clock clock;
    struct crypto_random_seeded random;
    struct crypto_root *roots[ROOT_CHOICES], both;
    struct crypto_root_key old_key; /* its original functions */
    struct objstore_keys *keys[STORES_MAX];
    struct objstore *stores[STORES_MAX];
    size_t key_count, store_count;
    const struct tc_fs_ops *disk_ops;
    struct tc_fs_ops interrupting_ops;
    unsigned calls_left;
    void (*other)(void);
} w;

/* ---- interruptions */

static const struct tc_fs_ops *next_call(void) {
    void (*other)(void) = w.other;
    if (other && w.calls_left-- == 0) {
        w.other = NULL;
        other();
    }
    return w.disk_ops;
}

static tc_err open_file(struct tc_fs *fs, const char *path, unsigned flags, struct tc_file **ret) {
    return next_call()->open(fs, path, flags, ret);
}

static tc_err rename_file(struct tc_fs *fs, const char *from, const char *to) {
    return next_call()->rename(fs, from, to);
}

static tc_err rename_new_file(struct tc_fs *fs, const char *from, const char *to) {
    return next_call()->rename_new(fs, from, to);
}

void world_interrupt(unsigned calls, void (*other)(void)) {
    w.calls_left = calls;
    w.other = other;
}

bool world_was_interrupted(void) {
    const bool happened = w.other == NULL;
    w.other = NULL;
    return happened;
}

/* ---- processes */

static tc_err counted_unwrap(const struct crypto_root_key *k, struct tc_slice wrapped,
                             struct crypto_key *ret_key, struct tc_buf *ret_why) {
    world.unwraps++;
    return world.key_service_is_down ? TC_EUNAVAILABLE
                                     : w.old_key.unwrap(k, wrapped, ret_key, ret_why);
}

void world_end(void) {
    while (w.store_count > 0)
        objstore_free(w.stores[--w.store_count]);
    while (w.key_count > 0)
        objstore_keys_free(w.keys[--w.key_count]);
    crypto_root_free(w.roots[OLD_KEY]);
    crypto_root_free(w.roots[NEW_KEY]);
    objstore_free(world.raw);
    objstore_free(world.raw_copy);
    if (world.disk)
        sim_fs_free(world.disk);
    memset(&w, 0, sizeof w);
}

void world_reset(uint64_t seed) {
    world_end();
    world = (struct world){.disk = sim_fs_new(seed)};
    struct tc_fs *fs = sim_fs_fs(world.disk);
    w.disk_ops = fs->ops;
    w.interrupting_ops = *fs->ops;
    w.interrupting_ops.open = open_file;
    w.interrupting_ops.rename = rename_file;
    w.interrupting_ops.rename_new = rename_new_file;
    fs->ops = &w.interrupting_ops;
    OK(tc_fs_mkdir(fs, "a"));
    OK(objstore_dir_new(fs, "a", &world.raw));
    OK(tc_fs_mkdir(fs, "copy"));
    OK(objstore_dir_new(fs, "copy", &world.raw_copy));
    sim_clock_init(&w.clock, 0, 0);
    crypto_random_seeded(&w.random, seed);
    w.roots[OLD_KEY] = crypto_root_seeded(1);
    w.roots[NEW_KEY] = crypto_root_seeded(2);
    w.both = (struct crypto_root){{w.roots[NEW_KEY]->keys[0], w.roots[OLD_KEY]->keys[0]}, 2};
    w.roots[BOTH_KEYS] = &w.both;
    w.old_key = *w.roots[OLD_KEY]->keys[0];
    w.roots[OLD_KEY]->keys[0]->unwrap = counted_unwrap;
}

static struct objstore *start_thread(const char *directory) {
    struct objstore *inner = NULL;
    assert_true(w.store_count + 1 < STORES_MAX);
    OK(objstore_dir_open(sim_fs_fs(world.disk), directory, w.store_count + 1, &inner));
    return w.stores[w.store_count++] = objstore_encrypted_new(inner, w.keys[w.key_count - 1]);
}

static struct objstore *start_process(enum root_choice root, const char *directory) {
    w.keys[w.key_count++] = objstore_keys_new(w.roots[root], &w.random.random, &w.clock.clock);
    return start_thread(directory);
}

struct objstore *world_thread(void) {
    return start_thread("a");
}

struct objstore *world_process(enum root_choice root) {
    return start_process(root, "a");
}

struct objstore *world_copy_process(enum root_choice root) {
    return start_process(root, "copy");
}

struct objstore *world_archiver(enum root_choice root) {
    struct objstore *o = world_process(root);
    OK(objstore_require_encryption(o, OBJSTORE_ENCRYPTION_REQUIRED));
    return o;
}

struct objstore *begin_encrypted(uint64_t seed) {
    world_reset(seed);
    struct objstore *o = world_archiver(OLD_KEY);
    OK(put_text(o, A, "banana"));
    return o;
}

void world_wait(uint32_t ms) {
    w.clock.now_ns += ms * UINT64_C(1000000);
}

/* ---- objects */

tc_err put_text(struct objstore *o, const char *key, const char *text) {
    return objstore_put(o, key, tc_slice_str(text));
}

tc_err try_get(struct objstore *o, const char *key) {
    struct tc_buf got = {0};
    tc_err err = objstore_get(o, key, &got);
    assert_true(err == TC_OK || got.len == 0);
    tc_buf_deinit(&got);
    return err;
}

void expect_text(struct objstore *o, const char *key, const char *text) {
    struct tc_buf got = {0};
    tc_buf_append_u8(&got, '>');
    OK(objstore_get(o, key, &got));
    tc_buf_append_u8(&got, 0);
    assert_int_equal(got.data[0], '>');
    assert_string_equal((const char *)got.data + 1, text);
    tc_buf_deinit(&got);
}

uint32_t generation_of(const char *key) {
    struct tc_buf stored = {0};
    struct encrypted_object object;
    OK(objstore_get(world.raw, key, &stored));
    tc_err err = encrypted_object_decode(key, tc_buf_slice(&stored), &object);
    const uint32_t generation = err == TC_OK ? crypto_stamp_generation(object.blob.data) : 0;
    tc_buf_deinit(&stored);
    return generation;
}

struct objstore_encryption_status current_status(void) {
    struct objstore_encryption_status status;
    OK(objstore_encryption_status(world_process(NO_KEY), &status));
    return status;
}

static void pause_ms(void *user, uint32_t ms) {
    (void)user;
    world_wait(ms);
}

tc_err enable_and_migrate(struct objstore *o) {
    struct objstore_migration m = {.pause = pause_ms};
    TC_TRY(objstore_encryption_enable(o));
    return objstore_encryption_migrate(o, &m);
}
