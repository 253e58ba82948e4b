#include "cluster/status/roster.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "cluster/catalog/fan.h"
#include "cluster/catalog/stores.h"
#include "cluster/status/status.h"
#include "env/posix/millis.h"
#include "proto/arena.h"
#include "proto/methods.h"

#include <pthread.h>

enum {
    REFRESH_MS = 5000,
    PING_DEADLINE_MS = 1000,
    CONNECTING_DEADLINE_MS = 3000,
    PINGS_PER_TURN = 32,
    PING_TURNS_MAX = 4,
    SUSPECT_DEADLINE_MS = 150,
    SUSPECTS_MAX = RPC_UNARY_TARGETS_MAX,
};

/* Only the `daemons` of a struct status are used. */
struct lists {
    struct status daemons, stores;
    struct tc_buf problem;
};

struct roster {
    struct roster_config config;
    struct catalog_stores discovery; /* belongs to the thread that has set is_refreshing */

    pthread_mutex_t lock; /* guards the fields below, and is never held during I/O */
    pthread_cond_t refreshed;
    bool is_refreshing;
    uint64_t refreshed_ms; /* 0: never */
    struct lists lists;
    struct tc_map suspects; /* the addresses whose last call failed on an open connection */
    size_t ping_turn;
};

static void lists_deinit(struct lists *l) {
    status_deinit(&l->daemons);
    status_deinit(&l->stores);
    tc_buf_deinit(&l->problem);
}

struct roster *roster_new(const struct roster_config *config) {
    struct roster *r = tc_calloc(1, sizeof *r);
    r->config = *config;
    catalog_stores_init(&r->discovery, config->rpc, config->storage, config->storage_count);
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->refreshed, NULL);
    return r;
}

void roster_free(struct roster *r) {
    if (r == NULL)
        return;
    catalog_stores_deinit(&r->discovery);
    lists_deinit(&r->lists);
    tc_map_deinit(&r->suspects);
    pthread_cond_destroy(&r->refreshed);
    pthread_mutex_destroy(&r->lock);
    free(r);
}

/* ---- lists */

static struct lists find_lists(struct roster *r) {
    struct lists l = {0};
    if (r->config.daemons_file[0]) /* l.problem records a failure */
        TC_IGNORE(status_expect_listed(&l.daemons, r->config.daemons_file, &l.problem));
    (void)catalog_stores_find(&r->discovery);
    for (size_t i = 0; i < r->discovery.count; i++)
        status_expect(&l.stores, ROSTER_STORES, r->discovery.addrs[i], "", r->discovery.addrs[i]);
    return l;
}

/* Take the lock, after refreshing the lists if that is due. */
static void lock_lists(struct roster *r) {
    pthread_mutex_lock(&r->lock);
    while (r->is_refreshing && r->refreshed_ms == 0)
        pthread_cond_wait(&r->refreshed, &r->lock);
    if (r->is_refreshing || (r->refreshed_ms && posix_mono_ms() < r->refreshed_ms + REFRESH_MS))
        return;
    r->is_refreshing = true;
    pthread_mutex_unlock(&r->lock);
    struct lists fresh = find_lists(r);
    pthread_mutex_lock(&r->lock);
    if (fresh.problem.len > 0) {
        status_deinit(&fresh.daemons);
        fresh.daemons = r->lists.daemons;
        r->lists.daemons = (struct status){0};
    }
    lists_deinit(&r->lists);
    r->lists = fresh;
    r->refreshed_ms = posix_mono_ms();
    r->is_refreshing = false;
    pthread_cond_broadcast(&r->refreshed);
}

static void copy_members(const struct status *from, const char *role, struct tc_arena *arena,
                         struct roster_members *to) {
    for (size_t i = 0; i < from->daemon_count; i++) {
        const struct status_daemon *d = &from->daemons[i];
        if (role == NULL || strcmp(d->role, role) == 0)
            to->at[to->count++] = (struct roster_member){
                .role = proto_arena_text(arena, tc_slice_str(d->role)),
                .node = proto_arena_text(arena, tc_slice_str(d->node)),
                .zone = proto_arena_text(arena, tc_slice_str(d->zone)),
                .address = proto_arena_text(arena, tc_slice_str(d->address)),
            };
    }
}

struct roster_members roster_list(struct roster *r, const char *role, struct tc_arena *arena) {
    lock_lists(r);
    size_t count_max = r->lists.daemons.daemon_count + r->lists.stores.daemon_count;
    struct roster_members members = {.at =
                                         tc_arena_calloc(arena, count_max + 1, sizeof *members.at)};
    TC_ASSERT(members.at != NULL);
    copy_members(&r->lists.daemons, role, arena, &members);
    copy_members(&r->lists.stores, role, arena, &members);
    pthread_mutex_unlock(&r->lock);
    return members;
}

const char *roster_problem(struct roster *r, struct tc_arena *arena) {
    lock_lists(r);
    const char *problem = proto_arena_text(arena, tc_buf_slice(&r->lists.problem));
    pthread_mutex_unlock(&r->lock);
    return problem;
}

/* ---- calls */

/* Ping the suspects, and set `addrs` to the members that are worth calling. The others get NULL,
 * and an error in `responses`. */
static void skip_hung(struct roster *r, struct roster_members members, const char **addrs,
                      struct catalog_response *responses) {
    const struct catalog_fan ping = {r->config.rpc, RPC_DAEMON_PING,
                                     .deadline_ms = SUSPECT_DEADLINE_MS};
    pthread_mutex_lock(&r->lock);
    for (size_t i = 0; i < members.count; i++)
        if (tc_map_get(&r->suspects, tc_slice_str(members.at[i].address)))
            addrs[i] = members.at[i].address;
    pthread_mutex_unlock(&r->lock);
    catalog_fan(&ping, addrs, members.count, responses);
    for (size_t i = 0; i < members.count; i++) {
        bool is_hung = responses[i].err == TC_ETIMEOUT || responses[i].err == TC_EUNAVAILABLE;
        addrs[i] = is_hung ? NULL : members.at[i].address;
        tc_buf_clear(&responses[i].payload);
    }
}

static void update_suspects(struct roster *r, struct roster_members members) {
    pthread_mutex_lock(&r->lock);
    for (size_t i = 0; i < members.count; i++) {
        struct tc_slice address = tc_slice_str(members.at[i].address);
        if (members.at[i].err != TC_ETIMEOUT && members.at[i].err != TC_EAUTH)
            (void)tc_map_del(&r->suspects, address);
        else if (r->suspects.count < SUSPECTS_MAX)
            (void)tc_map_put(&r->suspects, address, r);
    }
    pthread_mutex_unlock(&r->lock);
}

void roster_call_members(struct roster *r, struct roster_members members,
                         const struct roster_call *call, struct tc_arena *arena) {
    const struct catalog_fan fan = {
        .rpc = r->config.rpc,
        .method = call->method,
        .request = call->request ? proto_arena_pack(arena, call->request) : TC_SLICE_EMPTY,
        .requests = call->requests,
        .deadline_ms = call->deadline_ms ? call->deadline_ms : ROSTER_DEADLINE_MS,
    };
    const char **addrs = (const char **)tc_arena_calloc(arena, members.count + 1, sizeof *addrs);
    struct catalog_response *responses =
        tc_arena_calloc(arena, members.count + 1, sizeof *responses);
    TC_ASSERT(addrs != NULL && responses != NULL);
    skip_hung(r, members, addrs, responses);
    catalog_fan(&fan, addrs, members.count, responses);
    for (size_t i = 0; i < members.count; i++) {
        struct roster_member *m = &members.at[i];
        m->err = responses[i].err;
        m->reply = NULL;
        if (m->err == TC_OK && call->reply_type) {
            m->reply =
                proto_arena_unpack(arena, call->reply_type, tc_buf_slice(&responses[i].payload));
            m->err = m->reply ? TC_OK : TC_ECORRUPT;
        }
        tc_buf_deinit(&responses[i].payload);
    }
    update_suspects(r, members);
}

struct roster_members roster_call_role(struct roster *r, const char *role,
                                       const struct roster_call *call, struct tc_arena *arena) {
    struct roster_members members = roster_list(r, role, arena);
    roster_call_members(r, members, call, arena);
    return members;
}

/* Return copies of the members that need a ping now, in the same order. */
static struct roster_members select_due(struct roster *r, struct roster_members members,
                                        struct tc_arena *arena) {
    const size_t turns = min_u64(PING_TURNS_MAX, members.count / PINGS_PER_TURN + 1);
    struct roster_members due = {.at = tc_arena_calloc(arena, members.count + 1, sizeof *due.at)};
    TC_ASSERT(due.at != NULL);
    pthread_mutex_lock(&r->lock);
    const size_t turn = r->ping_turn++ % turns;
    for (size_t i = 0; i < members.count; i++) {
        const char *address = members.at[i].address;
        if (i % turns == turn || tc_map_get(&r->suspects, tc_slice_str(address)) ||
            !rpc_unary_connected(r->config.rpc, address))
            due.at[due.count++] = members.at[i];
    }
    pthread_mutex_unlock(&r->lock);
    return due;
}

/* The first pings wait for many TLS handshakes at once, which must not look like an outage. */
static uint32_t ping_deadline_ms(const struct roster *r, struct roster_members members) {
    size_t connected = 0;
    for (size_t i = 0; i < members.count; i++)
        connected += rpc_unary_connected(r->config.rpc, members.at[i].address);
    return 2 * connected > members.count ? PING_DEADLINE_MS : CONNECTING_DEADLINE_MS;
}

void roster_ping(struct roster *r, struct roster_members members) {
    const struct roster_call ping = {RPC_DAEMON_PING, .deadline_ms = ping_deadline_ms(r, members)};
    struct tc_arena arena = {0};
    const struct roster_members due = select_due(r, members, &arena);
    roster_call_members(r, due, &ping, &arena);
    for (size_t i = 0, next = 0; i < members.count; i++) {
        bool was_pinged = next < due.count && due.at[next].address == members.at[i].address;
        tc_err err = was_pinged ? due.at[next++].err : TC_OK;
        members.at[i].err = err == TC_EUNSUPPORTED ? TC_OK : err;
    }
    tc_arena_deinit(&arena);
}
