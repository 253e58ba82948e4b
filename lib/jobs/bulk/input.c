#include "jobs/bulk/input.h"

#include "base/hash.h"
#include "jobs/bulk/output.h"

#define GIB (UINT64_C(1) << 30)

enum {
    OBJECTS_MAX = 50000,
    OBJECT_GIB_MAX = 5,
    STANDARD_GIB_MAX = 100,
    ACCELERATED_GIB_MAX = 1024,
};

static void remove_output(struct transfer_found *f) {
    size_t kept = 0;
    for (size_t i = 0; i < f->count; i++) {
        if (strstr(transfer_found_name(f, i), BULK_OUTPUT_DIRECTORY))
            f->bytes -= f->files[i].bytes;
        else
            f->files[kept++] = f->files[i];
    }
    f->count = kept;
}

static uint64_t hash_listing(const struct transfer_found *f, const struct bulk_etags *etags) {
    uint64_t hash = 0;
    for (size_t i = 0; i < f->count; i++) {
        const char *name = transfer_found_name(f, i);
        hash = tc_hash64(tc_slice_str(name), hash ^ f->files[i].bytes);
        hash = tc_hash64(tc_slice_str(bulk_etags_get(etags, name)), hash);
    }
    return hash | 1;
}

static bool is_within_limits(const struct transfer_found *f, bool accelerated,
                             struct tc_buf *ret_why) {
    unsigned gib_max = accelerated ? ACCELERATED_GIB_MAX : STANDARD_GIB_MAX;
    if (f->count > OBJECTS_MAX || f->bytes > gib_max * GIB) {
        tc_buf_printf(ret_why,
                      "The input exceeds this tier's limit of %d objects or %u GB; divide it among "
                      "several operations",
                      OBJECTS_MAX, gib_max);
        return false;
    }
    for (size_t i = 0; i < f->count; i++) {
        if (f->files[i].bytes > OBJECT_GIB_MAX * GIB) {
            tc_buf_printf(ret_why, "The object %s is larger than %d GB; split it",
                          transfer_found_name(f, i), OBJECT_GIB_MAX);
            return false;
        }
    }
    return true;
}

/* Puts cannot be undone, so the operation does not guess which objects the user meant. */
static bool check_exports(const struct transfer_found *f, const char *left_out,
                          struct tc_buf *ret_why) {
    if (f->unfinished || f->skips_unfinished)
        tc_buf_append_str(ret_why, "The prefix holds an export that has not finished; wait for it, "
                                   "or use a longer prefix");
    else if (f->has_manifest && f->link.incremental)
        tc_buf_append_str(ret_why,
                          "The prefix holds an incremental export; apply it with `tercet import`");
    else if (f->has_manifest && left_out)
        tc_buf_printf(ret_why,
                      "The prefix holds both an export and other objects, such as %s; use a prefix "
                      "that selects only one of the two",
                      left_out);
    else
        return true;
    return false;
}

const char *bulk_input_replaced(const struct transfer_found *found, const struct bulk_etags *before,
                                const struct bulk_etags *now) {
    for (size_t i = 0; i < found->count; i++) {
        const char *name = transfer_found_name(found, i), *etag = bulk_etags_get(now, name);
        if (etag[0] && strcmp(etag, bulk_etags_get(before, name)) != 0)
            return name;
    }
    return NULL;
}

const char *bulk_input_accept(Tercet__Pb__BulkRecord *r, struct transfer_found *found,
                              const struct bulk_etags *etags, struct tc_buf *ret_why) {
    remove_output(found);
    uint64_t hash = hash_listing(found, etags);
    if (r->input_hash != 0 && r->input_hash != hash) {
        tc_buf_append_str(ret_why, "The operation was interrupted and cannot resume, because input "
                                   "objects were added, removed or changed; start a new operation");
        return "InputChanged";
    }
    if (found->unfinished && found->summary_is_denied) {
        tc_buf_append_str(ret_why, "The export may not have finished, and access to its manifest "
                                   "is denied; allow reading that file");
        return "S3AccessDenied";
    }
    if (!check_exports(found, etags->left_out, ret_why))
        return "InvalidInputFile";
    if (found->count == 0 && !found->has_manifest) {
        tc_buf_append_str(ret_why, "No input objects were found; check the bucket and the prefix");
        return "S3NoSuchKey";
    }
    if (!is_within_limits(found, r->request->accelerated, ret_why))
        return "LimitExceeded";
    r->input_hash = hash;
    r->input_bytes = found->bytes;
    return NULL;
}
