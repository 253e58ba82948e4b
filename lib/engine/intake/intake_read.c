/* Reads archived entries for a replica, one page at a time. */
#include "engine/intake/intake_private.h"

static uint64_t copy_page(struct tc_slice entries, uint64_t first, uint64_t last,
                          struct tc_buf *out) {
    struct archive_entry e;
    uint64_t count = 0, bytes = 0;
    while (count < INTAKE_READ_ENTRIES_MAX && archive_entry_next(&entries, &e) && e.index <= last) {
        if (e.index < first)
            continue;
        bytes += e.body.len;
        if (count > 0 && bytes > INTAKE_READ_BYTES_MAX)
            break;
        archive_entry_encode(&e, out);
        count++;
    }
    return count;
}

tc_err intake_read(struct intake *in, uint64_t group_id, uint64_t first, uint64_t last,
                   struct tc_buf *ret_entries) {
    struct intake_group *g = NULL;
    if (group_id == 0 || first == 0 || last < first)
        return TC_EINVAL;
    TC_TRY(intake__ensure_bundles(in));
    TC_TRY(intake__load_group(in, group_id, &g));
    uint64_t chain = 0;
    if (first > intake__archived_end(in, g, &chain)) /* another archiver may have stored it */
        TC_TRY(intake__reload(in, g));
    const struct archive_segment_ref *ref = archive_manifest_find(&g->manifest, first);
    const struct archive_tail *tail = ref ? NULL : intake__tail(in, g);
    if (tail && first >= tail->run.first && first <= tail->run.last) {
        in->counters.entries_read += copy_page(tail->run.entries, first, last, ret_entries);
        return TC_OK;
    }
    if (ref == NULL)
        return TC_ENOTFOUND;
    struct tc_buf object = {0};
    struct tc_buf scratch = {0};
    struct archive_segment s;
    tc_err err = intake__read_segment(in, g, ref, &object, &scratch, &s);
    if (err == TC_OK)
        in->counters.entries_read += copy_page(s.entries, first, last, ret_entries);
    bool named = true;
    if (err == TC_ENOTFOUND) {
        err = intake__recheck_segment(in, g, ref, &named);
        err = err == TC_OK && named ? TC_ECORRUPT : err == TC_OK ? TC_ENOTFOUND : err;
    }
    in->counters.archive_damaged += err == TC_ECORRUPT;
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    return err;
}
