/* The parts of a link.
 *
 * A link has one cursor for each group in its range, and a donor's link has a few more for the
 * fill. A cursor reads one page at a time, and turns it into batches, which travel concurrently.
 * Each batch has a claim: the progress that the link has made when the peer has acknowledged the
 * batch. Progress comes only from claims, so a cursor can always be dropped and started again from
 * it.
 *
 * Half of the memory for sending is guaranteed to the links in equal parts, and busy links borrow
 * from the other half. Cursors take turns when their link's share is used up. */
#ifndef TC_REPLICATOR_GLOBAL_LINK_LINK_PRIVATE_H
#define TC_REPLICATOR_GLOBAL_LINK_LINK_PRIVATE_H

#include "base/assert.h"
#include "base/list.h"
#include "base/minmax.h"
#include "replicator/global/link/link.h"
#include "replicator/global/link/progress.h"

enum {
    LINK_BATCH_BYTES_MAX = 1 << 20, /* unless the batch has only one row */
    LINK_PROBLEM_BYTES_MAX = 256,
    LINK_FAILURES_BEFORE_REREADING = 60, /* about a minute */
};

struct link_timer {
    struct tc_list node;
    uint64_t due_ms;
    void (*fire)(void *arg);
    void *arg;
};

struct global_links {
    struct global_env env;
    uint64_t send_bytes_max, intake_bytes_max;
    uint64_t send_bytes;   /* of all links */
    uint64_t call_bytes;   /* what a batch costs in addition to its rows */
    size_t count;          /* of open links */
    struct tc_list timers; /* by due_ms */
    uint64_t announced_ms; /* global_links_tick will run by this time */
    struct tc_list intakes;
    uint64_t intake_bytes;
};

struct global_link {
    struct global_links *links;
    struct global_link_plan plan;
    struct tc_arena arena; /* for the plan */
    struct link_progress progress;
    struct tc_list cursors; /* those of the fill, and then the others in key order */
    struct tc_list ready;   /* cursors that wait for memory or for the peer */
    struct tc_list parked;  /* batches that wait for the peer */
    size_t fill_cursors;
    uint64_t bytes;  /* of batches, and reserved for reads */
    size_t calls;    /* in flight */
    uint32_t probes; /* not 0: a batch has failed, and only probes are sent until one succeeds */
    struct link_timer probe_timer, backlog_timer;
    uint64_t resume_ms;    /* the end of the current or the last shared pause */
    size_t paused_cursors; /* that have joined that pause */
    bool closed, complete, saw_suspect;
    uint64_t latency_ms;
    uint64_t fill_advanced_ms;            /* or when the link was opened */
    char problem[LINK_PROBLEM_BYTES_MAX]; /* the latest, which may be over */
};

enum link_step {
    LINK_LOCATE, /* read the first page of an exchange, which gives the group and the position */
    LINK_EXCHANGE,
    LINK_TAIL,
    LINK_FILL,
    LINK_FILLED, /* the cursor ends with its last batch */
};

struct link_cursor {
    struct global_link *link;
    struct tc_list node, ready_node;
    struct tc_buf start, end;
    enum link_step step;
    Tercet__Pb__GroupPosition position;
    /* An earlier end of the log, whose time applies once `position` has reached it. */
    Tercet__Pb__GroupPosition goal;
    uint32_t lagging_pages;      /* read without a goal, and without reaching the end of the log */
    struct tc_buf key, page_end; /* the range of the next or the current scan */
    bool resumes;                /* that scan starts above a watermark */
    bool suspect;
    bool caught_up; /* the last read reached the end of the log */
    bool calling;   /* the group has a request of this cursor */
    bool dropped;   /* the response to that request frees the cursor */
    uint64_t reserved_bytes;
    uint32_t failures;
    struct link_timer timer;
    struct tc_list batches; /* oldest first */
    size_t batch_count;
    uint64_t bytes;
    /* Estimates for the health report. */
    uint64_t unread;
    Tercet__Pb__GroupPosition seen; /* `unread` covers the log up to here */
    int64_t unread_since_ms;        /* monotonic; valid if `unread` is not 0 */
};

struct link_claim {
    struct tc_slice start, end;
    struct link_level level;
    bool from_log; /* the claim also depends on all earlier batches of the cursor */
};

struct link_batch {
    struct global_link *link;
    struct link_cursor *cursor; /* NULL: dropped, and the response frees the batch */
    struct tc_list node, parked_node;
    struct link_claim claim;
    Tercet__Pb__GlobalRow **rows; /* not acknowledged; one allocation */
    size_t count;
    uint64_t bytes;
    int64_t written_ms; /* monotonic time of the oldest write */
    bool calling;
    uint32_t failures;
    struct link_timer timer;
    uint8_t keys[]; /* of the claim */
};

/* ---- links.c */

uint64_t link__now_ms(const struct global_links *links);
uint64_t link__guaranteed_bytes(const struct global_links *links);
/* Return the memory that the link may use now, which depends on what the others use. */
uint64_t link__share_bytes(const struct global_link *link);
uint64_t link__page_bytes(const struct global_link *link);
void link__account(struct global_link *link, uint64_t freed_bytes, uint64_t added_bytes);
uint64_t link__backoff_ms(uint32_t failures);
void link__timer_init(struct link_timer *t, void (*fire)(void *arg), void *arg);
void link__timer_start(struct global_links *links, struct link_timer *t, uint64_t delay_ms);
void link__timer_stop(struct link_timer *t);
bool link__timer_is_running(const struct link_timer *t);

/* ---- link.c */

bool link__has_room(const struct global_link *link);
/* Let the ready cursors read, as far as the memory and the peer allow. */
void link__dispatch(struct global_link *link);
void link__call_peer(struct global_link *link, Tercet__Pb__GlobalRow **rows, size_t count,
                     global_region_done *done, void *arg);
/* The last step of every callback. It may free the link. */
void link__call_ended(struct global_link *link);
/* Stop sending until the peer accepts a probe. */
void link__peer_failed(struct global_link *link, tc_err err, const Tercet__Pb__RegionReply *reply);
void link__advance(struct global_link *link, const struct link_claim *claim);
void link__found_suspect(struct global_link *link);

/* ---- cursor.c */

/* Add a ready cursor after the list node `after`. */
void link__cursor_add(struct global_link *link, struct tc_list *after, enum link_step step,
                      struct tc_slice start, struct tc_slice end);
void link__cursor_drop(struct link_cursor *c);
bool link__cursor_fills(const struct link_cursor *c);
/* Read the cursor's range again, from the link's progress. */
void link__cursor_restart(struct link_cursor *c);
/* Free the cursor's batches, and restart it. */
void link__cursor_shed(struct link_cursor *c);
/* Give the keys from `key` on to a new cursor, if there are any. */
void link__cursor_divide(struct link_cursor *c, struct tc_slice key);
/* Take over the following cursors that end within the group. Return true if there were any. */
bool link__cursor_join(struct link_cursor *c, struct tc_slice group_end);
/* Make the cursor ready if it may read, or drop it if it has finished. */
void link__cursor_continue(struct link_cursor *c);
void link__call_group(struct link_cursor *c, Tercet__Pb__GroupRequest *request,
                      global_group_done *done);
/* The last step of the callback of link__call_group. It may free the cursor and the link. */
void link__group_call_ended(struct link_cursor *c);

/* ---- read.c */

void link__copy_position(Tercet__Pb__GroupPosition *to, const Tercet__Pb__GroupPosition *from);
void link__read(struct link_cursor *c);

/* ---- batch.c */

/* Return the memory that a copy of the row needs, which is more than its packed size. */
size_t link__row_bytes(const Tercet__Pb__GlobalRow *row);
/* Return true if the row numbers ascend and are below row_count. */
bool link__deferred_are_valid(const uint32_t *deferred, size_t count, size_t row_count);
/* Copy and send a page, which may be empty, unsorted, and have several rows for a key. */
void link__send_page(struct link_cursor *c, Tercet__Pb__GlobalRow *const *rows, size_t count,
                     const struct link_claim *claim, uint64_t age_ms);
void link__batch_send(struct link_batch *b);
void link__batch_drop(struct link_batch *b);

/* ---- health.c */

void link__add_unread(struct link_cursor *c, uint64_t rows, int64_t since_ms);
/* Estimate what remains after this page, and return the age of its oldest write. For a page
 * of the log, the cursor must still have its previous position. */
uint64_t link__estimate_backlog(struct link_cursor *c, const Tercet__Pb__GroupReply *page);
/* Start the timer that updates the estimates of cursors that cannot read. */
void link__watch_backlog(struct global_link *link);

#endif
