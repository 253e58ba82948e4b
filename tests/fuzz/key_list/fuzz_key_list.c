/* The input is parsed as a list of access keys. No key may come from a comment line. */
#include "base/assert.h"
#include "http/sigv4/key_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_slice rest = tc_slice(data, size);
    struct sigv4_credentials key;
    while (sigv4_key_list_next(&rest, &key) == TC_OK) {
        TC_ASSERT(key.key_id.len > 0 && key.secret.len > 0);
        const uint8_t *line = key.key_id.data;
        while (line > data && line[-1] != '\n' && line[-1] != '\r')
            line--;
        TC_ASSERT(*line != '#' && key.key_id.data[0] != '#');
    }
    return 0;
}
