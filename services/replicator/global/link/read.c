/* What a cursor reads from its group: the exchange, the log, or the items of a fill. */
#include "base/bytes.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/global/group.h"
#include "core/key/key.h"
#include "replicator/global/link/link_private.h"

#include <stdio.h>

enum {
    POLL_BYTES_MAX = 64 << 10,
    POLL_WAIT_MS = 2000,
    PAUSE_MS_MIN = 10,
    PAUSE_MS_PER_CURSOR = 5,
    PAUSE_MS_MAX = 100,
    LAGGING_PAGES_MAX = 32,
};

static struct tc_slice requested_key(const struct link_cursor *c) {
    return tc_buf_slice(c->step == LINK_TAIL ? &c->start : &c->key);
}

/* Continue the scan at `key`, or finish it if the cursor ends there. */
static void move_to(struct link_cursor *c, struct tc_slice key) {
    if (link_end_is_before(key, tc_buf_slice(&c->end)))
        tc_buf_set(&c->key, key);
    else
        c->step = c->step == LINK_FILL ? LINK_FILLED : LINK_TAIL;
}

/* ---- pages */

void link__copy_position(Tercet__Pb__GroupPosition *to, const Tercet__Pb__GroupPosition *from) {
    to->group_id = from->group_id;
    to->generation = from->generation;
    to->index = from->index;
    to->time_ns = from->time_ns;
}

static bool continues_log(const struct link_cursor *c, const Tercet__Pb__GroupPosition *p) {
    return p->group_id == c->position.group_id && p->generation == c->position.generation &&
           p->index >= c->position.index;
}

static struct link_level level_at_position(const struct link_cursor *c) {
    return (struct link_level){.time_ns = c->suspect ? 0 : c->position.time_ns};
}

static void send_scanned(struct link_cursor *c, const Tercet__Pb__GroupReply *page, size_t count,
                         struct link_level level, uint64_t age_ms) {
    const struct tc_slice end =
        link_first_end(proto_slice(page->next), proto_slice(page->group_end));
    const struct link_claim claim = {.start = tc_buf_slice(&c->key),
                                     .end = link_first_end(end, tc_buf_slice(&c->page_end)),
                                     .level = level};
    link__send_page(c, page->rows, count, &claim, age_ms);
    move_to(c, claim.end);
}

static bool mutant_skips_page(const struct link_cursor *c, const Tercet__Pb__GroupReply *page) {
    if (!c->resumes)
        return TC_MUTANT("global-no-exchange");
    if (c->step != LINK_LOCATE || c->position.group_id == 0)
        return false;
    if (page->position->group_id == c->position.group_id)
        return TC_MUTANT("global-trimmed-gap-skipped");
    return TC_MUTANT("global-parent-log-not-finished");
}

static void take_exchange_page(struct link_cursor *c, const Tercet__Pb__GroupReply *page) {
    const size_t count = mutant_skips_page(c, page) ? 0 : page->n_rows;
    if (c->step == LINK_LOCATE)
        link__cursor_divide(c, proto_slice(page->group_end));
    if (c->step == LINK_LOCATE || TC_MUTANT("global-position-noted-after-exchange"))
        link__copy_position(&c->position, page->position);
    c->step = LINK_EXCHANGE;
    send_scanned(c, page, count, level_at_position(c), link__estimate_backlog(c, page));
}

/* A page has a new time only at the end of the log, which a busy group's cursor may never reach. */
static void approach_goal(struct link_cursor *c, bool lags) {
    const bool has_goal =
        c->goal.group_id == c->position.group_id && c->goal.generation == c->position.generation;
    c->lagging_pages = lags && !has_goal ? c->lagging_pages + 1 : 0;
    if (has_goal && c->position.index >= c->goal.index) {
        c->position.time_ns = max_u64(c->position.time_ns, c->goal.time_ns);
        c->goal.group_id = 0;
    }
}

/* However few rows a batch has, it costs three calls and a log entry in the peer. Cursors that have
 * sent all their rows therefore pause, for a time that grows with their previous number. They
 * resume together, so that their batches share wakeups, packets and the peer's log syncs. Return
 * the time that remains. */
static uint64_t join_pause(struct global_link *link) {
    const uint64_t now_ms = link__now_ms(link->links);
    if (now_ms > link->resume_ms) {
        const uint64_t pause_ms = min_u64(link->paused_cursors * PAUSE_MS_PER_CURSOR, PAUSE_MS_MAX);
        link->resume_ms = max_u64(link->resume_ms + pause_ms, now_ms + PAUSE_MS_MIN);
        link->paused_cursors = 0;
    }
    link->paused_cursors++;
    return link->resume_ms - now_ms;
}

static void take_log_page(struct link_cursor *c, const Tercet__Pb__GroupReply *page) {
    const uint64_t age_ms = link__estimate_backlog(c, page);
    link__copy_position(&c->position, page->position);
    approach_goal(c, page->entries_behind > 0);
    const struct link_claim claim = {.start = tc_buf_slice(&c->start),
                                     .end = tc_buf_slice(&c->end),
                                     .level = level_at_position(c),
                                     .from_log = true};
    link__send_page(c, page->rows, page->n_rows, &claim, age_ms);
    c->caught_up = page->entries_behind == 0;
    if (c->caught_up)
        link__timer_start(c->link->links, &c->timer,
                          page->n_rows > 0 ? join_pause(c->link) : PAUSE_MS_MIN);
}

static void take_page(struct link_cursor *c, const Tercet__Pb__GroupReply *page, bool suspect) {
    if (page->n_rows > 0 && c->reserved_bytes == 0 && !link__has_room(c->link)) {
        TC_PROBE("link: no memory for a polled page");
        c->caught_up = false;
    } else if (c->step == LINK_FILL) {
        link__cursor_divide(c, proto_slice(page->group_end));
        send_scanned(c, page, page->n_rows, (struct link_level){.filled = true}, 0);
    } else if (link__cursor_join(c, proto_slice(page->group_end)) || suspect != c->suspect ||
               (c->step != LINK_LOCATE && !continues_log(c, page->position))) {
        c->suspect = suspect;
        link__cursor_restart(c);
    } else if (c->step == LINK_TAIL) {
        take_log_page(c, page);
    } else {
        take_exchange_page(c, page);
    }
}

static tc_err check_page(struct link_cursor *c, const Tercet__Pb__GroupReply *page,
                         struct global_group *ret_group) {
    const struct tc_slice key = requested_key(c);
    TC_TRY(global_group_decode(proto_slice(page->row), ret_group));
    if (page->position == NULL || !key_in_range(key, key, proto_slice(page->group_end)) ||
        !key_in_range(key, key, proto_slice(page->next)))
        return TC_ECORRUPT;
    if (ret_group->suspect)
        link__found_suspect(c->link);
    if (c->step == LINK_FILL && (ret_group->suspect || ret_group->phase != GLOBAL_SERVING))
        return TC_ECONDITION;
    return TC_OK;
}

/* ---- failures */

/* A group that is down must not hide the groups after it. If its end is outdated, the cursors that
 * turn out to share a group are joined again. */
static void bypass_group(struct link_cursor *c, struct tc_slice group_end) {
    if (tc_slice_cmp(requested_key(c), group_end) >= 0 ||
        !link_end_is_before(group_end, tc_buf_slice(&c->end)))
        return;
    if (c->step != LINK_FILL)
        link__cursor_restart(c);
    link__cursor_divide(c, group_end);
}

static void retry_later(struct link_cursor *c, tc_err err, const Tercet__Pb__GroupReply *reply) {
    struct global_link *link = c->link;
    snprintf(link->problem, sizeof link->problem, "cannot read a partition in this region: %s",
             err == TC_ECONDITION ? "it is waiting for a membership change" : tc_err_text(err));
    if (reply != NULL && err != TC_ECONDITION)
        bypass_group(c, proto_slice(reply->group_end));
    link__timer_start(link->links, &c->timer, link__backoff_ms(++c->failures));
}

static void handle_reply(struct link_cursor *c, tc_err err, const Tercet__Pb__GroupReply *page) {
    struct global_group group = {0};
    if (err == TC_OK)
        err = check_page(c, page, &group);
    if (err == TC_OK) {
        c->failures = 0;
        take_page(c, page, group.suspect);
    } else if (err == TC_EEND && c->step == LINK_TAIL) {
        TC_PROBE("link: the log does not continue");
        link__cursor_restart(c);
        link__timer_start(c->link->links, &c->timer, PAUSE_MS_MIN);
    } else {
        retry_later(c, err, page);
    }
}

static void on_page(void *arg, tc_err err, const Tercet__Pb__GroupReply *page) {
    struct link_cursor *c = arg;
    if (!c->dropped)
        handle_reply(c, err, page);
    link__group_call_ended(c);
}

/* ---- requests */

/* After a failure, the cursor reads on and asks again later. */
static void on_goal(void *arg, tc_err err, const Tercet__Pb__GroupReply *reply) {
    struct link_cursor *c = arg;
    if (err == TC_OK && reply->position != NULL)
        link__copy_position(&c->goal, reply->position);
    link__group_call_ended(c);
}

static void request_goal(struct link_cursor *c) {
    Tercet__Pb__GroupControl control = TERCET__PB__GROUP_CONTROL__INIT;
    control.command = GLOBAL_QUERY;
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    request.key = proto_bytes(tc_buf_slice(&c->start));
    request.control = &control;
    c->lagging_pages = 0;
    link__call_group(c, &request, on_goal);
}

static void read_log(struct link_cursor *c, uint32_t max_bytes) {
    Tercet__Pb__GroupTail tail = TERCET__PB__GROUP_TAIL__INIT;
    tail.after = &c->position;
    tail.max_bytes = max_bytes;
    tail.wait_ms = c->caught_up ? POLL_WAIT_MS : 0;
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    request.key = proto_bytes(tc_buf_slice(&c->start));
    request.end = proto_bytes(tc_buf_slice(&c->end));
    request.tail = &tail;
    link__call_group(c, &request, on_page);
}

/* A page stays within one level of progress, so an interrupted scan repeats no acknowledged row.
 * A recovered log may reuse times below the watermark, so a suspect group sends all its rows. */
static void scan_page(struct link_cursor *c, uint32_t max_bytes) {
    struct tc_slice end;
    const struct link_level level =
        link_progress_at(&c->link->progress, tc_buf_slice(&c->key), &end);
    tc_buf_set(&c->page_end, link_first_end(end, tc_buf_slice(&c->end)));
    c->resumes = level.time_ns != 0 && !c->suspect;
    Tercet__Pb__GroupScan scan = TERCET__PB__GROUP_SCAN__INIT;
    scan.items = c->step == LINK_FILL;
    scan.after_ns = scan.items ? c->link->plan.cut_ns : c->resumes ? level.time_ns : 0;
    scan.max_bytes = max_bytes;
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    request.key = proto_bytes(tc_buf_slice(&c->key));
    request.end = proto_bytes(tc_buf_slice(&c->page_end));
    request.scan = &scan;
    link__call_group(c, &request, on_page);
}

void link__read(struct link_cursor *c) {
    struct tc_slice end;
    while (c->step == LINK_FILL &&
           link_progress_at(&c->link->progress, tc_buf_slice(&c->key), &end).filled)
        move_to(c, end);
    if (c->calling || c->step == LINK_FILLED) {
        link__cursor_continue(c);
        return;
    }
    if (c->step == LINK_TAIL && c->lagging_pages >= LAGGING_PAGES_MAX) {
        request_goal(c);
        return;
    }
    /* A read that may take long reserves no memory, because idle or failed groups would hold all of
     * it. Its page is small, and is read again if there is no room for it. */
    const bool polls = c->caught_up || c->failures > 0;
    const uint64_t page_bytes = link__page_bytes(c->link);
    const uint32_t max_bytes = (uint32_t)(polls ? min_u64(page_bytes, POLL_BYTES_MAX) : page_bytes);
    c->reserved_bytes = polls ? 0 : page_bytes;
    if (c->step == LINK_TAIL)
        read_log(c, max_bytes);
    else
        scan_page(c, max_bytes);
}
