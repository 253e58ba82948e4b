/* Fuzzes a sealed manifest and its runs. The input is a u16 manifest length, the manifest, and one
 * object that is used for every run, all without footers. Checksums and hashes are repaired, so
 * that mutations reach the decoders. */
#include "base/assert.h"
#include "base/hash.h"
#include "engine/archive/manifest_private.h"
#include "engine/archive/pack.h"

#define MANIFEST_FOOTER 0x434d414eu
#define RUN_FOOTER      0x4352554eu

enum {
    RUN_HEADER_BYTES = 24,
};

struct one_run {
    struct objstore store;
    struct tc_buf object;
};

static tc_err get_object(struct objstore *o, const char *key, struct tc_buf *out) {
    (void)key;
    tc_buf_append_slice(out, tc_buf_slice(&TC_CONTAINER(o, struct one_run, store)->object));
    return TC_OK;
}

static void repair_hashes(struct archive_manifest *root, struct tc_slice run) {
    if (run.len < RUN_HEADER_BYTES)
        return;
    const struct tc_slice entries =
        tc_slice(run.data + RUN_HEADER_BYTES, run.len - RUN_HEADER_BYTES);
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        for (size_t i = 0; i < root->runs[list].count; i++)
            root->runs[list].at[i].hash = tc_hash64(entries, list);
}

/* An accepted manifest must be valid, and storing it must reproduce what was read. */
static void check_manifest(const struct archive_manifest *m) {
    struct tc_buf object = {0};
    struct archive_manifest again = {0};
    archive_manifest_encode(m, &object);
    TC_ASSERT(archive_manifest_decode(tc_buf_slice(&object), &again) == TC_OK);
    archive_manifest_deinit(&again);
    tc_buf_clear(&object);
    manifest__encode_root(m, m->runs, &object);
    TC_ASSERT(manifest__decode_root(tc_buf_slice(&object), &again) == TC_OK);
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        TC_ASSERT(again.runs[list].entries + manifest__count(&again, list) ==
                  manifest__count(m, list));
    archive_manifest_deinit(&again);
    tc_buf_deinit(&object);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const struct objstore_ops OPS = {.get = get_object};
    const struct archive_manifest none = {0};
    struct tc_reader r = tc_reader(tc_slice(data, size));
    struct tc_slice content = tc_reader_bytes(&r, tc_reader_u16(&r));
    struct one_run run = {.store.ops = &OPS};
    struct tc_buf object = {0};
    struct archive_manifest m = {0};
    if (!tc_reader_ok(&r))
        return 0;
    tc_buf_append_slice(&object, content);
    archive__append_footer(&object, 0, MANIFEST_FOOTER);
    tc_buf_append_slice(&run.object, r.rest);
    archive__append_footer(&run.object, 0, RUN_FOOTER);
    if (manifest__decode_root(tc_buf_slice(&object), &m) == TC_OK) {
        repair_hashes(&m, r.rest);
        if (manifest__read_runs(&run.store, &none, &m) == TC_OK)
            check_manifest(&m);
    }
    archive_manifest_deinit(&m);
    tc_buf_deinit(&object);
    tc_buf_deinit(&run.object);
    return 0;
}
