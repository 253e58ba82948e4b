/* Measures what was written to a group since its last deep scrub, from its manifest alone. The
 * amounts are sizes of archived objects, so they are compressed alike. Only a tail that is still in
 * bundles counts uncompressed, which can make a small group due early. */
#include "scrub/run/archive_private.h"

/* Add each segment after the newest snapshot to `stored` or `written`. Segments before the snapshot
 * count only if they are new. A segment that contains since_index is divided by its entries. */
static void count_bytes(const struct archive_manifest *m, uint64_t since_index,
                        struct scrub_backlog *b) {
    const struct archive_snapshot_ref none = {0};
    const struct archive_snapshot_ref *newest =
        m->snapshot_count > 0 ? &m->snapshots[m->snapshot_count - 1] : &none;
    b->stored = newest->bytes;
    for (size_t i = 0; i < m->segment_count; i++) {
        const struct archive_segment_ref *s = &m->segments[i];
        uint64_t entries = s->last - s->first + 1, written = s->bytes;
        if (s->first <= since_index)
            written = s->last > since_index ? s->bytes * (s->last - since_index) / entries : 0;
        b->written += written;
        b->stored += s->last > newest->index ? s->bytes - written : 0;
    }
}

tc_err scrub_measure_backlog(const struct scrub_env *env, uint64_t group_id, uint64_t since_index,
                             uint64_t last_index, struct scrub_backlog *ret_backlog) {
    struct archive_manifest m = {0};
    uint64_t chain = 0;
    TC_TRY(archive_log_load(env->store, env->tails, group_id, &m));
    struct scrub_run *p = scrub__run_new(env, group_id);
    p->index = archive_manifest_last(&m, &chain);
    *ret_backlog = (struct scrub_backlog){.is_partial = p->index < last_index};
    count_bytes(&m, since_index, ret_backlog);
    ret_backlog->needs_upkeep = scrub__snapshot_is_due(p, &m) || scrub__trim_is_due(env, &m);
    reference_free(scrub__run_end(p));
    archive_manifest_deinit(&m);
    return TC_OK;
}
