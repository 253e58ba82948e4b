/* Root keys in files. */
#include "base/encode.h"
#include "daemon/key_providers/rootkey_private.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define BYTE_ORDER_MARK TC_SLICE_LIT("\xef\xbb\xbf")

enum {
    FILE_BYTES_MAX = 16384,
    KEY_HEX_CHARS = 2 * CRYPTO_KEY_BYTES,
    KEY_BASE64_CHARS = (CRYPTO_KEY_BYTES + 2) / 3 * 4,
};

/* Returns an errno value. This avoids stdio, whose buffer would keep a copy of the secret. */
static int read_file(const char *path, struct tc_buf *out) {
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno;
    ssize_t got;
    tc_buf_reserve(out, FILE_BYTES_MAX);
    while ((got = read(fd, out->data + out->len, FILE_BYTES_MAX - out->len)) > 0)
        out->len += (size_t)got;
    int error = got < 0 ? errno : 0;
    close(fd);
    return out->len == FILE_BYTES_MAX ? EFBIG : error;
}

bool rootkey__read_text(const char *path, struct tc_buf *storage, struct tc_slice *ret_text,
                        struct tc_buf *ret_why) {
    int error = read_file(path, storage);
    if (error != 0) {
        tc_buf_printf(ret_why, "cannot read %s: %s", path, strerrordesc_np(error));
        return false;
    }
    struct tc_slice text = tc_buf_slice(storage);
    if (tc_slice_has_prefix(text, BYTE_ORDER_MARK))
        text = tc_slice_from(text, BYTE_ORDER_MARK.len);
    while (text.len > 0 && isspace(text.data[0]))
        text = tc_slice_from(text, 1);
    while (text.len > 0 && isspace(text.data[text.len - 1]))
        text.len--;
    if (text.len == 0 || memchr(text.data, 0, text.len)) {
        tc_buf_printf(ret_why, "%s is %s", path,
                      text.len ? "binary or UTF-16; save it as ASCII text" : "empty");
        return false;
    }
    *ret_text = text;
    return true;
}

bool rootkey__decode_key(struct tc_slice text, struct crypto_key *ret_key) {
    if (text.len == KEY_HEX_CHARS)
        return tc_hex_decode(text, ret_key->bytes);
    uint8_t bytes[KEY_BASE64_CHARS];
    size_t len = 0;
    bool valid = text.len == KEY_BASE64_CHARS && tc_base64_decode(text, bytes, &len) &&
                 len == sizeof *ret_key;
    if (valid)
        memcpy(ret_key, bytes, len);
    crypto_wipe(bytes, sizeof bytes);
    return valid;
}

struct crypto_root_key *rootkey__open_file(const struct rootkey_url *url, struct tc_buf *ret_why) {
    struct crypto_root_key *opened = NULL;
    struct tc_buf storage = {0};
    struct tc_slice text;
    struct crypto_key key;
    if (rootkey__read_text(url->key, &storage, &text, ret_why)) {
        if (rootkey__decode_key(text, &key))
            opened = crypto_root_key_new(&key);
        else
            tc_buf_printf(ret_why,
                          "%s is not a root key, which is %d bytes in hexadecimal or base64; "
                          "`tercet encryption generate-key` creates one",
                          url->key, CRYPTO_KEY_BYTES);
    }
    crypto_wipe(&key, sizeof key);
    crypto_wipe_buf(&storage);
    return opened;
}

void rootkey_generate(struct tc_buf *ret_text) {
    struct crypto_key key;
    crypto_random_fill(crypto_random_system(), &key, sizeof key);
    tc_buf_reserve(ret_text, FILE_BYTES_MAX);
    tc_hex_append(ret_text, tc_slice(&key, sizeof key));
    tc_buf_append_u8(ret_text, '\n');
    crypto_wipe(&key, sizeof key);
}
