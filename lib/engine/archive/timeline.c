#include "engine/archive/timeline.h"

#include "base/hash.h"

#include <inttypes.h>
#include <stdio.h>

tc_err archive_timeline_check(struct objstore *o, struct archive_timeline *t, bool *ret_changed) {
    struct tc_buf content = {0};
    tc_err err = objstore_get(o, ARCHIVE_TIMELINE_KEY, &content);
    uint64_t hash = err == TC_OK ? tc_hash64(tc_buf_slice(&content), 0) : 0;
    tc_buf_deinit(&content);
    if (err != TC_OK && err != TC_ENOTFOUND && err != TC_ECORRUPT)
        return err;
    *ret_changed = t->seen && t->hash != hash;
    *t = (struct archive_timeline){.seen = true, .hash = hash};
    return TC_OK;
}

tc_err archive_timeline_begin(struct objstore *o, uint64_t nonce) {
    char text[64];
    (void)snprintf(text, sizeof text, "timeline %016" PRIx64 "\n", nonce);
    TC_TRY(objstore_remove(o, ARCHIVE_TIMELINE_KEY));
    return objstore_put(o, ARCHIVE_TIMELINE_KEY, tc_slice_str(text));
}
