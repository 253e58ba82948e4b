/* Visits and samples the objects that hold an archive's data. */
#include "objstore/encrypted/encrypted_private.h"

/* All prefixes of docs/internals/formats/archive.md that hold data. Anything else in the same
 * location is not this archive's, and must not be encrypted. */
static const char *const DATA_PREFIXES[] = {"identity/", "timeline/", "moments/",  "backups/",
                                            "groups/",   "bundles/",  "unused/",   "availability/",
                                            "copy/",     "undo/",     "restoring/"};

tc_err walk__data(struct objstore *o, objstore_walk_visit *visit, void *user) {
    for (size_t i = 0; i < sizeof DATA_PREFIXES / sizeof *DATA_PREFIXES; i++)
        TC_TRY(objstore_walk(o, DATA_PREFIXES[i], visit, user));
    return TC_OK;
}

tc_err walk__ring_id(struct objstore *o, const char *key, uint64_t *ret_ring_id) {
    struct tc_buf header = {0};
    tc_err err = objstore_get_range(o, key, 0, ENCRYPTED_HEADER_BYTES, &header);
    *ret_ring_id = encrypted_object_ring_id(tc_buf_slice(&header));
    tc_buf_deinit(&header);
    return err == TC_EEND ? TC_OK : err;
}

struct sampling {
    struct objstore *store;
    struct data_sample sample;
};

/* Reads the entire object, so that a damaged one is skipped instead of being taken for plain. */
static tc_err take_sample(void *user, const char *key, uint64_t size_bytes) {
    struct sampling *s = user;
    struct tc_buf stored = {0};
    (void)size_bytes;
    tc_err err = objstore_get(s->store, key, &stored);
    s->sample = (struct data_sample){.exists = true,
                                     .ring_id = encrypted_object_ring_id(tc_buf_slice(&stored))};
    tc_buf_deinit(&stored);
    if (err == TC_ENOTFOUND || err == TC_ECORRUPT)
        return TC_OK;
    return err == TC_OK ? TC_EEND : err;
}

tc_err walk__sample(struct objstore *o, struct data_sample *ret_sample) {
    struct sampling s = {.store = o};
    tc_err err = walk__data(o, take_sample, &s);
    *ret_sample = s.sample;
    return err == TC_EEND ? TC_OK : err;
}
