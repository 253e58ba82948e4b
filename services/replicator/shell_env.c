/* The functions of global_env that stay within the cluster. */
#include "shell.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "cluster/admit/admit.h"
#include "cluster/route/route.h"
#include "cluster/streams/streams_client.h"
#include "core/quota/share.h"
#include "env/posix/millis.h"
#include "proto/checksum.h"
#include "proto/methods.h"
#include "proto/stream.pb-c.h"
#include "schema/capture.h"

#include <stdlib.h>
#include <sys/random.h>

#define MS_NS UINT64_C(1000000)

enum {
    GROUP_CALL_MS = 4000,
    SETTLE_ATTEMPT_MS = 2000,
    SETTLE_CALL_MS = 5000,
};

/* ---- groups */

struct group_call {
    struct shell_event event;
    struct route_call route;
    struct tc_arena arena;
    tc_err err;
    Tercet__Pb__GroupReply *reply;
    global_group_done *done;
    void *arg;
};

static void finish_group_call(struct shell *s, struct shell_event *event) {
    struct group_call *c = TC_CONTAINER(event, struct group_call, event);
    if (c->reply && !proto_checksum_verify(&c->reply->base))
        c->done(c->arg, TC_EUNKNOWN, NULL);
    else
        c->done(c->arg, c->err, c->reply);
    s->in_flight--;
    tc_arena_deinit(&c->arena);
    free(c);
}

static void on_group_reply(struct route_call *route, tc_err err, const ProtobufCMessage *reply,
                           const Tercet__Pb__Partition *partition) {
    struct group_call *c = TC_CONTAINER(route, struct group_call, route);
    c->err = err;
    c->reply = reply ? proto_arena_copy(&c->arena, reply) : NULL;
    /* The route says where a failed group ends, so that links can continue with the next one. */
    if (err != TC_OK && partition != NULL && (c->reply == NULL || c->reply->position == NULL)) {
        c->reply = proto_arena_new(&c->arena, &tercet__pb__group_reply__descriptor);
        c->reply->group_end = proto_bytes(tc_arena_dup(&c->arena, proto_slice(partition->end)));
    }
    shell_post(route->user, &c->event);
}

static void call_group(void *shell, uint64_t table_id, const Tercet__Pb__GroupRequest *request,
                       global_group_done *done, void *arg) {
    struct shell *s = shell;
    struct group_call *c = tc_malloc(sizeof *c);
    *c = (struct group_call){.event.run = finish_group_call, .done = done, .arg = arg};
    const Tercet__Pb__GroupRequest *copy = proto_arena_copy(&c->arena, &request->base);
    c->route = (struct route_call){.kind = ROUTE_GLOBAL,
                                   .request.global = *copy,
                                   .table_id = table_id,
                                   .key = proto_slice(copy->key),
                                   .deadline_ns = daemon_now_ns() + GROUP_CALL_MS * MS_NS,
                                   .done = on_group_reply,
                                   .user = s};
    s->in_flight++;
    if (s->stopping)
        on_group_reply(&c->route, TC_EUNAVAILABLE, NULL, NULL);
    else
        route_call(s->route, &c->route);
}

/* ---- capacity */

struct limit {
    Tercet__Pb__TableDescriptor *table;
    uint64_t used_ms;
};

void shell_forget_limits(struct shell *s, uint64_t unused_ms) {
    struct tc_slice id;
    void *value;
    for (size_t at = 0; tc_map_next(&s->limits, &at, &id, &value);) {
        struct limit *limit = value;
        if (posix_mono_ms() < limit->used_ms + unused_ms)
            continue;
        tercet__pb__table_descriptor__free_unpacked(limit->table, NULL);
        free(tc_map_del(&s->limits, id));
    }
}

static bool admits(void *shell, const Tercet__Pb__TableDescriptor *d) {
    struct shell *s = shell;
    struct limit *limit = tc_map_get(&s->limits, tc_map_u64_key(&d->table_id));
    if (limit == NULL) {
        limit = tc_calloc(1, sizeof *limit);
        (void)tc_map_put(&s->limits, tc_map_u64_key(&d->table_id), limit);
    }
    if (limit->table == NULL || limit->table->version != d->version) {
        tercet__pb__table_descriptor__free_unpacked(limit->table, NULL);
        limit->table = (Tercet__Pb__TableDescriptor *)proto_dup(&d->base);
    }
    limit->used_ms = posix_mono_ms();
    bool open = admit_open(s->admit, d, /* write= */ true);
    for (size_t i = 0; open && i < d->n_indexes; i++) {
        const Tercet__Pb__TableDescriptor index = admit_index_as_table(d, d->indexes[i]);
        open = index.table_id == 0 || admit_open(s->admit, &index, /* write= */ true);
    }
    if (!open)
        daemon_metric_add_in(s->metrics.throttled_total, d->name, "", 1);
    return open;
}

/* A replica that is being filled does not ask for admission, so it has no limit to charge. */
static void charge(struct shell *s, const struct global_event *e) {
    const struct limit *limit = tc_map_get(&s->limits, tc_map_u64_key(&e->table_id));
    daemon_metric_add_in(s->metrics.replicated_write_units_total, e->table, "", e->write_units);
    if (limit)
        admit_charge(s->admit, limit->table, /* write= */ true, e->write_units * QUOTA_UNIT_MU);
}

static void charge_index(struct shell *s, const struct global_event *e) {
    const struct limit *limit = tc_map_get(&s->limits, tc_map_u64_key(&e->table_id));
    for (size_t i = 0; limit && i < limit->table->n_indexes; i++) {
        const Tercet__Pb__TableDescriptor index =
            admit_index_as_table(limit->table, limit->table->indexes[i]);
        if (index.table_id == e->index_table_id)
            admit_charge(s->admit, &index, /* write= */ true, e->write_units * QUOTA_UNIT_MU);
    }
}

/* ---- notifications */

static void count_rows(struct shell *s, const struct global_event *e, const char *kind) {
    daemon_metric_add_in(s->metrics.rows_total, e->region, kind, e->rows);
    daemon_metric_add_in(s->metrics.row_bytes_total, e->region, kind, e->bytes);
}

static void report(void *shell, const struct global_event *e) {
    struct shell *s = shell;
    switch (e->kind) {
    case GLOBAL_EVENT_ACKNOWLEDGED:
        count_rows(s, e, "sent");
        daemon_metric_observe_in(s->metrics.replication_latency_seconds, e->region, "",
                                 e->latency_ms * MS_NS);
        break;
    case GLOBAL_EVENT_COPIED:
        count_rows(s, e, "copied");
        break;
    case GLOBAL_EVENT_RECEIVED:
        count_rows(s, e, "received");
        charge(s, e);
        break;
    case GLOBAL_EVENT_INDEXED:
        charge_index(s, e);
        break;
    case GLOBAL_EVENT_NOTICE:
        DAEMON_INFO(s->daemon->log, "global table: table=%s%s%s event=\"%s\"", e->table,
                    e->region ? " peer=" : "", e->region ? e->region : "", e->text);
        break;
    }
}

/* If the notification is lost, tercet-streams finds the change in its periodic check. */
static void table_written(void *shell, const Tercet__Pb__TableDescriptor *d) {
    struct shell *s = shell;
    Tercet__Pb__SettleRequest request = TERCET__PB__SETTLE_REQUEST__INIT;
    const struct streams_call call = {.method = RPC_STREAMS_SETTLE,
                                      .request = &request.base,
                                      .key = tc_hash64(tc_slice_str(d->name), 0),
                                      .attempt_ms = SETTLE_ATTEMPT_MS,
                                      .deadline_ns = daemon_now_ns() + SETTLE_CALL_MS * MS_NS};
    bool changing = d->n_captures > 0 && d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    request.table = d->name;
    for (size_t i = 0; i < d->n_captures; i++)
        changing = changing || schema_capture_is_changing(d->captures[i]);
    if (changing && s->streams)
        streams_client_call(s->streams, &call);
}

static void wake_maintain(void *shell) {
    pthread_cond_signal(&((struct shell *)shell)->maintenance_due);
}

static void wake_tick(void *shell) {
    struct shell *s = shell;
    s->tick_ms = 0;
    shell_wake_loop(s);
}

/* ---- clocks and randomness */

uint64_t shell_wall_ms(void *shell) {
    const struct shell *s = shell;
    const uint64_t cluster_ms = s->tasks_ended ? 0 : route_wall_ms(s->route);
    return cluster_ms ? cluster_ms : posix_wall_ms();
}

static uint64_t read_mono_ms(void *shell) {
    (void)shell;
    return posix_mono_ms();
}

static uint64_t read_random(void *shell) {
    uint64_t value = 0;
    (void)shell;
    if (getrandom(&value, sizeof value, 0) != (ssize_t)sizeof value)
        TC_ASSERT(!"the system has no random bytes");
    return value;
}

struct global_env shell_env(struct shell *s) {
    return (struct global_env){.call_group = call_group,
                               .call_region = shell_call_region,
                               .admits = admits,
                               .report = report,
                               .table_written = table_written,
                               .wake_maintain = wake_maintain,
                               .wake_tick = wake_tick,
                               .wall_ms = shell_wall_ms,
                               .mono_ms = read_mono_ms,
                               .random = read_random,
                               .user = s};
}
