/* Fixture for the unit tests of core/paxos: replica 1 of a group of STORAGE members, driven one
 * event at a time. Every step checks the invariants. */
#ifndef TC_TESTS_PAXOS_REPLICA_H
#define TC_TESTS_PAXOS_REPLICA_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "core/paxos/paxos.h"

#define MS     1000000ull
#define GID    7
#define ORIGIN (10000 * MS)

struct replica {
    struct paxos *p;
    struct paxos_out out;
    struct quorum_config config;
    uint64_t now;
};

struct quorum_config group_of(uint32_t count);
tc_err open_replica(struct replica *r, uint32_t count, struct paxos_recovery *rec);
void open_new(struct replica *r, uint32_t count);
tc_err step(struct replica *r, struct paxos_event ev);
tc_err tick(struct replica *r, uint64_t after_ms);
tc_err receive(struct replica *r, struct paxos_msg m);
tc_err durable(struct replica *r, uint64_t seq);
tc_err applied(struct replica *r, uint64_t index);
tc_err propose(struct replica *r, const char *text);
/* Make count 8-byte entries at one ballot after the given position. Free them with drop_entries. */
void make_entries(struct paxos_entry *e, size_t count, struct paxos_mark after, uint64_t ballot);
void drop_entries(struct paxos_entry *e, size_t count);
/* Return the first message of this type that the last step sent, or NULL. */
const struct paxos_send *sent(const struct replica *r, enum paxos_msg_type type);
struct paxos_msg prepare_from(uint32_t from, uint64_t round);
struct paxos_msg accept_from(uint32_t from, uint64_t round, struct paxos_mark prev,
                             const struct paxos_entry *e, size_t count);

/* Make replica 1 the leader of a group of three, with its LEAD entry locally durable. */
void open_leader(struct replica *r);
/* Deliver an ACCEPTED from a peer that has the log up to index and echoes the current time. */
tc_err ack(struct replica *r, uint32_t from, uint64_t index, uint32_t flags);
/* Make all entries durable, acknowledged by replicas 2 and 3, and applied. */
void commit_all(struct replica *r);

/* Each runs the tests of its file and returns 0 if all passed. */
int run_force_tests(void);
int run_invariant_tests(void);
int run_resign_tests(void);
int run_member_tests(void);
int run_output_tests(void);
int run_restore_tests(void);
int run_split_tests(void);

#endif
