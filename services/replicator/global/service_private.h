/* The state of the replication service. */
#ifndef TC_REPLICATOR_GLOBAL_SERVICE_PRIVATE_H
#define TC_REPLICATOR_GLOBAL_SERVICE_PRIVATE_H

#include "base/map.h"
#include "core/membership/membership.h"
#include "replicator/global/link/link.h"
#include "replicator/global/member/config.h"
#include "replicator/global/service.h"

/* This instance's part of the link to one member. A new value of any field needs a new link. */
struct global_share {
    uint64_t table_id, global_id, epoch, cut_ns;
    uint32_t member, fills, part, parts;
};

struct global_table {
    struct global_service *service;
    char name[SYSTEM_NAME_BYTES_MAX + 1];
    /* Copies of the records, or NULL. They may be replaced whenever a task blocks. */
    Tercet__Pb__TableDescriptor *descriptor;
    Tercet__Pb__GlobalProgress *progress;

    bool working;    /* a task is in global_maintain; only that task may free the table */
    bool reassigned; /* some of its keys may have no link in any instance */
    bool urgent;     /* run a round even if another instance owns the table */
    bool announce;   /* the next round wakes the other members */
    uint64_t due_ms;
    uint64_t pause_ms; /* between the rounds of a change */
    uint64_t next_mark_ms;
    uint64_t hold, hold_until_ms;
    uint64_t troubled_ms; /* since when every round has had a problem; 0: the last one had none */
    struct global_stall { /* for how long the lowest incoming watermark has had this value */
        uint64_t received_ns, since_ms, rounds;
    } stall;

    struct global_open_link {
        struct global_share share;
        struct global_link *link;
    } links[SCHEMA_MEMBERS_MAX];
    size_t link_count;
};

struct global_service {
    struct global_options options;
    struct global_env env;
    struct global_links *links;
    struct tc_map tables;    /* by name */
    struct membership peers; /* the other instances */
    uint64_t next_discovery_ms;
    bool stopping;
};

static inline uint64_t global__mono_ms(const struct global_service *s) {
    return s->env.mono_ms(s->env.user);
}

static inline uint64_t global__wall_ms(const struct global_service *s) {
    return s->env.wall_ms(s->env.user);
}

/* Never returns 0. */
static inline uint64_t global__random(const struct global_service *s) {
    return s->env.random(s->env.user) | 1;
}

#endif
