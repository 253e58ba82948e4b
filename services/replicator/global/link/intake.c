/* A batch goes to the group of its first key. The response says where that group ends, and the
 * remaining rows go on as further parts. */
#include "replicator/global/link/intake.h"

#include "base/alloc.h"
#include "core/item/item.h"
#include "core/key/key.h"
#include "replicator/global/link/link_private.h"
#include "replicator/global/link/validate.h"
#include "schema/members.h"

enum {
    REQUEST_BYTES_MAX = LINK_BATCH_BYTES_MAX + ITEM_ENCODED_BYTES_MAX,
    WORK_MS_MAX = 5000, /* then the rest is deferred, before the sender's deadline passes */
};

struct intake {
    struct global_links *links;
    struct tc_list node;
    struct tc_arena arena;
    const Tercet__Pb__RegionRows *batch;
    bool *acknowledged;
    Tercet__Pb__GlobalRow **selected; /* room for the rows of one request */
    uint64_t bytes, until_ms;
    uint32_t promised;
    size_t parts;  /* in flight */
    tc_err err;    /* of any part */
    char *problem; /* why a group has deferred a row, or NULL */
    struct global_event event;
    global_region_done *done;
    void *arg;
};

/* One request, with the rows in [first, end) that were not acknowledged yet. */
struct part {
    struct intake *intake;
    size_t first, end, count;
};

static global_group_done on_applied;

static void send_part(struct intake *in, size_t first, size_t end) {
    Tercet__Pb__GroupApply apply = TERCET__PB__GROUP_APPLY__INIT;
    apply.promised = in->promised;
    apply.rows = in->selected;
    for (size_t i = first; i < end; i++)
        if (!in->acknowledged[i])
            apply.rows[apply.n_rows++] = in->batch->rows[i];
    if (apply.n_rows == 0)
        return;
    struct part *part = tc_arena_alloc(&in->arena, sizeof *part);
    TC_ASSERT(part != NULL);
    *part = (struct part){in, first, end, apply.n_rows};
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    request.key = apply.rows[0]->key;
    request.epoch = in->batch->epoch;
    request.apply = &apply;
    in->parts++;
    in->links->env.call_group(in->links->env.user, in->event.table_id, &request, on_applied, part);
}

/* A group's failure only defers its rows, because an error would stop the sender's whole link. */
static void finish(struct intake *in) {
    Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
    reply.deferred = tc_arena_calloc(&in->arena, in->batch->n_rows, sizeof *reply.deferred);
    TC_ASSERT(reply.deferred != NULL);
    for (uint32_t i = 0; i < in->batch->n_rows; i++)
        if (!in->acknowledged[i])
            reply.deferred[reply.n_deferred++] = i;
    if (in->problem)
        reply.problem = in->problem;
    else if (in->err != TC_OK)
        reply.problem =
            (char *)(in->err == TC_ECONDITION ? "a partition is waiting for a membership change"
                                              : tc_err_text(in->err));
    tc_list_remove(&in->node);
    in->links->intake_bytes -= in->bytes;
    if (in->event.rows > 0)
        in->links->env.report(in->links->env.user, &in->event);
    in->done(in->arg, TC_OK, &reply);
    tc_arena_deinit(&in->arena);
    free(in);
}

static void report_index_units(const struct intake *in, const Tercet__Pb__GroupReply *reply) {
    for (size_t i = 0; i < reply->n_index_units; i++) {
        const struct global_event event = {.kind = GLOBAL_EVENT_INDEXED,
                                           .table = in->event.table,
                                           .table_id = in->event.table_id,
                                           .index_table_id = reply->index_units[i]->table_id,
                                           .write_units = reply->index_units[i]->write_units};
        in->links->env.report(in->links->env.user, &event);
    }
}

static void acknowledge(const struct part *part, const Tercet__Pb__GroupReply *reply) {
    struct intake *in = part->intake;
    size_t number = 0, deferred = 0;
    for (size_t i = part->first; i < part->end; i++) {
        if (in->acknowledged[i])
            continue;
        if (deferred < reply->n_deferred && reply->deferred[deferred] == number) {
            deferred++;
        } else {
            in->acknowledged[i] = true;
            in->event.rows++;
            in->event.bytes += in->batch->rows[i]->key.len + in->batch->rows[i]->item.len;
        }
        number++;
    }
    in->event.write_units += reply->write_units;
    report_index_units(in, reply);
    if (reply->problem[0] != 0 && in->problem == NULL)
        in->problem = proto_arena_text(&in->arena, tc_slice_str(reply->problem));
}

static void send_rest(const struct part *part, struct tc_slice group_end, bool progressed) {
    struct intake *in = part->intake;
    size_t beyond = part->first + 1;
    while (beyond < part->end &&
           key_in_range(proto_slice(in->batch->rows[beyond]->key), TC_SLICE_EMPTY, group_end))
        beyond++;
    /* Rows that did not fit in the entry need not travel between the regions again. */
    if (progressed)
        send_part(in, part->first, beyond);
    /* If the rest probably spans several groups, halving it keeps the latency logarithmic. */
    const size_t rest = part->end - beyond;
    const size_t middle = rest > 2 * (beyond - part->first) ? beyond + rest / 2 : part->end;
    send_part(in, beyond, middle);
    send_part(in, middle, part->end);
}

static void on_applied(void *arg, tc_err err, const Tercet__Pb__GroupReply *reply) {
    const struct part *part = arg;
    struct intake *in = part->intake;
    if (err == TC_OK && !link__deferred_are_valid(reply->deferred, reply->n_deferred, part->count))
        err = TC_ECORRUPT;
    if (err == TC_OK)
        acknowledge(part, reply);
    else
        in->err = err;
    if (reply != NULL && link__now_ms(in->links) < in->until_ms)
        send_rest(part, proto_slice(reply->group_end),
                  err == TC_OK && reply->n_deferred < part->count);
    if (--in->parts == 0)
        finish(in);
}

/* ---- admission */

/* A table may use only as much as remains free, so that a slow one leaves room for the others. */
static bool has_room(const struct global_links *links, uint64_t table_id, uint64_t bytes) {
    uint64_t needed = links->intake_bytes + bytes;
    if (links->intake_bytes == 0 || needed <= links->intake_bytes_max / 2)
        return true;
    for (struct tc_list *n = links->intakes.next; n != &links->intakes; n = n->next) {
        const struct intake *in = TC_CONTAINER(n, struct intake, node);
        if (in->event.table_id == table_id)
            needed += in->bytes;
    }
    return needed <= links->intake_bytes_max;
}

static tc_err admit(const struct global_links *links, const Tercet__Pb__TableDescriptor *d,
                    const Tercet__Pb__RegionRows *rows, uint64_t bytes, const char **ret_problem) {
    if (bytes > REQUEST_BYTES_MAX) {
        *ret_problem = "the batch is too large";
        return TC_ELIMIT;
    }
    if (!has_room(links, d->table_id, bytes)) {
        *ret_problem = "its replicator has no memory for more rows; check its storage nodes, or "
                       "raise --memory-bytes";
        return TC_EBUSY;
    }
    if (!schema_replica_is_creating(d) && !links->env.admits(links->env.user, d)) {
        *ret_problem =
            "the replica is throttled; raise the write capacity of the table or its indexes";
        return TC_ETHROTTLED;
    }
    *ret_problem = link_validate_rows(d, rows);
    return *ret_problem == NULL ? TC_OK : TC_EINVAL;
}

static uint32_t promised_units(const Tercet__Pb__TableDescriptor *d) {
    if (d->billing != TERCET__PB__BILLING_MODE__BILLING_PROVISIONED || d->n_group_ids == 0)
        return 0;
    return (uint32_t)min_u64((d->wcu + d->n_group_ids - 1) / d->n_group_ids, UINT32_MAX);
}

void global_intake(struct global_links *links, const Tercet__Pb__TableDescriptor *d,
                   const char *from, const Tercet__Pb__RegionRows *rows, global_region_done *done,
                   void *arg) {
    uint64_t bytes = 0;
    for (size_t i = 0; i < rows->n_rows; i++)
        bytes += link__row_bytes(rows->rows[i]);
    const char *problem;
    const tc_err err = admit(links, d, rows, bytes, &problem);
    if (err != TC_OK) {
        Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
        reply.problem = (char *)problem;
        done(arg, err, &reply);
        return;
    }
    struct intake *in = tc_malloc(sizeof *in);
    *in = (struct intake){
        .links = links,
        .arena.first_bytes = 512,
        .batch = rows,
        .bytes = bytes,
        .until_ms = link__now_ms(links) + WORK_MS_MAX,
        .promised = promised_units(d),
        .event = {.kind = GLOBAL_EVENT_RECEIVED, .region = from, .table_id = d->table_id},
        .done = done,
        .arg = arg,
    };
    in->event.table = proto_arena_text(&in->arena, tc_slice_str(d->name));
    in->acknowledged = tc_arena_calloc(&in->arena, rows->n_rows, sizeof(bool));
    in->selected = tc_arena_calloc(&in->arena, rows->n_rows, sizeof(Tercet__Pb__GlobalRow *));
    TC_ASSERT(in->acknowledged != NULL && in->selected != NULL);
    tc_list_push_back(&links->intakes, &in->node);
    links->intake_bytes += bytes;
    send_part(in, 0, rows->n_rows);
    if (in->parts == 0)
        finish(in);
}
