#include "engine/store/cluster/key_file.h"

#include "base/reader.h"
#include "crypto/wrap.h"
#include "engine/store/runtime/file.h"

enum {
    KEY_FILE_VERSION = 1,
};

#define KEY_FILE      "keys"
#define KEY_FILE_COPY "keys.copy"

tc_err store__key_file_decode(struct tc_slice content, struct store_key_file *ret_file) {
    struct tc_reader r = tc_reader(content);
    uint8_t version = tc_reader_u8(&r), has_plain = tc_reader_u8(&r);
    uint32_t rewraps = tc_reader_u32(&r);
    if (!tc_reader_ok(&r) || version != KEY_FILE_VERSION || has_plain > 1)
        return TC_ECORRUPT;
    *ret_file = (struct store_key_file){.has_plain = has_plain, .rewraps = rewraps};
    tc_buf_append_slice(&ret_file->wrapped, r.rest);
    return TC_OK;
}

/* Returns 0 if the content is invalid. */
static uint32_t newest_generation(const struct tc_buf *content) {
    struct store_key_file file = {0};
    struct crypto_ring_info info = {0};
    bool is_valid = store__key_file_decode(tc_buf_slice(content), &file) == TC_OK &&
                    crypto_ring_inspect(tc_buf_slice(&file.wrapped), &info) == TC_OK;
    tc_buf_deinit(&file.wrapped);
    return is_valid ? info.newest : 0;
}

tc_err store__key_file_load(struct tc_fs *fs, const char *dir, struct store_key_file *ret_file,
                            bool *ret_is_redundant) {
    struct tc_buf first = {0}, copy = {0};
    tc_err first_err = store__file_load(fs, dir, KEY_FILE, &first);
    tc_err copy_err = store__file_load(fs, dir, KEY_FILE_COPY, &copy);
    tc_err err = first_err == TC_ENOTFOUND ? copy_err : first_err;
    bool uses_first = first_err == TC_OK && newest_generation(&first) >= newest_generation(&copy);
    if (first_err == TC_OK || copy_err == TC_OK)
        err = store__key_file_decode(tc_buf_slice(uses_first ? &first : &copy), ret_file);
    *ret_is_redundant = tc_slice_eq(tc_buf_slice(&first), tc_buf_slice(&copy));
    tc_buf_deinit(&first);
    tc_buf_deinit(&copy);
    return err;
}

tc_err store__key_file_save(struct tc_fs *fs, const char *dir, const struct store_key_file *file) {
    struct tc_buf b = {0};
    tc_buf_append_u8(&b, KEY_FILE_VERSION);
    tc_buf_append_u8(&b, file->has_plain);
    tc_buf_append_u32(&b, file->rewraps);
    tc_buf_append_slice(&b, tc_buf_slice(&file->wrapped));
    tc_err err = store__file_save(fs, dir, KEY_FILE, tc_buf_slice(&b));
    if (err == TC_OK)
        err = store__file_save(fs, dir, KEY_FILE_COPY, tc_buf_slice(&b));
    tc_buf_deinit(&b);
    return err;
}
