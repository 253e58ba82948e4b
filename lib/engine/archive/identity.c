#include "engine/archive/identity.h"

#include <inttypes.h>
#include <stdio.h>

#define IDENTITY_OWNER_KEY "identity/owner"

struct identity {
    char later_key[32];
    char content[24];
};

static struct identity identity_of(uint64_t cluster_id) {
    struct identity id;
    (void)snprintf(id.later_key, sizeof id.later_key, "identity/%016" PRIx64, cluster_id);
    (void)snprintf(id.content, sizeof id.content, "%016" PRIx64 "\n", cluster_id);
    return id;
}

/* A damaged object counts as another cluster's. */
static tc_err compare_identity(struct objstore *o, const char *key, const struct identity *id,
                               enum archive_ownership *ret_standing) {
    struct tc_buf content = {0};
    tc_err err = objstore_get(o, key, &content);
    bool same = err == TC_OK && tc_slice_eq(tc_buf_slice(&content), tc_slice_str(id->content));
    tc_buf_deinit(&content);
    if (err != TC_OK && err != TC_ENOTFOUND && err != TC_ECORRUPT)
        return err;
    *ret_standing = same ? ARCHIVE_OURS : err == TC_ENOTFOUND ? ARCHIVE_UNCLAIMED : ARCHIVE_FOREIGN;
    return TC_OK;
}

tc_err archive_identity_find(struct objstore *o, uint64_t cluster_id,
                             enum archive_ownership *ret_standing) {
    const struct identity id = identity_of(cluster_id);
    enum archive_ownership first = ARCHIVE_UNCLAIMED, later = ARCHIVE_UNCLAIMED;
    TC_TRY(compare_identity(o, IDENTITY_OWNER_KEY, &id, &first));
    if (first == ARCHIVE_FOREIGN && cluster_id != 0)
        TC_TRY(compare_identity(o, id.later_key, &id, &later));
    *ret_standing = later == ARCHIVE_OURS ? ARCHIVE_OURS : first;
    return TC_OK;
}

tc_err archive_identity_claim(struct objstore *o, uint64_t cluster_id) {
    const struct identity id = identity_of(cluster_id);
    return objstore_put(o, IDENTITY_OWNER_KEY, tc_slice_str(id.content));
}

tc_err archive_identity_adopt(struct objstore *o, uint64_t cluster_id) {
    const struct identity id = identity_of(cluster_id);
    tc_err err = archive_identity_claim(o, cluster_id);
    return err == TC_EEXISTS ? objstore_put(o, id.later_key, tc_slice_str(id.content)) : err;
}
