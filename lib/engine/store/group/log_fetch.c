#include "engine/store/group/log_fetch.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/runtime/runtime.h"
#include "engine/wal/fetch.h"

#include <stdlib.h>

enum {
    WINDOW_COUNT = 1024,    /* more than the entries of one message */
    WINDOW_BYTES = 2 << 20, /* the same for their bodies, unless there is only one */
    ARCHIVE_WINDOW_COUNT = 8192,
    RESPONSES_MAX = 1024, /* further retries get an unknown outcome, and are retried again */
};

static_assert((int)WINDOW_COUNT >= (int)PAXOS_MSG_ENTRIES_MAX, "a message fits a window");

enum fetch_state {
    FETCH_QUEUED,
    FETCH_RUNNING,
    FETCH_ENDED,
};

struct store_fetch {
    struct store_job job;
    struct tc_list link; /* in store_fetches.queued or .ended */
    struct replica *r;   /* NULL if the replica was freed while the fetch was running */
    enum store_fetch_user user;
    enum fetch_state state;
    uint64_t ended_ns;
    struct wal_fetch *entries;

    /* Instead of `r` and `user`, for store__log_fetch_response. */
    store_entry_response *respond;
    uint64_t token;
    uint64_t chain;
    uint32_t want;
};

static void fetch_free(struct store_fetch *f) {
    if (f->r)
        f->r->group.log.fetches[f->user] = NULL;
    f->r = NULL;
    if (f->state == FETCH_RUNNING)
        return;
    tc_list_remove(&f->link);
    wal_fetch_free(f->entries);
    free(f);
}

static bool find_body(const struct replica *r, const struct paxos_entry *e,
                      struct tc_blob **ret_body) {
    bool found = false;
    *ret_body = NULL;
    for (size_t i = 0; i < STORE_FETCH_USERS && *ret_body == NULL; i++) {
        const struct store_fetch *f = r->group.log.fetches[i];
        if (f && f->state == FETCH_ENDED)
            found = wal_fetch_find(f->entries, e->index, e->chain, ret_body) || found;
    }
    return found;
}

/* If a fetch could not even open the segment, store__log_body uses the log's own open file. */
bool store__log_has_body(const struct replica *r, const struct paxos_entry *e) {
    struct tc_blob *body;
    return e->body || r->store->options.readers == 0 ||
           !wal_read_blocks(r->store->wal, r->group_id, e->index) || find_body(r, e, &body);
}

struct tc_blob *store__log_fetched(const struct replica *r, const struct paxos_entry *e) {
    struct tc_blob *body;
    return find_body(r, e, &body) ? body : NULL;
}

static void run_fetch(struct store_job *j) {
    wal_fetch_run(TC_CONTAINER(j, struct store_fetch, job)->entries);
}

static void send_response(struct store *s, const struct store_fetch *f) {
    struct tc_blob *body = NULL;
    uint64_t index = wal_fetch_last(f->entries);
    (void)wal_fetch_find(f->entries, index, f->chain, &body);
    s->group.fetches.response_count--;
    f->respond(s, f->token, index, tc_blob_slice(body), f->want);
}

static void end_fetch(struct store *s, struct store_job *j) {
    struct store_fetch *f = TC_CONTAINER(j, struct store_fetch, job);
    s->group.fetches.running_count--;
    s->counters.log_reads++;
    f->state = FETCH_ENDED;
    wal_fetch_done(s->wal, f->entries);
    if (f->respond)
        send_response(s, f);
    if (f->r == NULL) {
        fetch_free(f);
        return;
    }
    f->ended_ns = store__now_ns(s);
    tc_list_push_back(&s->group.fetches.ended, &f->link);
    s->hooks->log_fetched(f->r, f->user);
}

bool store__log_is_fetching(const struct replica *r, enum store_fetch_user user) {
    const struct store_fetch *f = r->group.log.fetches[user];
    return f && f->state != FETCH_ENDED;
}

void store__log_fetch(struct replica *r, enum store_fetch_user user, uint64_t first) {
    struct store *s = r->store;
    struct store_fetch *f = r->group.log.fetches[user];
    if (store__log_is_fetching(r, user))
        return;
    if (f)
        fetch_free(f);
    TC_PROBE("store: log entries are fetched by a reader");
    bool archives = user == STORE_FETCH_ARCHIVE;
    uint64_t count = archives ? ARCHIVE_WINDOW_COUNT : WINDOW_COUNT;
    uint64_t last = user == STORE_FETCH_TIME ? first : first + count - 1;
    f = r->group.log.fetches[user] = malloc(sizeof *f);
    TC_ASSERT(f != NULL);
    *f = (struct store_fetch){
        .job = {.run = run_fetch, .done = end_fetch},
        .r = r,
        .user = user,
        .entries = wal_fetch_new(s->wal, r->group_id, first, last,
                                 archives ? s->options.segment_offer_bytes : WINDOW_BYTES)};
    tc_list_push_back(&s->group.fetches.queued, &f->link);
}

void store__log_fetch_response(struct store *s, uint64_t group_id, uint64_t index, uint64_t token,
                               uint32_t want, store_entry_response *respond) {
    struct wal_entry e;
    if (s->group.fetches.response_count == RESPONSES_MAX ||
        !wal_entry(s->wal, group_id, index, &e)) {
        respond(s, token, index, TC_SLICE_EMPTY, want);
        return;
    }
    struct store_fetch *f = malloc(sizeof *f);
    TC_ASSERT(f != NULL);
    *f =
        (struct store_fetch){.job = {.run = run_fetch, .done = end_fetch},
                             .entries = wal_fetch_new(s->wal, group_id, index, index, WINDOW_BYTES),
                             .respond = respond,
                             .token = token,
                             .chain = e.chain,
                             .want = want};
    s->group.fetches.response_count++;
    tc_list_push_back(&s->group.fetches.queued, &f->link);
}

void store__log_fetches_deinit(struct store *s) {
    while (!tc_list_empty(&s->group.fetches.queued))
        fetch_free(TC_CONTAINER(s->group.fetches.queued.next, struct store_fetch, link));
}

void store__log_fetch_release(struct replica *r, enum store_fetch_user user, uint64_t index) {
    struct store_fetch *f = r->group.log.fetches[user];
    if (f && f->state == FETCH_ENDED && wal_fetch_last(f->entries) <= index)
        fetch_free(f);
}

struct store_job *store__log_fetch_take(struct store *s) {
    struct store_fetches *all = &s->group.fetches;
    if (tc_list_empty(&all->queued) ||
        all->running_count == STORE_LOG_READERS - STORE_STREAM_READERS)
        return NULL;
    struct store_fetch *f = TC_CONTAINER(tc_list_pop_front(&all->queued), struct store_fetch, link);
    f->state = FETCH_RUNNING;
    all->running_count++;
    return &f->job;
}

void store__log_fetches_expire(struct store *s, uint64_t now_ns) {
    while (!tc_list_empty(&s->group.fetches.ended)) {
        struct store_fetch *f = TC_CONTAINER(s->group.fetches.ended.next, struct store_fetch, link);
        if (now_ns < f->ended_ns + (uint64_t)STORE_FETCH_KEEP_MS * STORE_MS_NS)
            return;
        fetch_free(f);
    }
}

void store__log_fetches_free(struct replica *r) {
    for (size_t i = 0; i < STORE_FETCH_USERS; i++)
        if (r->group.log.fetches[i])
            fetch_free(r->group.log.fetches[i]);
}
