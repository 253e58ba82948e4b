/* The file `store`: the UUID of the store and the number of times that it was opened. */
#include "base/reader.h"
#include "core/index/index_derive.h"
#include "core/support/support.h"
#include "engine/store/runtime/file.h"
#include "engine/store/runtime/runtime.h"
#include "env/fs.h"

enum {
    STORE_FILE_VERSION = 1,
    STORE_FILE_VERSION_ENCRYPTED = 2,
};

#define STORE_FILE "store"

static tc_err save_identity(struct store *s, bool is_encrypted) {
    struct tc_buf b = {0};
    tc_buf_append_u8(&b, is_encrypted ? STORE_FILE_VERSION_ENCRYPTED : STORE_FILE_VERSION);
    tc_buf_append(&b, s->uuid, sizeof s->uuid);
    tc_buf_append_u64(&b, s->boot);
    tc_err err = store__file_save(s->env.fs, s->dir, STORE_FILE, tc_buf_slice(&b));
    tc_buf_deinit(&b);
    return err;
}

tc_err store__identity_mark_encrypted(struct store *s) {
    return save_identity(s, /* is_encrypted= */ true);
}

tc_err store__raise_boot(struct store *s, uint64_t seen) {
    s->boot = (seen > s->boot ? seen : s->boot) + 1;
    TC_TRY(save_identity(s, s->ring != NULL));
    support_raise_boot(s->support, s->boot);
    return TC_OK;
}

static tc_err decode_identity(struct store *s, struct tc_slice content) {
    struct tc_reader r = tc_reader(content);
    uint8_t version = tc_reader_u8(&r);
    struct tc_slice uuid = tc_reader_bytes(&r, STORE_UUID_BYTES);
    s->boot = tc_reader_u64(&r);
    if (!tc_reader_at_end(&r) || version < STORE_FILE_VERSION ||
        version > STORE_FILE_VERSION_ENCRYPTED)
        return TC_ECORRUPT;
    if (version == STORE_FILE_VERSION_ENCRYPTED && s->ring == NULL)
        return TC_EKEY;
    memcpy(s->uuid, uuid.data, sizeof s->uuid);
    return TC_OK;
}

static void count_name(void *user, const char *name) {
    (void)name;
    (*(size_t *)user)++;
}

/* Only a directory without a log gets a new UUID. A log without its store file has an unknown
 * owner. */
static tc_err format_store(struct store *s, const char *wal_dir) {
    tc_err err = tc_fs_mkdir(s->env.fs, wal_dir);
    if (err == TC_EEXISTS) {
        size_t names = 0;
        TC_TRY(tc_fs_list(s->env.fs, wal_dir, count_name, &names));
        err = names > 0 ? TC_ECORRUPT : TC_OK;
    }
    TC_TRY(err);
    store__random_id(s, s->uuid);
    return tc_fs_sync_dir(s->env.fs, s->dir);
}

tc_err store__identity_load(struct store *s, const char *wal_dir) {
    struct tc_buf content = {0};
    tc_err err = store__file_load(s->env.fs, s->dir, STORE_FILE, &content);
    if (err == TC_OK)
        err = decode_identity(s, tc_buf_slice(&content));
    else if (err == TC_ENOTFOUND)
        err = format_store(s, wal_dir);
    tc_buf_deinit(&content);
    TC_TRY(err);
    s->boot++;
    s->opened_ns = store__now_ns(s);
    return save_identity(s, s->ring != NULL);
}
