#include "engine/store/cluster/keys.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/reader.h"
#include "crypto/wrap.h"
#include "engine/store/cluster/key_file.h"
#include "engine/store/runtime/save.h"
#include "engine/store/store_import.h"
#include "engine/wal/rekey.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    RETRY_MS = 2000,
    REFRESH_MS = 24 * 3600 * 1000, /* both copies are rewritten, so that rot cannot accumulate */
    PROBLEM_BYTES = 512,
};

struct store_keys {
    Tercet__Pb__EncryptionTarget target; /* generation 0: the cluster does not encrypt */
    const struct crypto_root *root;      /* NULL if the store cannot wrap a ring */
    char root_names[CRYPTO_ROOT_NAMES_BYTES];
    struct store_key_file file;   /* as stored */
    struct crypto_ring_info info; /* of file.wrapped; zero without a ring */
    uint32_t needed_from;         /* no file uses an earlier generation; 0: one may be plain */
    struct store_outdated outdated;
    bool was_redundant;   /* both copies of the file were equal when the store was opened */
    uint64_t progress_ns; /* when the rewriting began or last made progress */
    bool is_changing;
    struct tc_buf waiting; /* ids of the groups whose creation waits for the change */
    uint64_t changed_ns;   /* when the last change ended, or the store was opened */
    tc_err err;            /* its result */
    char problem[PROBLEM_BYTES];
    Tercet__Pb__StoreEncryption report;
};

/* While a change runs, it belongs to the saving thread. */
struct change {
    const struct store_env *env;
    const char *dir;
    const struct crypto_root *root;
    struct crypto_ring *ring;
    struct store_key_file file; /* `wrapped` is empty if the ring has to be wrapped */
    struct tc_buf why;
};

static void set_root(struct store_keys *k, const struct crypto_root *root) {
    k->root = root;
    k->target.development = crypto_root_is_development(root);
    crypto_root_names(root, k->root_names);
}

/* Log a problem, unless it is the same as the previous one. */
static void note_problem(struct store *s, struct tc_slice why) {
    char problem[PROBLEM_BYTES], text[2 * PROBLEM_BYTES];
    (void)snprintf(problem, sizeof problem, "%.*s", TC_SLICE_ARGS(why));
    if (strcmp(problem, s->keys->problem) == 0)
        return;
    memcpy(s->keys->problem, problem, sizeof problem);
    (void)snprintf(text, sizeof text, "what=\"the store's key ring cannot be written\" why=\"%s\"",
                   problem);
    store__notify(s, text);
}

/* ---- opening */

static tc_err unwrap_ring(struct store *s, struct tc_buf *diag) {
    struct store_keys *k = s->keys;
    const struct tc_slice wrapped = tc_buf_slice(&k->file.wrapped);
    tc_err err = crypto_ring_unwrap(wrapped, CRYPTO_RING_STORE, k->root, &s->ring, diag);
    TC_TRY(err == TC_EUNAVAILABLE ? TC_EBUSY : err);
    TC_TRY(crypto_ring_inspect(wrapped, &k->info));
    set_root(k, crypto_root_for(k->root, wrapped));
    k->target.generation = k->info.newest;
    k->target.rewraps = k->file.rewraps;
    k->needed_from = k->file.has_plain ? 0 : k->info.oldest;
    if (k->file.has_plain)
        TC_PROBE("store: a start resumes a migration to encryption");
    else if (k->info.oldest < k->info.newest)
        TC_PROBE("store: a start resumes a key rotation");
    return TC_OK;
}

tc_err store__keys_open(struct store *s, struct tc_buf *diag) {
    struct store_keys *k = s->keys = calloc(1, sizeof *k);
    TC_ASSERT(k != NULL);
    tercet__pb__encryption_target__init(&k->target);
    set_root(k, s->env.root_key);
    k->changed_ns = store__now_ns(s);
    tc_err err = store__key_file_load(s->env.fs, s->dir, &k->file, &k->was_redundant);
    if (err == TC_ENOTFOUND)
        return TC_OK;
    if (err != TC_OK) {
        tc_buf_printf(diag, "neither copy of the store's key ring can be read: %s",
                      tc_err_text(err));
        return err;
    }
    return unwrap_ring(s, diag);
}

tc_err store__keys_repair(struct store *s) {
    const struct store_keys *k = s->keys;
    if (s->ring == NULL || k->was_redundant)
        return TC_OK;
    TC_PROBE("store: a start repairs a copy of the key ring");
    return store__key_file_save(s->env.fs, s->dir, &k->file);
}

void store__keys_close(struct store *s) {
    crypto_ring_free(s->ring);
    if (s->keys == NULL)
        return;
    tc_buf_deinit(&s->keys->file.wrapped);
    tc_buf_deinit(&s->keys->waiting);
    free(s->keys);
}

/* ---- changing the ring */

/* The directories are synced first, so that no crash brings back a file whose key is dropped. */
static tc_err write_change(void *user) {
    struct change *c = user;
    char wal_dir[TC_FS_PATH_MAX];
    (void)snprintf(wal_dir, sizeof wal_dir, "%s/" STORE_WAL_DIRECTORY, c->dir);
    if (c->file.wrapped.len == 0)
        TC_TRY(crypto_ring_wrap(c->ring, c->root, c->env->key_random, &c->file.wrapped, &c->why));
    TC_TRY(tc_fs_sync_dir(c->env->fs, wal_dir));
    TC_TRY(tc_fs_sync_dir(c->env->fs, c->dir));
    return store__key_file_save(c->env->fs, c->dir, &c->file);
}

static tc_err adopt_change(struct store *s, struct change *c) {
    struct store_keys *k = s->keys;
    if (s->ring == NULL) {
        TC_TRY(store__identity_mark_encrypted(s));
        s->ring = crypto_ring_copy(c->ring);
    }
    TC_TRY(crypto_ring_update(s->ring, c->ring));
    TC_TRY(crypto_ring_inspect(tc_buf_slice(&c->file.wrapped), &k->info));
    if (crypto_ring_oldest(s->ring) < k->info.oldest)
        TC_PROBE("store: an old key generation is dropped");
    crypto_ring_drop_before(s->ring, k->info.oldest);
    wal_use_ring(s->wal, s->ring);
    tc_buf_deinit(&k->file.wrapped);
    k->file = c->file;
    c->file.wrapped = (struct tc_buf){0};
    k->problem[0] = 0;
    TC_TRACE(&s->env.trace, "key ring saved -> generations %u to %u, plain data %s", k->info.oldest,
             k->info.newest, k->file.has_plain ? "may be left" : "is gone");
    return TC_OK;
}

static void resume_waiting(struct store *s, tc_err err) {
    struct tc_buf waiting = s->keys->waiting;
    s->keys->waiting = (struct tc_buf){0};
    for (struct tc_reader r = tc_reader(tc_buf_slice(&waiting)); r.rest.len > 0;)
        s->hooks->file_saved(s, tc_reader_u64(&r), err);
    tc_buf_deinit(&waiting);
}

static void end_change(struct store *s, void *change_take, tc_err err) {
    struct change *c = change_take;
    if (err == TC_OK)
        err = adopt_change(s, c);
    if (err == TC_EIO)
        store__fail_write(s, "the key ring could not be written");
    else if (err != TC_OK && err != TC_ECLOSED)
        note_problem(s, c->why.len ? tc_buf_slice(&c->why) : tc_slice_str(tc_err_text(err)));
    s->keys->is_changing = false;
    s->keys->changed_ns = store__now_ns(s);
    s->keys->err = err;
    crypto_ring_free(c->ring);
    tc_buf_deinit(&c->file.wrapped);
    tc_buf_deinit(&c->why);
    free(c);
    resume_waiting(s, err);
}

/* Stores number their generations as the cluster does, even if they missed some. */
static struct crypto_ring *next_ring(const struct store *s) {
    const struct store_keys *k = s->keys;
    struct crypto_ring *ring =
        s->ring ? crypto_ring_copy(s->ring) : crypto_ring_new(CRYPTO_RING_STORE, s->env.key_random);
    while (crypto_ring_newest(ring) < k->target.generation) {
        tc_err err = crypto_ring_rotate(ring, s->env.key_random);
        TC_ASSERT(err == TC_OK); /* a valid target fits in a ring */
    }
    crypto_ring_drop_before(ring, s->ring ? k->needed_from : k->target.generation);
    return ring;
}

static bool needs_wrap(const struct store_keys *k) {
    return k->info.newest < k->target.generation || k->info.oldest < k->needed_from ||
           k->file.rewraps < k->target.rewraps || strcmp(k->info.wrapped_by, k->root_names) != 0;
}

static void begin_change(struct store *s) {
    struct store_keys *k = s->keys;
    struct change *c = malloc(sizeof *c);
    TC_ASSERT(c != NULL && !k->is_changing && k->root != NULL);
    *c = (struct change){.env = &s->env,
                         .dir = s->dir,
                         .root = k->root,
                         .ring = next_ring(s),
                         .file = {.has_plain = k->needed_from == 0, .rewraps = k->target.rewraps}};
    if (!needs_wrap(k))
        tc_buf_append_slice(&c->file.wrapped, tc_buf_slice(&k->file.wrapped));
    k->is_changing = true;
    store__save_begin(s,
                      &(struct store_save){.prepare = write_change, .done = end_change, .user = c});
}

static bool is_change_due(const struct store_keys *k, uint64_t now_ns) {
    if (k->err != TC_OK)
        return now_ns >= k->changed_ns + (uint64_t)RETRY_MS * STORE_MS_NS;
    return needs_wrap(k) || (k->file.has_plain && k->needed_from > 0) ||
           now_ns >= k->changed_ns + (uint64_t)REFRESH_MS * STORE_MS_NS;
}

void store__keys_tick(struct store *s, uint64_t now_ns) {
    if (s->keys->target.generation > 0 && !s->keys->is_changing && is_change_due(s->keys, now_ns))
        begin_change(s);
}

/* ---- the target */

bool store__keys_target_valid(const Tercet__Pb__EncryptionTarget *target) {
    return target == NULL || (target->generation > 0 && target->generation <= CRYPTO_RING_KEYS_MAX);
}

tc_err store__keys_follow(struct store *s, const Tercet__Pb__EncryptionTarget *target) {
    struct store_keys *k = s->keys;
    if (target == NULL)
        return TC_OK;
    if (k->root == NULL && !target->development)
        return TC_EKEY;
    if (k->root == NULL)
        set_root(k, crypto_root_development());
    k->target.generation = (uint32_t)max_u64(k->target.generation, target->generation);
    k->target.rewraps = (uint32_t)max_u64(k->target.rewraps, target->rewraps);
    return TC_OK;
}

tc_err store__keys_admit_replica(struct store *s, uint64_t group_id,
                                 const Tercet__Pb__EncryptionTarget *target) {
    struct store_keys *k = s->keys;
    if (!store__keys_target_valid(target))
        return TC_EINVAL;
    if (store__keys_follow(s, target) != TC_OK) {
        note_problem(s, TC_SLICE_LIT(STORE_NO_ROOT_KEY_TEXT));
        return TC_EKEY;
    }
    if (s->ring || k->target.generation == 0)
        return TC_OK;
    store__keys_tick(s, store__now_ns(s));
    if (!k->is_changing)
        return k->err;
    TC_PROBE("store: a new replica waits for the key ring");
    tc_buf_append_u64(&k->waiting, group_id);
    return TC_EPENDING;
}

Tercet__Pb__EncryptionTarget *store__keys_target(const struct store *s) {
    return s->keys->target.generation > 0 ? &s->keys->target : NULL;
}

tc_err store_encrypt(struct store *s, struct tc_buf *diag) {
    const Tercet__Pb__EncryptionTarget first = {.generation = 1, .development = true};
    if (s->ring)
        return TC_OK;
    TC_TRY(store__keys_follow(s, &first));
    begin_change(s);
    while (store__save_run_next(s))
        continue;
    tc_buf_append_str(diag, s->keys->problem);
    return s->keys->err;
}

/* ---- progress */

bool store__keys_allow_plain(const struct store *s) {
    return s->ring == NULL || s->keys->file.has_plain;
}

bool store__keys_may_be_outdated(const struct store *s) {
    return s->keys->needed_from < s->keys->info.newest;
}

void store__keys_set_outdated(struct store *s, struct store_outdated outdated, bool is_copying) {
    if (is_copying || store_outdated_count(outdated) != store_outdated_count(s->keys->outdated))
        s->keys->progress_ns = store__now_ns(s);
    s->keys->outdated = outdated;
    bool is_log_done = outdated.segments == 0 || TC_MUTANT("drop-key-before-log");
    if (is_log_done && outdated.descriptors == 0 && outdated.trees == 0)
        s->keys->needed_from = s->keys->info.newest;
}

struct store_encryption store_encryption(const struct store *s) {
    const struct store_keys *k = s->keys;
    const bool is_rewriting = store_outdated_count(k->outdated) > 0;
    return (struct store_encryption){.generation = k->info.newest,
                                     .oldest_generation = k->file.has_plain ? 0 : k->info.oldest,
                                     .outdated = k->outdated,
                                     .stalled_ns =
                                         is_rewriting ? store__now_ns(s) - k->progress_ns : 0,
                                     .is_failing = k->problem[0] != 0};
}

Tercet__Pb__StoreEncryption *store__keys_report(struct store *s) {
    struct store_keys *k = s->keys;
    Tercet__Pb__StoreEncryption *report = &k->report;
    if (k->root == NULL)
        return NULL;
    tercet__pb__store_encryption__init(report);
    report->root_key = k->root_names;
    report->wrapped_by = k->info.wrapped_by;
    report->generation = k->info.newest;
    report->oldest_generation = store_encryption(s).oldest_generation;
    report->rewraps = k->file.rewraps;
    report->old_segments = k->outdated.segments;
    report->old_descriptors = k->outdated.descriptors;
    report->old_trees = k->outdated.trees;
    report->problem = k->problem;
    return report;
}
