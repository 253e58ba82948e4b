/* The view "events": the newest ?count= events of the cluster, optionally only those of ?kind=. */
#include "list.h"

#include "base/minmax.h"
#include "cluster/status/timeline.h"

enum {
    EVENTS_MAX = 500,
    ASKED_MAX = 6, /* at a time; pages poll this view, and each daemon sends its entire history */
};

/* The memds daemons come first, because the other daemons send new events straight to them. */
static void request_from(struct view *v, struct roster_members members, bool is_storage,
                         struct timeline *t) {
    const char **addresses =
        (const char **)tc_arena_calloc(v->arena, members.count + 1, sizeof(char *));
    size_t count = 0, memds_count = 0;
    for (const struct roster_member *m = members.at; m < members.at + members.count; m++) {
        if (m->err != TC_OK || (strcmp(m->role, "storage") == 0) != is_storage)
            continue;
        const size_t at = strcmp(m->role, "memds") == 0 ? memds_count++ : count;
        addresses[count++] = addresses[at];
        addresses[at] = m->address;
    }
    for (size_t i = 0; i < count && t->source_count == 0; i += ASKED_MAX)
        timeline_request(t, v->rpc, addresses + i, min_u64(count - i, ASKED_MAX),
                         ROSTER_DEADLINE_MS);
}

tc_err view_events(struct view *v) {
    uint64_t count = EVENTS_MAX;
    TC_TRY(view_number(v, "count", 1, EVENTS_MAX, &count));
    const struct roster_members members = roster_list(v->roster, /* role= */ NULL, v->arena);
    roster_ping(v->roster, members);
    struct timeline t = {0};
    request_from(v, members, /* is_storage= */ false, &t);
    if (t.source_count == 0) /* a storage node responds on the thread that serves requests */
        request_from(v, members, /* is_storage= */ true, &t);
    emit_object(NULL);
    emit_uint("sources", t.source_count);
    timeline_emit(
        &t, &(struct timeline_filter){.kind = form_get(&v->query, "kind"), .count_max = count});
    emit_end();
    timeline_deinit(&t);
    return TC_OK;
}
