#include "replicator/global/round/sweep.h"

#include "base/assert.h"
#include "base/minmax.h"

enum {
    ARCHIVE_WAIT_MS = 10000,
    POLL_MS_MIN = 20,
    POLL_MS_MAX = 500,
};

struct sweeper {
    struct global_task *task;
    uint64_t table_id;
    bool hurry;
    struct global_sweep *result;
};

/* A log position that is not archived yet. */
struct pending {
    struct pending *next;
    struct tc_slice key;
    uint64_t generation, index;
};

static void add_row(struct global_sweep *s, const struct global_group *g) {
    s->lowest_epoch = min_u64(s->lowest_epoch, g->epoch);
    s->highest_epoch = max_u64(s->highest_epoch, g->epoch);
    s->lowest_phase = (enum global_phase)min_u64(s->lowest_phase, g->phase);
    s->highest_phase = (enum global_phase)max_u64(s->highest_phase, g->phase);
    s->highest_floor_ns = max_u64(s->highest_floor_ns, g->floor_ns);
    s->incomplete = s->incomplete || global_group_is_incomplete(g);
    s->has_horizon = s->has_horizon || g->horizon_ns != 0;
    s->suspect = s->suspect || (g->suspect && g->phase != GLOBAL_REGIONAL);
}

static tc_err send_command(const struct sweeper *s, struct tc_slice key,
                           const struct global_command *command,
                           Tercet__Pb__GroupReply **ret_reply) {
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    Tercet__Pb__GroupControl control = TERCET__PB__GROUP_CONTROL__INIT;
    struct global_group row;
    control.command = command->kind;
    control.member = command->member;
    control.filling = command->filling;
    control.closed = command->closed;
    control.expires = command->expires;
    control.floor_ns = command->floor_ns;
    control.received_ns = command->received_ns;
    control.hurry = s->hurry;
    request.key = proto_bytes(key);
    request.epoch = command->epoch;
    request.control = &control;
    TC_TRY(global__call_group(s->task, s->table_id, &request, ret_reply));
    const struct tc_slice end = proto_slice((*ret_reply)->group_end);
    if ((*ret_reply)->position == NULL || (end.len > 0 && tc_slice_cmp(end, key) <= 0) ||
        global_group_decode(proto_slice((*ret_reply)->row), &row) != TC_OK)
        return GLOBAL_FAIL(s->task, TC_ECORRUPT, "a partition sent an invalid response");
    add_row(s->result, &row);
    return TC_OK;
}

/* Any successor of the group will do: it continues the indexes, and vouches for its ancestors. If a
 * recovery has dropped the entry, the group is suspect or has an earlier epoch. The system group
 * has no replication row, so only its generation shows a recovery. */
static tc_err await_archive(const struct sweeper *s, const struct pending *p) {
    const uint64_t began_ms = global__mono_ms(s->task->service);
    for (;;) {
        Tercet__Pb__GroupReply *reply = NULL;
        TC_TRY(send_command(s, p->key, &(struct global_command){.kind = GLOBAL_QUERY}, &reply));
        const uint64_t waited_ms = global__mono_ms(s->task->service) - began_ms;
        if (s->table_id == SYSTEM_TABLE_ID && reply->position->generation != p->generation)
            return GLOBAL_FAIL(s->task, TC_ESTALE, "the system tables were recovered");
        if (reply->archived >= p->index || s->result->suspect)
            return TC_OK;
        if (waited_ms >= ARCHIVE_WAIT_MS)
            return GLOBAL_FAIL(s->task, TC_ETIMEOUT,
                               "the archive is not accepting log entries; check the archivers");
        TC_TRY(global__pause(s->task, min_u64(POLL_MS_MIN + waited_ms / 2, POLL_MS_MAX)));
    }
}

tc_err global__sweep(struct global_task *t, uint64_t table_id, const struct global_command *command,
                     enum global_durability durability, struct global_sweep *ret_sweep) {
    const struct sweeper s = {t, table_id, durability == GLOBAL_ARCHIVED, ret_sweep};
    struct pending *pending = NULL;
    struct tc_slice key = TC_SLICE_EMPTY;
    *ret_sweep = (struct global_sweep){
        .lowest_epoch = UINT64_MAX, .lowest_phase = GLOBAL_SERVING, .lowest_time_ns = UINT64_MAX};
    do {
        Tercet__Pb__GroupReply *reply = NULL;
        TC_TRY(send_command(&s, key, command, &reply));
        ret_sweep->lowest_time_ns = min_u64(ret_sweep->lowest_time_ns, reply->position->time_ns);
        ret_sweep->unfinished = ret_sweep->unfinished || reply->unfinished;
        ret_sweep->needs_floor = ret_sweep->needs_floor || reply->needs_floor;
        if (s.hurry && reply->archived < reply->position->index) {
            struct pending *p = tc_arena_alloc(&t->arena, sizeof *p);
            TC_ASSERT(p != NULL);
            *p =
                (struct pending){pending, key, reply->position->generation, reply->position->index};
            pending = p;
        }
        key = proto_slice(reply->group_end);
    } while (key.len > 0);
    for (; pending && !ret_sweep->unfinished; pending = pending->next)
        TC_TRY(await_archive(&s, pending));
    return TC_OK;
}

tc_err global__archive_records(struct global_task *t) {
    struct global_sweep sweep;
    return global__sweep(t, SYSTEM_TABLE_ID, &(struct global_command){.kind = GLOBAL_QUERY},
                         GLOBAL_ARCHIVED, &sweep);
}
