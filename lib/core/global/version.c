#include "core/global/version.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/reader.h"
#include "core/index/index_aux.h"

static const uint8_t key_prefix[9] = {[8] = INDEX_KIND_VERSION};

/* A region that has lost the end of a log can give one version to two different writes. */
bool global_item_is_newer(struct global_item a, struct global_item b) {
    if (a.version.time_ns != b.version.time_ns)
        return a.version.time_ns > b.version.time_ns;
    if (a.version.member != b.version.member)
        return a.version.member > b.version.member && !TC_MUTANT("global-version-without-member");
    return tc_slice_cmp(a.item, b.item) > 0 && !TC_MUTANT("global-version-ignores-bytes");
}

void global_version_key(struct tc_slice item_key, struct tc_buf *out) {
    tc_buf_append(out, key_prefix, sizeof key_prefix);
    tc_buf_append_slice(out, item_key);
}

bool global_version_item_key(struct tc_slice key, struct tc_slice *ret_item_key) {
    if (key.len <= sizeof key_prefix || memcmp(key.data, key_prefix, sizeof key_prefix) != 0)
        return false;
    *ret_item_key = tc_slice(key.data + sizeof key_prefix, key.len - sizeof key_prefix);
    return true;
}

void global_version_encode(struct global_version version, struct tc_buf *out) {
    TC_ASSERT(version.time_ns != 0);
    tc_buf_append_u8(out, GLOBAL_STAMP_VERSION);
    tc_buf_append_u64(out, version.time_ns);
    tc_buf_append_u32(out, version.member);
}

tc_err global_version_decode(struct tc_slice value, struct global_version *ret_version) {
    struct tc_reader r = tc_reader(value);
    *ret_version = (struct global_version){0};
    if (value.len == 0)
        return TC_OK;
    const uint8_t layout = tc_reader_u8(&r);
    const uint64_t time_ns = tc_reader_u64(&r);
    const uint32_t member = tc_reader_u32(&r);
    if (layout != GLOBAL_STAMP_VERSION || time_ns == 0 || !tc_reader_at_end(&r))
        return TC_ECORRUPT;
    *ret_version = (struct global_version){time_ns, member};
    return TC_OK;
}
