#include "base/bytes.h"

size_t tc_slice_find(struct tc_slice s, struct tc_slice part) {
    if (s.len == 0 || part.len == 0) /* memmem forbids a null pointer even with a length of 0 */
        return 0;
    const uint8_t *at = memmem(s.data, s.len, part.data, part.len);
    return at ? (size_t)(at - s.data) : s.len;
}
