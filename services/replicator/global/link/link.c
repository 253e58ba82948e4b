/* A link's lifetime, its progress, and its reaction to a peer that fails. */
#include "replicator/global/link/link_private.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <stdio.h>

enum {
    BATCH_DEADLINE_MS = 15000,
    PROBE_DEADLINE_MS = 5000,
    PROBES_BEFORE_SHEDDING = 16,
};

/* ---- progress */

static bool is_complete(const struct global_link *link) {
    const struct link_level lowest =
        link_progress_lowest(&link->progress, link->plan.start, link->plan.end);
    return lowest.time_ns != 0 && (lowest.filled || !link->plan.fills);
}

void link__advance(struct global_link *link, const struct link_claim *claim) {
    link_progress_raise(&link->progress, claim->start, claim->end, claim->level);
    if (claim->level.filled)
        link->fill_advanced_ms = link__now_ms(link->links);
    if (link->complete || claim->from_log || !is_complete(link))
        return;
    link->complete = true;
    link->plan.notify(link->plan.arg);
}

void link__found_suspect(struct global_link *link) {
    if (link->saw_suspect)
        return;
    link->saw_suspect = true;
    link->plan.notify(link->plan.arg);
}

Tercet__Pb__LinkCheckpoint *global_link_checkpoint(const struct global_link *link,
                                                   struct tc_arena *arena) {
    return link_progress_save(&link->progress, link->plan.epoch, arena);
}

/* ---- memory */

bool link__has_room(const struct global_link *link) {
    return link->bytes == 0 || link->bytes + link__page_bytes(link) <= link__share_bytes(link);
}

void link__dispatch(struct global_link *link) {
    while (link->probes == 0 && link__has_room(link) && !tc_list_empty(&link->ready))
        link__read(TC_CONTAINER(tc_list_pop_front(&link->ready), struct link_cursor, ready_node));
}

/* A link to an absent peer would otherwise never return the memory that it has borrowed. */
static void shed_excess(struct global_link *link) {
    for (struct tc_list *n = link->cursors.next, *next;
         n != &link->cursors && link->bytes > link__guaranteed_bytes(link->links); n = next) {
        struct link_cursor *c = TC_CONTAINER(n, struct link_cursor, node);
        next = n->next;
        if (!c->calling && c->batch_count > 0)
            link__cursor_shed(c);
    }
}

/* ---- the peer */

void link__call_peer(struct global_link *link, Tercet__Pb__GlobalRow **rows, size_t count,
                     global_region_done *done, void *arg) {
    const struct global_env *env = &link->links->env;
    Tercet__Pb__RegionRows batch = TERCET__PB__REGION_ROWS__INIT;
    batch.from = link->plan.self;
    batch.epoch = link->plan.epoch;
    batch.rows = rows;
    batch.n_rows = count;
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    request.table = (char *)link->plan.table;
    request.id = link->plan.global_id;
    request.rows = &batch;
    link->calls++;
    env->call_region(env->user, link->plan.region, &request,
                     count > 0 ? BATCH_DEADLINE_MS : PROBE_DEADLINE_MS, done, arg);
}

void link__peer_failed(struct global_link *link, tc_err err, const Tercet__Pb__RegionReply *reply) {
    snprintf(link->problem, sizeof link->problem, "cannot send to %s: %s", link->plan.region,
             reply != NULL && reply->problem[0] ? reply->problem : tc_err_text(err));
    if (link->probes == 0)
        link__timer_start(link->links, &link->probe_timer, link__backoff_ms(++link->probes));
}

static void resume_sending(struct global_link *link) {
    link->probes = 0;
    link__timer_stop(&link->probe_timer);
    for (struct tc_list *n; (n = tc_list_pop_front(&link->parked)) != NULL;)
        link__batch_send(TC_CONTAINER(n, struct link_batch, parked_node));
}

static void on_probe_reply(void *arg, tc_err err, const Tercet__Pb__RegionReply *reply) {
    struct global_link *link = arg;
    if (!link->closed && link->probes > 0) {
        if (err == TC_OK && reply->fault == TERCET__PB__REGION_FAULT__REGION_OK)
            resume_sending(link);
        else
            link__peer_failed(link, err, reply);
    }
    link__call_ended(link);
}

/* A probe is a batch without rows. Probes overlap, so that a lost one does not delay the next. */
static void send_probe(void *arg) {
    struct global_link *link = arg;
    if (link->probes < PROBES_BEFORE_SHEDDING)
        link->probes++;
    else
        shed_excess(link);
    link__call_peer(link, NULL, 0, on_probe_reply, link);
    link__timer_start(link->links, &link->probe_timer, link__backoff_ms(link->probes));
}

/* ---- lifetime */

struct global_link *global_link_open(struct global_links *links,
                                     const struct global_link_plan *plan,
                                     const Tercet__Pb__LinkCheckpoint *checkpoint) {
    struct global_link *link = tc_malloc(sizeof *link);
    *link = (struct global_link){.links = links, .plan = *plan, .arena.first_bytes = 256};
    link->plan.table = proto_arena_text(&link->arena, tc_slice_str(plan->table));
    link->plan.region = proto_arena_text(&link->arena, tc_slice_str(plan->region));
    link->plan.start = tc_arena_dup(&link->arena, plan->start);
    link->plan.end = tc_arena_dup(&link->arena, plan->end);
    tc_list_init(&link->cursors);
    tc_list_init(&link->ready);
    tc_list_init(&link->parked);
    link__timer_init(&link->probe_timer, send_probe, link);
    link_progress_init(&link->progress);
    link_progress_load(&link->progress, checkpoint, plan->epoch, plan->start, plan->end);
    link->complete = is_complete(link);
    link->fill_advanced_ms = link__now_ms(links);
    links->count++;

    /* The fill needs no log position, because every write above the cut has a version row. It runs
     * alongside the other cursors, so no backlog builds up however long it takes. */
    link__cursor_add(link, &link->cursors, LINK_LOCATE, plan->start, plan->end);
    if (plan->fills)
        link__cursor_add(link, &link->cursors, LINK_FILL, plan->start, plan->end);
    link__watch_backlog(link);
    link__dispatch(link);
    return link;
}

static void free_if_unused(struct global_link *link) {
    if (link->calls > 0)
        return;
    TC_ASSERT(link->bytes == 0);
    link_progress_deinit(&link->progress);
    tc_arena_deinit(&link->arena);
    free(link);
}

void link__call_ended(struct global_link *link) {
    TC_ASSERT(link->calls > 0);
    link->calls--;
    if (link->closed)
        free_if_unused(link);
    else
        link__dispatch(link);
}

void global_link_close(struct global_link *link) {
    if (link == NULL)
        return;
    TC_ASSERT(!link->closed && link->links->count > 0);
    link->closed = true;
    link->links->count--;
    link__timer_stop(&link->probe_timer);
    link__timer_stop(&link->backlog_timer);
    while (!tc_list_empty(&link->cursors))
        link__cursor_drop(TC_CONTAINER(link->cursors.next, struct link_cursor, node));
    free_if_unused(link);
}
