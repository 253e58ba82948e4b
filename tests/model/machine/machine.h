/* The transition rules of models/trace.pml in C, rule for rule.
 *
 * Each step function either performs its step and returns NULL, or leaves the machine unchanged and
 * returns why the rules forbid the step. The names come from the model, whose comments explain
 * them. tests/model/states counts the states of a small instance, and that count must match Spin's.
 *
 * Nodes are numbered from 0 and slots from 1. Ballots are ordered by number. The initial state is a
 * zeroed struct with `nodes` set, and machine_deinit() frees its memory. Not thread-safe. */
#ifndef TC_TESTS_MODEL_MACHINE_H
#define TC_TESTS_MODEL_MACHINE_H

#include "base/buf.h"

enum {
    MACHINE_NODES_MAX = 5,
};

/* `id` distinguishes entries of the same ballot and slot. Two such entries must never exist. */
struct machine_entry {
    uint64_t ballot;
    uint64_t id;
};

struct machine_log {
    struct tc_buf entries; /* struct machine_entry[] */
};

struct machine_node {
    uint64_t promised;
    uint64_t runs; /* the ballot at which it is candidate or leader; 0: none */
    struct machine_log log;
};

struct machine_ballot {
    uint64_t number;
    uint32_t owner;
    uint32_t promisers; /* one bit per node */
    struct machine_log said[MACHINE_NODES_MAX];
    struct machine_log log;
    size_t lead_at;
    size_t commit;
    size_t acked[MACHINE_NODES_MAX];
};

struct machine {
    uint32_t nodes;
    struct machine_node node[MACHINE_NODES_MAX];
    struct tc_buf ballots; /* struct machine_ballot[] */
    struct machine_log chosen;
};

void machine_deinit(struct machine *m);
struct machine machine_copy(const struct machine *m);
/* Serialize everything that distinguishes two states. */
void machine_append_state(const struct machine *m, struct tc_buf *out);

size_t machine_len(const struct machine_log *l);
const struct machine_entry *machine_at(const struct machine_log *l, size_t slot);
/* Return NULL if no node has campaigned at this ballot. The pointer is valid until the next
 * campaign. */
struct machine_ballot *machine_ballot(const struct machine *m, uint64_t number);

const char *machine_campaign(struct machine *m, uint32_t node, uint64_t ballot);
const char *machine_promise(struct machine *m, uint32_t node, uint64_t ballot);
/* Adopt the first `count` entries of the log that `from` sent with its promise. machine_adopt()
 * changes the candidate's log in memory, and machine_adopted() changes its durable log. */
const char *machine_adopt(struct machine *m, uint64_t ballot, uint32_t from, size_t count);
const char *machine_adopted(struct machine *m, uint64_t ballot, uint32_t from, size_t count);
const char *machine_win(struct machine *m, uint64_t ballot, uint64_t id);
const char *machine_append(struct machine *m, uint64_t ballot, uint64_t id);
const char *machine_sync(struct machine *m, uint64_t ballot, size_t count);
const char *machine_accept(struct machine *m, uint32_t node, uint64_t ballot, size_t count);
const char *machine_torn(struct machine *m, uint32_t node, uint64_t ballot, size_t count);
const char *machine_heed(struct machine *m, uint32_t node, uint64_t ballot);
const char *machine_commit(struct machine *m, uint64_t ballot, size_t count);
const char *machine_stop(struct machine *m, uint32_t node);

#endif
