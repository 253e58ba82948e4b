#include "archiver/shell_offers_private.h"

#include "base/assert.h"
#include "rpc/message.h"

#include <inttypes.h>

#define NO_GROUP UINT64_C(0) /* for failures before the first offer */

static uint64_t batch_bytes(const struct rpc_frames *frames) {
    uint64_t bytes = 0;
    for (size_t i = 0; i < frames->count; i++)
        bytes += frames->frames[i].payload.len;
    return bytes;
}

/* Runs on an RPC thread. */
void offers_frames(void *user, struct rpc_conn *conn, struct rpc_frames *frames) {
    (void)conn;
    struct offers *o = user;
    uint64_t bytes = batch_bytes(frames);
    uint64_t queued = __atomic_add_fetch(&o->queued_bytes, bytes, __ATOMIC_RELAXED);
    /* An empty queue accepts a batch of any size. Otherwise a large one would never be accepted. */
    bool fits = queued <= o->queue_max_bytes || queued == bytes;
    if (fits && daemon_worker_post(o->worker, frames) == TC_OK)
        return;
    (void)__atomic_sub_fetch(&o->queued_bytes, bytes, __ATOMIC_RELAXED);
    daemon_metric_add(o->metrics->refused_total, frames->count);
    rpc_frames_reject(frames, TC_EBUSY);
}

/* Only a malformed offer is the sender's fault. Any other failure must be visible to operators. */
static void note_failure(struct offers *o, uint64_t group_id, uint64_t last, tc_err err) {
    if (err == TC_ESTALE)
        return; /* another archiver won the race, and the node retries immediately */
    if (err == TC_EINVAL) {
        daemon_metric_add(o->metrics->refused_total, 1);
        DAEMON_WARN(o->log, "offer is malformed: gid=%" PRIu64, group_id);
        return;
    }
    daemon_metric_add(o->metrics->failed_total, 1);
    offers__mark_late(o, group_id, last, err);
    offers__refresh_status(o, daemon_now_ns(), /* immediately= */ o->late.groups.count == 1);
}

void offers__respond_failed(struct offers *o, struct rpc_conn *conn, uint64_t id, uint64_t group_id,
                            uint64_t last, tc_err err) {
    note_failure(o, group_id, last, err);
    /* Storage nodes act on this text (engine/store/foreign_archive.h). */
    rpc_conn_reply(conn, id, TERCET__PB__FRAME_KIND__FRAME_SEGMENT, err,
                   err == TC_EAUTH ? tc_slice_str(intake_error_text(o->intake, err))
                                   : TC_SLICE_EMPTY);
}

void offers__respond_ok(struct offers *o, struct rpc_conn *conn, uint64_t id, uint64_t group_id,
                        const struct intake_reply *r) {
    if (r->rejection[0]) {
        daemon_metric_add(o->metrics->rejected_total, 1);
        offers__mark_rejected(o, group_id, r);
        offers__refresh_status(o, daemon_now_ns(), /* immediately= */ o->late.groups.count == 1);
    } else if (o->late.groups.count > 0) {
        offers__note_success(o, group_id, r);
        offers__note_success(o, NO_GROUP, r);
        offers__refresh_status(o, daemon_now_ns(), /* immediately= */ o->late.groups.count == 0);
    }
    if (r->problem[0])
        DAEMON_ERROR(o->log, "log and archive differ: gid=%" PRIu64 " problem=\"%s\"", group_id,
                     r->problem);
    offers__respond(conn, id, r);
}

static void handle_offer(struct offers *o, struct rpc_conn *conn, const struct rpc_frame *f,
                         const Tercet__Pb__SegmentOffer *m) {
    struct intake_reply reply;
    uint64_t start_ns = daemon_now_ns();
    __atomic_store_n(&o->busy_since_ns, start_ns, __ATOMIC_RELAXED);
    tc_err err = offers__submit(o, m, &reply);
    __atomic_store_n(&o->busy_since_ns, 0, __ATOMIC_RELAXED);
    if (err == TC_OK && reply.waits) {
        offers__defer(o, conn, f->id, m);
        return;
    }
    daemon_metric_observe(o->metrics->offer_seconds, daemon_now_ns() - start_ns);
    if (err == TC_OK)
        offers__respond_ok(o, conn, f->id, m->group_id, &reply);
    else
        offers__respond_failed(o, conn, f->id, m->group_id, m->n_entries ? m->last : 0, err);
}

static void handle_read(struct offers *o, struct rpc_conn *conn, const struct rpc_frame *f,
                        const Tercet__Pb__SegmentOffer *m) {
    struct tc_buf entries = {0};
    tc_err err = intake_read(o->intake, m->group_id, m->read_first, m->read_last, &entries);
    if (err == TC_OK)
        offers__respond_page(conn, f->id, tc_buf_slice(&entries));
    else if (err == TC_ENOTFOUND)
        offers__respond_no_entries(conn, f->id, m, "nothing is archived");
    else if (err == TC_ECORRUPT)
        offers__respond_no_entries(conn, f->id, m, "the archive is damaged");
    else
        rpc_conn_reply(conn, f->id, f->kind, err, TC_SLICE_EMPTY);
    if (err != TC_OK)
        DAEMON_WARN(o->log,
                    "cannot read archived entries for a replica: gid=%" PRIu64 " first=%" PRIu64
                    " err=%s",
                    m->group_id, m->read_first, tc_err_name(err));
    tc_buf_deinit(&entries);
}

static void handle_frame(struct offers *o, struct rpc_conn *conn, const struct rpc_frame *f) {
    const struct rpc_identity *who = rpc_conn_identity(conn);
    if (f->kind != TERCET__PB__FRAME_KIND__FRAME_SEGMENT) {
        rpc_conn_reply(conn, f->id, f->kind, TC_EUNSUPPORTED, TC_SLICE_EMPTY);
        return;
    }
    bool from_storage = who->daemon != NULL && strcmp(who->daemon, "storage") == 0;
    Tercet__Pb__SegmentOffer *m =
        from_storage ? tercet__pb__segment_offer__unpack(NULL, f->payload.len, f->payload.data)
                     : NULL;
    if (m == NULL) {
        daemon_metric_add(o->metrics->refused_total, 1);
        rpc_conn_reply(conn, f->id, f->kind, from_storage ? TC_EINVAL : TC_EAUTH, TC_SLICE_EMPTY);
        return;
    }
    if (m->read_first != 0)
        handle_read(o, conn, f, m);
    else
        handle_offer(o, conn, f, m);
    offers__check_invariants(o);
    tercet__pb__segment_offer__free_unpacked(m, NULL);
}

static uint64_t run_offers(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct offers *o = user;
    for (size_t i = 0; i < count; i++) {
        struct rpc_frames *frames = entries[i];
        uint64_t bytes = batch_bytes(frames);
        for (size_t k = 0; k < frames->count; k++)
            handle_frame(o, frames->conn, &frames->frames[k]);
        rpc_frames_unref(frames);
        (void)__atomic_sub_fetch(&o->queued_bytes, bytes, __ATOMIC_RELAXED);
        offers__flush_due(o);
        offers__report_metrics(o);
    }
    offers__flush_due(o);
    offers__report_metrics(o);
    offers__refresh_status(o, now_ns, /* immediately= */ false);
    return offers__maintain(o, daemon_now_ns());
}

tc_err offers_start(struct offers *o, const struct offers_config *config) {
    *o = (struct offers){
        .intake = intake_new(config->store, config->compress),
        .log = config->log,
        .metrics = config->metrics,
        .queue_max_bytes = config->queue_max_bytes,
        .bundle_wait_ns = config->bundle_wait_ms * UINT64_C(1000000),
    };
    intake_require_owner(o->intake);
    if (config->bundle_hold_bytes > 0)
        intake_hold_bytes(o->intake, config->bundle_hold_bytes);
    intake_delete_after(o->intake, config->trim_delay_ms);
    if (config->begin_anew)
        intake_reset_lost_archive(o->intake);
    if (config->startup_err != TC_OK)
        offers__mark_late(o, NO_GROUP, 0, config->startup_err);
    (void)pthread_mutex_init(&o->lock, NULL);
    struct daemon_worker_config worker = {
        .name = "archiver", .count_max = OFFERS_COUNT_MAX, .run = run_offers, .user = o};
    tc_err err = daemon_worker_start(&worker, &o->worker);
    if (err != TC_OK)
        offers_stop(o);
    return err;
}

void offers_stop(struct offers *o) {
    if (o->intake == NULL)
        return;
    if (o->worker)
        daemon_worker_stop(o->worker);
    offers__flush_all(o);
    intake_free(o->intake);
    tc_buf_deinit(&o->status);
    tc_buf_deinit(&o->why);
    offers__forget_late(o);
    (void)pthread_mutex_destroy(&o->lock);
    *o = (struct offers){0};
}
