/* The connections to other regions.
 *
 * Each address of a peer has at most one connection, on which it is pinged. Calls rotate over the
 * addresses that have one, and fail immediately if none has. An address without a connection gets a
 * probe every second: a ping on a new connection, which the address keeps if the ping succeeds.
 * Probes overlap, so a slow handshake can finish, while one that began during an outage does not
 * delay the next. */
#include "shell.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "env/posix/millis.h"
#include "proto/checksum.h"
#include "proto/methods.h"

#include <stdio.h>

enum {
    ADDRESSES_MAX = 64,
    PING_MS = 2000,
    PING_DEADLINE_MS = 3000,
    PROBE_MS = 1000,
    PROBLEM_BYTES = 400,
};

struct address {
    const char *target;
    struct rpc_channel *channel;
    uint64_t serial; /* changes with `channel` */
    bool confirmed;  /* a ping on `channel` has succeeded */
    bool pinging;
    uint64_t due_ms, heard_ms;
};

struct peer {
    size_t refs; /* one for shell.peers, and one per call */
    bool removed;
    struct tc_arena arena;
    struct tc_slice packed;
    Tercet__Pb__RegionRecord *record;
    struct address addresses[ADDRESSES_MAX];
    size_t address_count, turn;
    uint64_t round_trip_ms;
    int64_t clock_ahead_ms;
    char problem[PROBLEM_BYTES]; /* of the last failure */
};

struct peer_call {
    struct shell_event event;
    struct shell *shell;
    struct peer *peer;       /* NULL if the region was not added */
    struct address *address; /* NULL if the call was not sent */
    uint64_t serial;
    struct rpc_channel *probe;
    uint64_t sent_ms;
    global_region_done *done; /* NULL for a ping */
    void *arg;

    struct tc_arena arena;
    tc_err err;
    Tercet__Pb__RegionReply *reply; /* NULL if there is no valid response */
};

/* ---- the state of an address */

static bool is_reachable(const struct peer *p) {
    for (size_t i = 0; i < p->address_count; i++)
        if (p->addresses[i].confirmed)
            return true;
    return false;
}

static void ping_now(struct shell *s, struct address *a) {
    a->due_ms = s->ping_ms = 0;
    shell_wake_loop(s);
}

static void set_channel(struct address *a, struct rpc_channel *channel) {
    rpc_channel_close(a->channel);
    a->channel = channel;
    a->serial++;
    a->confirmed = a->pinging = false;
}

static void lose_address(struct shell *s, struct peer *p, struct address *a, const char *cause) {
    (void)snprintf(p->problem, sizeof p->problem, "%s: %s", a->target, cause);
    if (a->channel == NULL)
        return;
    DAEMON_WARN(s->daemon->log,
                "a peer's replicator is unreachable: peer=%s address=%s cause=\"%s\"",
                p->record->name, a->target, cause);
    set_channel(a, NULL);
    ping_now(s, a);
}

static const char *cause_of(const struct peer_call *c) {
    if (c->reply && c->reply->problem[0])
        return c->reply->problem;
    if (c->err == TC_EAUTH)
        return "this region's certificate was rejected; check its expiry, and run `tercet region "
               "add` in the other region";
    if (c->err == TC_EUNAVAILABLE)
        return "cannot connect; check the network and the certificates, and that both regions have "
               "run `tercet region add`";
    return tc_err_text(c->err);
}

/* The first ping of a connection includes the handshake, so another one follows to measure. */
static void note_pong(struct shell *s, struct peer_call *c) {
    struct peer *p = c->peer;
    struct address *a = c->address;
    if (a->confirmed) {
        p->round_trip_ms = posix_mono_ms() - c->sent_ms;
        p->clock_ahead_ms = (int64_t)(min_u64(c->reply->wall_ms, INT64_MAX / 1000000) +
                                      p->round_trip_ms / 2 - shell_wall_ms(s));
        return;
    }
    if (c->probe)
        set_channel(a, c->probe);
    c->probe = NULL;
    a->confirmed = true;
    DAEMON_INFO(s->daemon->log, "connected to a peer's replicator: peer=%s address=%s",
                p->record->name, a->target);
    ping_now(s, a);
}

static void note_result(struct shell *s, struct peer_call *c) {
    struct address *a = c->address;
    const bool is_ping = c->done == NULL;
    /* On a saturated link, a ping may time out behind rows that are being acknowledged. */
    const bool failed = c->err == TC_ETIMEOUT ? is_ping && a->heard_ms <= c->sent_ms
                                              : c->err != TC_OK && (is_ping || c->reply == NULL);
    if (c->reply)
        a->heard_ms = posix_mono_ms();
    if (is_ping)
        a->pinging = false;
    if (failed)
        lose_address(s, c->peer, a, cause_of(c));
    else if (is_ping && c->err == TC_OK && c->reply)
        note_pong(s, c);
}

/* ---- calls */

static void unref_peer(struct peer *p) {
    if (p == NULL || --p->refs > 0)
        return;
    tc_arena_deinit(&p->arena);
    free(p);
}

static void set_failure(struct peer_call *c, tc_err err, const char *problem) {
    c->err = err;
    c->reply = proto_arena_new(&c->arena, &tercet__pb__region_reply__descriptor);
    c->reply->problem = proto_arena_text(&c->arena, tc_slice_str(problem));
}

static void finish_call(struct shell *s, struct shell_event *event) {
    struct peer_call *c = TC_CONTAINER(event, struct peer_call, event);
    if (c->address && c->peer->removed)
        set_failure(c, TC_ECLOSED, "the connection to the region was closed");
    else if (c->address && c->address->serial == c->serial)
        note_result(s, c);
    if (c->err != TC_OK)
        set_failure(c, c->err, cause_of(c));
    if (c->done)
        c->done(c->arg, c->err, c->reply);
    s->in_flight--;
    rpc_channel_close(c->probe);
    unref_peer(c->peer);
    tc_arena_deinit(&c->arena);
    free(c);
}

/* A peer's text ends up in logs, terminals and JSON. */
static void sanitize(char *text) {
    for (unsigned char *c = (unsigned char *)text; *c; c++)
        if (*c < ' ' || *c > '~' || *c == '"')
            *c = '?';
}

static void on_reply(void *user, const struct rpc_reply *reply) {
    struct peer_call *c = user;
    if (reply->from_peer)
        c->reply =
            proto_arena_unpack(&c->arena, &tercet__pb__region_reply__descriptor, reply->payload);
    if (reply->err == TC_OK && !proto_checksum_verify((const ProtobufCMessage *)c->reply))
        c->reply = NULL;
    if (c->reply)
        sanitize(c->reply->problem);
    c->err = reply->err == TC_OK && c->reply == NULL ? TC_EUNKNOWN : reply->err;
    shell_post(c->shell, &c->event);
}

static struct peer_call *new_call(struct shell *s, struct peer *p) {
    struct peer_call *c = tc_malloc(sizeof *c);
    *c = (struct peer_call){
        .event.run = finish_call, .shell = s, .peer = p, .sent_ms = posix_mono_ms()};
    if (p)
        p->refs++;
    s->in_flight++;
    return c;
}

static tc_err send_call(struct peer_call *c, struct address *a, Tercet__Pb__RegionRequest request,
                        uint32_t deadline_ms) {
    struct tc_buf packed = {0};
    request.from_cluster = c->shell->self.cluster_id;
    request.to_cluster = c->peer->record->cluster_id;
    proto_checksum_append(&packed, &request.base);
    tc_err err = rpc_channel_call(c->probe ? c->probe : a->channel, RPC_REGION_CALL,
                                  tc_buf_slice(&packed), deadline_ms, on_reply, c);
    tc_buf_deinit(&packed);
    if (err == TC_OK) {
        c->address = a;
        c->serial = a->serial;
    } else if (err == TC_EUNAVAILABLE) {
        lose_address(c->shell, c->peer, a, tc_err_text(TC_ECLOSED));
    }
    return err;
}

/* A new peer's connections are used before they are confirmed, unless there is a better one. */
static struct address *choose_address(struct peer *p) {
    const bool has_confirmed = is_reachable(p);
    for (size_t i = 0; i < p->address_count; i++) {
        struct address *a = &p->addresses[p->turn++ % p->address_count];
        if (a->channel && a->confirmed == has_confirmed)
            return a;
    }
    return NULL;
}

void shell_call_region(void *shell, const char *region, const Tercet__Pb__RegionRequest *request,
                       uint32_t deadline_ms, global_region_done *done, void *arg) {
    struct shell *s = shell;
    struct peer *p = tc_map_get(&s->peers, tc_slice_str(region));
    struct peer_call *c = new_call(s, p);
    tc_err err = TC_EUNAVAILABLE;
    c->done = done;
    c->arg = arg;
    for (struct address *a; p && err == TC_EUNAVAILABLE && (a = choose_address(p)) != NULL;)
        err = send_call(c, a, *request, deadline_ms);
    if (err == TC_OK)
        return;
    if (p)
        set_failure(c, err, err == TC_EUNAVAILABLE ? p->problem : "");
    else if (s->stopping)
        set_failure(c, err, "tercet-replicator is shutting down");
    else
        set_failure(c, TC_ENOTFOUND, "the region is unknown; run `tercet region add`");
    shell_post(s, &c->event);
}

static void send_ping(struct shell *s, struct peer *p, struct address *a) {
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    struct peer_call *c = new_call(s, p);
    request.ping = true;
    tc_err err =
        a->channel ? TC_OK : rpc_channel_open(s->region_rpc, p->record->name, a->target, &c->probe);
    if (err == TC_OK)
        err = send_call(c, a, request, a->confirmed ? PING_DEADLINE_MS : SHELL_CONNECT_MS);
    else
        lose_address(s, p, a, "the address is invalid; run `tercet region add` again");
    if (err == TC_OK)
        a->pinging = a->channel != NULL;
    else
        shell_post(s, &c->event);
}

void shell_ping_peers(struct shell *s) {
    const uint64_t now_ms = posix_mono_ms();
    struct tc_slice name;
    void *value;
    s->ping_ms = UINT64_MAX;
    for (size_t at = 0; tc_map_next(&s->peers, &at, &name, &value);) {
        struct peer *p = value;
        for (struct address *a = p->addresses; a < p->addresses + p->address_count; a++) {
            const uint64_t period_ms = a->channel ? PING_MS : PROBE_MS;
            const bool due = now_ms >= a->due_ms;
            if (due)
                a->due_ms = now_ms - now_ms % period_ms + period_ms;
            if (due && !a->pinging)
                send_ping(s, p, a);
            s->ping_ms = min_u64(s->ping_ms, a->due_ms);
        }
    }
}

/* ---- the set of peers */

static void close_peer(struct peer *p) {
    for (size_t i = 0; i < p->address_count; i++)
        set_channel(&p->addresses[i], NULL);
    p->removed = true;
    unref_peer(p);
}

static struct peer *open_peer(struct shell *s, const struct system_record *r) {
    const ProtobufCMessageDescriptor *type = &tercet__pb__region_record__descriptor;
    struct peer *p = tc_calloc(1, sizeof *p);
    p->refs = 1;
    p->packed = tc_arena_dup(&p->arena, r->data);
    p->record = proto_arena_unpack(&p->arena, type, r->data);
    if (p->record == NULL || tc_slice_eq(r->name, tc_slice_str(s->self.name)))
        p->record = proto_arena_new(&p->arena, type);
    const char *name = p->record->name = proto_arena_text(&p->arena, r->name);
    if (rpc_region_trust(s->region_rpc, name, p->record->ca_pem) == TC_OK)
        p->address_count = min_u64(p->record->n_addrs, ADDRESSES_MAX);
    (void)snprintf(p->problem, sizeof p->problem, "%s",
                   p->address_count ? "connecting"
                                    : "its record is invalid; run `tercet region add` again");
    DAEMON_INFO(s->daemon->log, "peer region loaded: peer=%s state=\"%s\"", name, p->problem);
    for (size_t i = 0; i < p->address_count; i++) {
        struct address *a = &p->addresses[i];
        a->target = p->record->addrs[i];
        TC_IGNORE(
            rpc_channel_open(s->region_rpc, name, a->target, &a->channel)); /* a probe reports it */
        ping_now(s, a);
    }
    return p;
}

void shell_set_peers(struct shell *s, const struct catalog_records *records) {
    struct tc_map old = s->peers;
    struct tc_slice name;
    void *value;
    s->peers = (struct tc_map){0};
    for (size_t i = 0; i < records->count; i++) {
        const struct system_record *r = &records->at[i];
        struct peer *p = tc_map_del(&old, r->name);
        const bool same = p && tc_slice_eq(p->packed, r->data);
        if (p && !same)
            close_peer(p);
        (void)tc_map_put(&s->peers, r->name, same ? p : open_peer(s, r));
    }
    for (size_t at = 0; tc_map_next(&old, &at, &name, &value);) {
        struct peer *p = value;
        if (!s->stopping) {
            TC_IGNORE(rpc_region_trust(s->region_rpc, p->record->name, NULL)); /* cannot fail */
            DAEMON_INFO(s->daemon->log, "peer region removed: peer=%s", p->record->name);
        }
        close_peer(p);
    }
    tc_map_deinit(&old);
}

const Tercet__Pb__RegionRecord *shell_peer_record(const struct shell *s, const char *region) {
    const struct peer *p = tc_map_get(&s->peers, tc_slice_str(region));
    return p ? p->record : NULL;
}

bool shell_peer_is_reachable(const struct shell *s, const char *region) {
    const struct peer *p = tc_map_get(&s->peers, tc_slice_str(region));
    return p && is_reachable(p);
}

void shell_describe_peers(struct shell *s, struct tc_arena *arena,
                          Tercet__Pb__ReplicatorStatus *status) {
    struct tc_slice name;
    void *value;
    status->regions = tc_arena_calloc(arena, s->peers.count + 1, sizeof(void *));
    for (size_t at = 0; tc_map_next(&s->peers, &at, &name, &value);) {
        const struct peer *p = value;
        Tercet__Pb__RegionHealth *h =
            proto_arena_new(arena, &tercet__pb__region_health__descriptor);
        h->region = proto_arena_text(arena, name);
        h->problem = proto_arena_text(arena, tc_slice_str(is_reachable(p) ? "" : p->problem));
        h->round_trip_ms = p->round_trip_ms;
        h->clock_ahead_ms = p->clock_ahead_ms;
        status->regions[status->n_regions++] = h;
    }
}
