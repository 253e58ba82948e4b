/* A group of a global table in the cluster of coordinator.h, and a replicator's requests to it. */
#ifndef TEST_GLOBAL_ROWS_FIXTURE_H
#define TEST_GLOBAL_ROWS_FIXTURE_H

#include "coordinator.h"

#include "core/global/group.h"
#include "engine/store/store_global.h"
#include "proto/arena.h"

enum {
    SELF = 1,
    PEER = 2,
    CHECKPOINT_MS = 600, /* enough for all pages to become clean */
};

extern struct tc_arena arena;         /* holds all results below until the test ends */
extern Tercet__Pb__GroupReply *reply; /* the most recent response */
extern uint64_t target;               /* the group that gets the requests; initially GID */
extern uint64_t epoch;

/* The group serves as member SELF. A cold cluster caches neither pages nor entries. */
int warm_setup(void **state);
int cold_setup(void **state);
int rows_teardown(void **state);
#define WARM_TEST(name) cmocka_unit_test_setup_teardown(name, warm_setup, rows_teardown)
#define COLD_TEST(name) {#name " (cold)", name, cold_setup, rows_teardown, NULL}

struct node *leading_node(void);
struct replica *leading_replica(void);
void restart_nodes(void);
/* Split GID at the key 0x80 into LEFT and RIGHT. */
void split_in_half(void);

Tercet__Pb__GroupRequest *new_request(void);
/* The leader's round stays open, so nothing is committed before the cluster runs. */
uint64_t send_group(const Tercet__Pb__GroupRequest *req);
tc_err wait_group(uint64_t token);
tc_err call_group(const Tercet__Pb__GroupRequest *req);
struct global_group replied_row(void);

Tercet__Pb__GroupRequest *command_of(enum global_command_kind kind, uint64_t floor_ns);
void run_command(enum global_command_kind kind, uint64_t floor_ns);

ProtobufCBinaryData key_of(int key);
const char *value_of_length(size_t len);
Tercet__Pb__GlobalRow *row_of_item(struct tc_slice key, struct tc_slice item, uint64_t time_ns);
/* Return a row of PEER, which is a deletion if `value` is NULL. */
Tercet__Pb__GlobalRow *row_of(int key, const char *value, uint64_t time_ns);
Tercet__Pb__GlobalRow *row_of_json(const char *json, uint64_t time_ns);
/* Sorts the rows in place. */
Tercet__Pb__GroupRequest *apply_of(Tercet__Pb__GlobalRow **rows, size_t count);
Tercet__Pb__GroupRequest *apply_of_one(int key, const char *value, uint64_t time_ns);
/* Send the rows until none is deferred, and return the number of requests. */
size_t apply_fully(Tercet__Pb__GroupRequest *req);
size_t apply_keys(int first, int count, const char *value, uint64_t time_ns);

int apply_tests(void);
int scan_tests(void);
int tail_tests(void);
int large_tests(void);

#endif
