/* An environment that records the calls of links, so that a test can respond in any order. */
#ifndef TC_TEST_GLOBAL_LINK_FIXTURE_H
#define TC_TEST_GLOBAL_LINK_FIXTURE_H

#include "proto/arena.h"
#include "replicator/global/link/checkpoint.h"
#include "replicator/global/link/intake.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum {
    EPOCH = 7,
    MEMORY_BYTES = 64 << 20,
    LINKS_MAX = 500,
};

struct call {
    struct call *next;
    Tercet__Pb__GroupRequest *group;
    Tercet__Pb__RegionRows *batch;
    global_group_done *group_done;
    global_region_done *region_done;
    void *arg;
};

struct fixture {
    struct tc_arena arena;
    struct global_links *links;
    struct global_link *open[LINKS_MAX];
    size_t open_count;
    struct call *group_calls, *peer_calls; /* oldest first */
    uint64_t now_ms;
    unsigned notifications;
    bool throttled;
    uint64_t index_units;
    uint64_t event_rows[GLOBAL_EVENT_NOTICE];
};

extern struct fixture fx;

#define FIXTURE_TEST(f) cmocka_unit_test_setup_teardown(f, fixture_setup, fixture_teardown)

int fixture_setup(void **state);
int fixture_teardown(void **state);
struct global_link *open_link(bool fills, const Tercet__Pb__LinkCheckpoint *checkpoint);
void pass_time(uint64_t ms);
/* Remove the oldest call, which must exist. */
struct call *take(struct call **calls);
ProtobufCBinaryData hash_key(uint64_t hash);
/* Return an empty page of a serving group, at an entry whose time equals its index. */
Tercet__Pb__GroupReply *page_at(uint64_t index);
Tercet__Pb__GroupReply *with_row(Tercet__Pb__GroupReply *page, uint64_t hash, uint64_t time_ns,
                                 size_t item_bytes);
/* Respond to the oldest call to a group, and return its request. */
Tercet__Pb__GroupRequest *respond(tc_err err, const Tercet__Pb__GroupReply *page);
/* Acknowledge all rows but the first `deferred`, which is 0 or 1. */
void acknowledge(struct call *call, size_t deferred);

int run_checkpoint_tests(void);
int run_intake_tests(void);

#endif
