/* Parses arbitrary bytes as an S3 response. In an accepted listing page, the keys must ascend,
 * start with the requested prefix and match the key count. No response may parse as both a page and
 * an error. */
#include "base/assert.h"
#include "objstore/s3_xml.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_page(const struct s3_page *p, const char *prefix) {
    size_t at = 0, count = 0;
    const char *key, *last = "";
    uint64_t bytes;
    while (s3_page_next(p, &at, &key, &bytes)) {
        TC_ASSERT(strncmp(key, prefix, strlen(prefix)) == 0);
        TC_ASSERT(count == 0 || strcmp(last, key) < 0);
        last = key;
        count++;
    }
    TC_ASSERT(count == p->count && at == p->keys.len);
    TC_ASSERT(p->token.len == 0 || p->token.data[p->token.len - 1] == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const char *const PREFIXES[] = {"", "demo/groups/"};
    struct s3_error error = {0};
    bool is_error = s3_xml_error(tc_slice(data, size), &error);
    TC_ASSERT(strlen(error.code) < sizeof error.code);
    for (size_t i = 0; i < sizeof PREFIXES / sizeof *PREFIXES; i++) {
        struct s3_page page = {0};
        char why[S3_TEXT_BYTES] = "";
        if (s3_xml_page(tc_slice(data, size), PREFIXES[i], &page, why) == TC_OK) {
            TC_ASSERT(!is_error);
            check_page(&page, PREFIXES[i]);
        } else {
            TC_ASSERT(why[0] != 0);
        }
        s3_page_deinit(&page);
    }
    return 0;
}
