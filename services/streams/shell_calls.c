/* Queues the routers' calls, and serves them on the worker threads. */
#include "shell.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "daemon/worker.h"
#include "env/posix/millis.h"
#include "proto/bytes.h"
#include "proto/checksum.h"
#include "proto/methods.h"
#include "telemetry/tracing/wire.h"

enum {
    NEW_ARCHIVE_MS = 1500, /* how long a request waits for the archiver of a new cluster */
    NEW_ARCHIVE_PAUSE_MS = 100,
};

struct queued_call {
    struct tc_list link;
    struct rpc_call *call;
    struct tc_slice payload;
    size_t method;
    uint64_t received_ns;
    uint64_t deadline_ms;
};

static struct shell *shell_of(const struct stream_task *t) {
    return ((struct shell_thread *)t->user)->shell;
}

/* A new stream needs a cluster that has an archive, but that archive need not be up. */
static tc_err require_archive(struct stream_task *t) {
    const struct shell *s = shell_of(t);
    if (s->archive.ownership == ARCHIVE_OURS || shell_archive_is_down(s))
        return TC_OK;
    const uint64_t until_ms = posix_mono_ms() + NEW_ARCHIVE_MS;
    tc_err err;
    while ((err = shell_check_archive(t)) == TC_ENOTFOUND && posix_mono_ms() < until_ms)
        shell_pause(t->user, NEW_ARCHIVE_PAUSE_MS);
    return shell_archive_is_down(s) ? TC_OK : err;
}

static tc_err serve_settle(struct stream_task *t, const void *request, void *reply) {
    const Tercet__Pb__SettleRequest *settle = request;
    return settle->table[0] ? stream_settle(t, settle, reply) : require_archive(t);
}

static tc_err serve_list(struct stream_task *t, const void *request, void *reply) {
    return stream_list(t, request, reply);
}

static tc_err serve_describe(struct stream_task *t, const void *request, void *reply) {
    return stream_describe(t, request, reply);
}

static tc_err serve_get_iterator(struct stream_task *t, const void *request, void *reply) {
    return stream_get_iterator(t, request, reply);
}

static tc_err serve_get_records(struct stream_task *t, const void *request, void *reply) {
    const Tercet__Pb__GetRecordsRequest *get = request;
    Tercet__Pb__GetRecordsReply *page = reply;
    TC_TRY(stream_get_records(t, get, page));
    if (page->n_records > 0) {
        const uint64_t last_ms = page->records[page->n_records - 1]->time_us / 1000;
        daemon_metric_add(shell_of(t)->metrics.records_total, page->n_records);
        shell_note_age(shell_of(t), get->now_ms - min_u64(get->now_ms, last_ms));
    }
    return TC_OK;
}

static const struct method {
    const char *name;
    tc_err (*serve)(struct stream_task *t, const void *request, void *reply);
    const ProtobufCMessageDescriptor *request, *reply;
} methods[SHELL_METHODS] = {
    {RPC_STREAMS_SETTLE, serve_settle, &tercet__pb__settle_request__descriptor,
     &tercet__pb__settle_reply__descriptor},
    {RPC_STREAMS_LIST, serve_list, &tercet__pb__list_streams_request__descriptor,
     &tercet__pb__list_streams_reply__descriptor},
    {RPC_STREAMS_DESCRIBE, serve_describe, &tercet__pb__describe_stream_request__descriptor,
     &tercet__pb__describe_stream_reply__descriptor},
    {RPC_STREAMS_GET_ITERATOR, serve_get_iterator, &tercet__pb__get_iterator_request__descriptor,
     &tercet__pb__get_iterator_reply__descriptor},
    {RPC_STREAMS_GET_RECORDS, serve_get_records, &tercet__pb__get_records_request__descriptor,
     &tercet__pb__get_records_reply__descriptor},
};

/* Append the packed response, or the cause of the failure. */
static tc_err serve_call(struct shell_thread *thread, const struct queued_call *c,
                         struct tc_buf *out) {
    const struct method *m = &methods[c->method];
    const uint64_t started_ns = daemon_now_ns();
    struct stream_task t = shell_task(thread);
    ProtobufCMessage *request = proto_unpack(m->request, NULL, c->payload.len, c->payload.data);
    ProtobufCMessage *reply = tc_arena_alloc(&t.arena, m->reply->sizeof_message);
    protobuf_c_message_init(m->reply, reply);
    tc_err err = request ? m->serve(&t, request, reply) : TC_EINVAL;
    if (err == TC_OK) {
        proto_checksum_append(out, reply);
        if (tracing_is_sampled(request))
            tracing_append_served(out, c->received_ns, started_ns, daemon_now_ns());
    } else {
        tc_buf_append_str(out, t.problem[0] ? t.problem : tc_err_text(err));
    }
    protobuf_c_message_free_unpacked(request, NULL);
    shell_task_end(&t, err);
    return err;
}

void shell_serve_queued(void *thread, struct tc_list *link) {
    struct shell *s = ((struct shell_thread *)thread)->shell;
    struct queued_call *c = TC_CONTAINER(link, struct queued_call, link);
    struct tc_buf out = {0};
    pthread_mutex_lock(&s->lock);
    const bool wanted = !s->stopping && posix_mono_ms() < c->deadline_ms;
    tc_err err = wanted ? serve_call(thread, c, &out) : TC_EUNAVAILABLE;
    pthread_mutex_unlock(&s->lock);
    daemon_metric_add(s->metrics.failures_total, err != TC_OK);
    rpc_call_reply(c->call, err, tc_buf_slice(&out));
    tc_buf_deinit(&out);
    free(c);
}

static void queue_call(void *user, struct rpc_call *call, struct tc_slice payload) {
    const struct shell_method *method = user;
    struct shell *s = method->shell;
    const uint32_t left_ms = rpc_call_deadline_ms(call);
    daemon_metric_add(s->metrics.requests_total, 1);
    struct queued_call *c = tc_malloc(sizeof *c);
    *c = (struct queued_call){.call = call,
                              .payload = payload,
                              .method = method->number,
                              .received_ns = daemon_now_ns(),
                              .deadline_ms = left_ms ? posix_mono_ms() + left_ms : UINT64_MAX};
    if (daemon_pool_submit(&s->workers, &c->link))
        return;
    free(c);
    rpc_call_reply(call, TC_EUNAVAILABLE, TC_SLICE_LIT("tercet-streams is shutting down"));
}

void shell_methods(struct shell *s, struct rpc_method ret_methods[SHELL_METHODS]) {
    for (size_t i = 0; i < SHELL_METHODS; i++) {
        s->methods[i] = (struct shell_method){s, i};
        ret_methods[i] = (struct rpc_method){methods[i].name, queue_call, &s->methods[i]};
    }
}
