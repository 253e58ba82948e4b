#include "engine/store/node/readers.h"

#include "base/assert.h"
#include "engine/btree/pool.h"
#include "engine/store/global/tail.h"
#include "engine/store/group/log_fetch.h"
#include "engine/store/replica/reading.h"
#include "engine/store/request/park.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/stream/log_page.h"

#include <stdlib.h>

/* This keeps a round short, so that new requests and heartbeats are not delayed. */
enum {
    RESUMES_PER_ROUND = 64,
};

struct read_job {
    struct store_job job;
    struct btree_read *read;
};

void store__readers_init(struct store *s) {
    tc_list_init(&s->reading.suspended);
    tc_list_init(&s->request.parked);
    tc_list_init(&s->group.fetches.queued);
    tc_list_init(&s->group.fetches.ended);
    tc_list_init(&s->log_pages.queued);
    store__tails_init(s);
}

void store__readers_deinit(struct store *s) {
    store__log_fetches_deinit(s);
    store__log_pages_deinit(s);
    store__tails_deinit(s);
    free(s->reading.spare);
    free(s->request.spare);
}

static void run_read(struct store_job *j) {
    btree_read_run(TC_CONTAINER(j, struct read_job, job)->read);
}

static void end_read(struct store *s, struct store_job *j) {
    struct read_job *r = TC_CONTAINER(j, struct read_job, job);
    s->counters.page_reads++;
    btree_read_done(r->read);
    free(r);
}

struct store_job *store_read_take(struct store *s) {
    struct btree_read *read = btree_read_take(s->trees);
    if (read == NULL) {
        struct store_job *fetch = store__log_fetch_take(s);
        return fetch ? fetch : store__log_page_take(s);
    }
    struct read_job *r = malloc(sizeof *r);
    TC_ASSERT(r != NULL);
    *r = (struct read_job){.job = {.run = run_read, .done = end_read}, .read = read};
    return &r->job;
}

bool store_can_resume(const struct store *s) {
    return btree_pool_has_ready(s->trees) || turns_are_waiting(&s->schedule.time.turns);
}

void store__readers_resume(struct store *s) {
    if (tc_list_empty(&s->request.parked) && tc_list_empty(&s->reading.suspended) &&
        tc_list_empty(&s->group.fetches.ended))
        return;
    uint64_t now_ns = store__now_ns(s);
    store__parked_expire(s, now_ns);
    store__tasks_expire(s, now_ns);
    store__log_fetches_expire(s, now_ns);
    /* Work that becomes ready again at once waits for the next round. */
    uint32_t count = btree_pool_ready_count(s->trees, RESUMES_PER_ROUND);
    for (; count > 0 && btree_pool_has_ready(s->trees); count--) {
        struct store_waiter *w =
            TC_CONTAINER(btree_pool_next_ready(s->trees), struct store_waiter, base);
        w->ready(s, w);
    }
}
