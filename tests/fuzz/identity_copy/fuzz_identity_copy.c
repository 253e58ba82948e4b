/* Passes an IdentityCopy to memds, and loads its image as a router does. An image that loads must
 * also load after it has been exported again. */
#include "base/assert.h"
#include "iam/mirror/mirror.h"
#include "iam/registry/registry.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct mirror memds = {0};
    struct registry first, second;
    struct tc_buf out = {0};
    registry_init(&first, (struct catalog_io){0}, NULL);
    registry_init(&second, (struct catalog_io){0}, NULL);
    if (mirror_serve(&memds, tc_slice(data, len), 1000, &out) == TC_OK &&
        registry_import(&first, tc_buf_slice(&memds.image)) == TC_OK) {
        tc_buf_clear(&out);
        registry_export(&first, &out);
        TC_ASSERT(registry_import(&second, tc_buf_slice(&out)) == TC_OK);
    }
    TC_ASSERT(first.head->version == second.head->version);
    registry_deinit(&first);
    registry_deinit(&second);
    mirror_deinit(&memds);
    tc_buf_deinit(&out);
    return 0;
}
