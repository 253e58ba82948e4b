#include "engine/store/node/rekey.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/reader.h"
#include "crypto/ring.h"
#include "engine/store/cluster/keys.h"
#include "engine/store/node/strays.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/replica/descriptor_file.h"
#include "engine/store/replica/leftovers.h"
#include "engine/store/runtime/file.h"
#include "engine/store/runtime/save.h"
#include "engine/store/snapshot/rewrite.h"
#include "engine/wal/rekey.h"

#include <stdio.h>
#include <stdlib.h>

#define STALLED_TEXT                                                                               \
    "a descriptor cannot be encrypted with the newest key; free disk space, or replace a damaged " \
    "store"
#define REPAIR_TEXT "a damaged descriptor is being written again from memory; check the disk"

enum {
    CHECK_EVERY_MS = 250,
    RETRY_MS = 5000,
};

/* Descriptors are handled in passes. A pass surveys the directory, and then rewrites the outdated
 * files one by one. The survey starts after all earlier saves, so one that finds nothing is proof.
 * It reads the disk because deleted replicas and failed saves also leave files. */
struct store_rekey {
    const struct store *store;
    uint64_t check_ns;
    uint64_t pass_ns;         /* earliest start of the next pass */
    uint32_t done_generation; /* no descriptor uses an earlier one */
    uint64_t left_count;
    bool in_pass;
    uint64_t group_id; /* whose descriptor is being rewritten */
    struct store_strays strays;

    /* During a save, these fields belong to the saving thread. */
    uint32_t generation;
    bool allows_plain;
    struct tc_buf group_ids;          /* that the survey found */
    struct tc_reader rest;            /* those that are still to be rewritten */
    char name[STORE_DESC_NAME_BYTES]; /* of the file that is being rewritten */
};

/* ---- on the saving thread */

static void survey_file(void *user, const char *name) {
    struct store_rekey *k = user;
    uint64_t group_id = 0;
    const char *suffix = store__desc_parse_name(name, &group_id);
    if (suffix == NULL || (*suffix != 0 && strcmp(suffix, STORE_FILE_TEMPORARY) != 0))
        return;
    struct tc_buf content = {0};
    tc_err err = store__file_load(k->store->env.fs, k->store->dir, name, &content);
    if (err != TC_ENOTFOUND && store__desc_generation(tc_buf_slice(&content)) < k->generation)
        tc_buf_append_u64(&k->group_ids, group_id);
    tc_buf_deinit(&content);
}

static tc_err survey(void *user) {
    struct store_rekey *k = user;
    tc_buf_clear(&k->group_ids);
    return tc_fs_list(k->store->env.fs, k->store->dir, survey_file, k);
}

/* Saving a file also replaces its temporary file. A failed read is reported as damage, because only
 * a failed write may stop the store. */
static tc_err rewrite(void *user) {
    const struct store_rekey *k = user;
    const struct store *s = k->store;
    char temporary[sizeof k->name + sizeof STORE_FILE_TEMPORARY];
    (void)snprintf(temporary, sizeof temporary, "%s" STORE_FILE_TEMPORARY, k->name);
    struct tc_buf content = {0};
    tc_err err = store__file_load(s->env.fs, s->dir, k->name, &content);
    if (err == TC_ENOTFOUND)
        return store__file_remove(s->env.fs, s->dir, temporary);
    TC_TRY(err == TC_EIO ? TC_ECORRUPT : err);
    bool is_allowed = k->allows_plain || store__desc_generation(tc_buf_slice(&content)) > 0;
    err = is_allowed ? store__desc_decrypt(s->ring, k->name, &content) : TC_EKEY;
    if (err == TC_OK) {
        store__desc_encrypt(s, k->name, &content);
        err = content.len > STORE_FILE_BYTES_MAX
                  ? TC_ELIMIT
                  : store__file_save(s->env.fs, s->dir, k->name, tc_buf_slice(&content));
    }
    tc_buf_deinit(&content);
    return err;
}

/* ---- on the store's thread */

static void rewrite_next(struct store *s, struct store_rekey *k);

static void postpone_pass(struct store *s, struct store_rekey *k, const char *what,
                          const char *file, tc_err err) {
    uint64_t now_ns = store__now_ns(s);
    char text[TC_FS_PATH_MAX];
    (void)snprintf(text, sizeof text, "what=\"%s\" file=%s err=%s", what, file, tc_err_name(err));
    if (now_ns >= k->pass_ns)
        store__notify(s, text);
    k->pass_ns = now_ns + (uint64_t)RETRY_MS * STORE_MS_NS;
}

static void end_rewrite(struct store *s, void *user, tc_err err) {
    struct store_rekey *k = user;
    if (err == TC_EIO)
        store__fail_write(s, "a replica's descriptor file could not be written");
    if (err == TC_EIO || err == TC_ECLOSED)
        return;
    if (err == TC_OK)
        k->left_count--;
    else if (err == TC_ECORRUPT && store__desc_repair(s, k->group_id))
        postpone_pass(s, k, REPAIR_TEXT, k->name, err);
    else
        postpone_pass(s, k, STALLED_TEXT, k->name, err);
    rewrite_next(s, k);
}

static void rewrite_next(struct store *s, struct store_rekey *k) {
    k->in_pass = k->rest.rest.len > 0;
    if (!k->in_pass)
        return;
    TC_PROBE("store: a descriptor is encrypted with the newest key");
    struct store_save save = {
        .low_priority = true, .prepare = rewrite, .done = end_rewrite, .user = k};
    k->group_id = tc_reader_u64(&k->rest);
    store__desc_name(k->name, k->group_id);
    memcpy(save.name, k->name, sizeof save.name);
    store__save_begin(s, &save);
}

static void end_survey(struct store *s, void *user, tc_err err) {
    struct store_rekey *k = user;
    if (err == TC_ECLOSED)
        return;
    if (TC_MUTANT("rekey-skips-descriptors"))
        tc_buf_clear(&k->group_ids);
    if (err != TC_OK)
        postpone_pass(s, k, STALLED_TEXT, s->dir, err);
    else if (k->group_ids.len == 0)
        k->done_generation = k->generation;
    k->left_count = k->group_ids.len / sizeof(uint64_t);
    k->rest = tc_reader(tc_buf_slice(&k->group_ids));
    rewrite_next(s, k);
}

/* Returns the number of outdated descriptors, which is at least 1 until a survey has found none. */
static uint64_t continue_descriptors(struct store *s, struct store_rekey *k, uint64_t now_ns) {
    if (k->done_generation == crypto_ring_newest(s->ring))
        return 0;
    if (!k->in_pass && now_ns >= k->pass_ns) {
        k->in_pass = true;
        k->allows_plain = store__keys_allow_plain(s);
        k->generation = crypto_ring_newest(s->ring);
        store__save_begin(s, &(struct store_save){.low_priority = true,
                                                  .is_barrier = true,
                                                  .prepare = survey,
                                                  .done = end_survey,
                                                  .user = k});
    }
    return max_u64(k->left_count, 1);
}

static uint64_t continue_trees(struct store *s, struct store_rekey *k) {
    const uint64_t count = store__rewrite_progress(s).replicas + store__leftovers_count(s);
    return count > 0 ? count : store__strays_sweep(s, &k->strays);
}

static void check_files(struct store *s, struct store_rekey *k, uint64_t now_ns) {
    const struct store_outdated outdated = {.segments = wal_outdated_count(s->wal),
                                            .descriptors = continue_descriptors(s, k, now_ns),
                                            .trees = continue_trees(s, k)};
    k->check_ns = now_ns + (uint64_t)CHECK_EVERY_MS * STORE_MS_NS;
    store__keys_set_outdated(s, outdated, s->snapshot.compactions.has_large_rewrite);
}

void store__rekey_tick(struct store *s, uint64_t now_ns) {
    struct store_rekey *k = s->upkeep.rekey;
    if (k == NULL && store__keys_may_be_outdated(s)) {
        k = s->upkeep.rekey = calloc(1, sizeof *k);
        TC_ASSERT(k != NULL);
        k->store = s;
    }
    if (k && now_ns >= k->check_ns)
        check_files(s, k, now_ns);
    if (k && !store__keys_may_be_outdated(s)) {
        TC_ASSERT(!k->in_pass);
        store__rekey_close(s);
    }
    wal_rekey_step(s->wal);
    store__keys_tick(s, now_ns);
}

void store__rekey_close(struct store *s) {
    if (s->upkeep.rekey == NULL)
        return;
    tc_buf_deinit(&s->upkeep.rekey->group_ids);
    store__strays_deinit(&s->upkeep.rekey->strays);
    free(s->upkeep.rekey);
    s->upkeep.rekey = NULL;
}
