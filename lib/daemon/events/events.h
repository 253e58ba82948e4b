/* A bounded history of a cluster's events. Every daemon has one, and daemon/rpc/event_exchange.h
 * merges them.
 *
 * A history is a set, so an event may be added any number of times. Each kind keeps its own newest
 * EVENTS_PER_KIND_MAX events, so that frequent kinds do not displace rare ones.
 *
 * Events are stored without encryption and go into support bundles. Their texts may name nodes and
 * groups, but never tables, keys or items. All functions are thread-safe. */
#ifndef TC_DAEMON_EVENTS_EVENTS_H
#define TC_DAEMON_EVENTS_EVENTS_H

#include "base/arena.h"
#include "proto/health.pb-c.h"

/* Only the names of the kinds are sent and stored. */
enum event_kind {
    EVENT_ELECTION,
    EVENT_QUORUM,
    EVENT_NODE,
    EVENT_HEALING,
    EVENT_SPLIT,
    EVENT_MERGE,
    EVENT_RESTART,
    EVENT_VERSION, /* dropped if it repeats the node's previous one */
    EVENT_UPGRADE,
    EVENT_KIND_COUNT,
};

enum {
    EVENTS_PER_KIND_MAX = 256,
    EVENTS_TEXT_BYTES_MAX = 255, /* also of a node's name */
    EVENTS_AHEAD_MS_MAX = 3600000,
    EVENTS_ALL_KINDS = (1 << EVENT_KIND_COUNT) - 1,
};

struct events;

/* Returns EVENT_KIND_COUNT for an unknown name. */
enum event_kind event_kind_find(const char *name);

struct events *events_new(void);
void events_free(struct events *h);

/* Add an event with the current time, unless `h` is NULL. The text is a sentence, and is cut if it
 * is too long. */
void events_record(struct events *h, enum event_kind kind, const char *node, const char *format,
                   ...) __attribute__((format(printf, 4, 5)));
/* Add the events whose kind has its bit set in `kinds`. Malformed events are skipped. So are those
 * more than EVENTS_AHEAD_MS_MAX after `now_ms`, which no later event would displace. */
void events_merge(struct events *h, unsigned kinds, const Tercet__Pb__EventBatch *batch,
                  uint64_t now_ms);

/* Return a number that grows whenever an event is added. */
uint64_t events_sequence(struct events *h);
/* Return a random number that tells this history from others, such as the one before a restart. */
uint64_t events_id(const struct events *h);
/* Copy the events that were added after `sequence`, oldest first, with the history's id and current
 * sequence. The arena must have no limit. */
Tercet__Pb__EventBatch *events_after(struct events *h, uint64_t sequence, struct tc_arena *arena);
/* Return the greatest sequence up to which `batch`, oldest first, has all events of the history. */
uint64_t events_covered_by(struct events *h, const Tercet__Pb__EventBatch *batch);

#endif
