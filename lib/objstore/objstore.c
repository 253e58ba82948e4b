#include "objstore/objstore.h"

static bool is_key_char(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
}

static bool part_ok(const char *part, size_t len) {
    if (len == 0 || (len == 1 && part[0] == '.') || (len == 2 && memcmp(part, "..", 2) == 0))
        return false;
    for (size_t i = 0; i < len; i++)
        if (!is_key_char(part[i]))
            return false;
    return true;
}

bool objstore_key_ok(const char *key) {
    if (strlen(key) > OBJSTORE_KEY_BYTES_MAX)
        return false;
    for (;;) {
        size_t len = strcspn(key, "/");
        if (!part_ok(key, len))
            return false;
        if (key[len] == 0)
            return true;
        key += len + 1;
    }
}

tc_err objstore__compare_existing(struct objstore *o, const char *key, struct tc_slice bytes) {
    struct tc_buf existing = {0};
    tc_err err = objstore_get(o, key, &existing);
    if (err == TC_ENOTFOUND)
        err = TC_EUNAVAILABLE; /* it has just been deleted */
    else if (err == TC_ECORRUPT || (err == TC_OK && !tc_slice_eq(tc_buf_slice(&existing), bytes)))
        err = TC_EEXISTS;
    tc_buf_deinit(&existing);
    return err;
}

tc_err objstore_probe_if_absent(struct objstore *o) {
    static const char KEY[] = "probe/if-absent";
    tc_err first = objstore_put(o, KEY, TC_SLICE_LIT("1"));
    if (first != TC_OK && first != TC_EEXISTS)
        return first;
    tc_err second = objstore_put(o, KEY, TC_SLICE_LIT("2"));
    if (second == TC_EEXISTS)
        return TC_OK;
    return second == TC_OK ? TC_EUNSUPPORTED : second;
}
