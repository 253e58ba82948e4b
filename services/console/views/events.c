/* The view "events": the newest ?count= events of the cluster, optionally only those of ?kind=. */
#include "list.h"

#include "base/minmax.h"
#include "cluster/status/timeline.h"

enum {
    EVENTS_MAX = 500,
    ASKED_MAX = 6, /* at a time; pages poll this view, and each daemon sends its entire history */
};

tc_err view_events(struct view *v) {
    uint64_t count = EVENTS_MAX;
    TC_TRY(view_number(v, "count", 1, EVENTS_MAX, &count));
    const struct roster_members members = roster_list(v->roster, /* role= */ NULL, v->arena);
    roster_ping(v->roster, members);
    const char **addresses =
        (const char **)tc_arena_calloc(v->arena, members.count + 1, sizeof(char *));
    size_t responding = 0;
    for (size_t i = 0; i < members.count; i++)
        if (members.at[i].err == TC_OK)
            addresses[responding++] = members.at[i].address;

    struct timeline t = {0};
    for (size_t i = 0; i < responding && t.source_count == 0; i += ASKED_MAX)
        timeline_request(&t, v->rpc, addresses + i, min_u64(responding - i, ASKED_MAX),
                         ROSTER_DEADLINE_MS);
    emit_object(NULL);
    emit_uint("sources", t.source_count);
    timeline_emit(
        &t, &(struct timeline_filter){.kind = form_get(&v->query, "kind"), .count_max = count});
    emit_end();
    timeline_deinit(&t);
    return TC_OK;
}
