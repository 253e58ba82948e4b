#include "engine/store/stream/log_page.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/probe.h"
#include "engine/archive/segment.h"
#include "engine/store/group/log.h"
#include "engine/store/runtime/runtime.h"
#include "engine/wal/fetch.h"

#include <stdlib.h>

enum {
    ENTRIES_MAX = 4096,
    UNCACHED_ENTRIES_MAX = 1024, /* each may need a read of its own */
    IMMEDIATE_BYTES_MAX = 64 * 1024,
};

struct page_size {
    size_t count;
    size_t uncached_count;
    uint64_t bytes;
};

struct log_page {
    struct store_job job;
    uint64_t token;
    uint64_t group_id;
    struct wal_fetch *bodies;
    struct store_page_builder *builder;
    tc_err err;
    bool unreadable;
    size_t count;
    struct paxos_entry entries[]; /* without their bodies */
};

static struct page_size measure_page(const struct replica *r, struct store_log_range range) {
    const uint64_t bytes_max = min_u64(range.bytes_max, STORE_LOG_PAGE_BYTES_MAX);
    struct page_size size = {0};
    for (uint64_t at = range.first;
         at <= range.last && size.count < ENTRIES_MAX && size.uncached_count < UNCACHED_ENTRIES_MAX;
         at++) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        struct wal_entry logged;
        if (e == NULL || (e->flags & PAXOS_FAULTY) ||
            !wal_entry(r->store->wal, r->group_id, at, &logged) || logged.faulty)
            break;
        const uint64_t bytes = size.bytes + ARCHIVE_ENTRY_HEADER_BYTES + e->body_len;
        if (size.count > 0 && bytes > bytes_max)
            break;
        size.bytes = bytes;
        size.count++;
        size.uncached_count += wal_read_blocks(r->store->wal, r->group_id, at);
    }
    return size;
}

static void read_page(struct store_job *j) {
    struct log_page *page = TC_CONTAINER(j, struct log_page, job);
    size_t added = 0;
    wal_fetch_run(page->bodies);
    for (bool more = true; more && added < page->count; added++) {
        const struct paxos_entry *e = &page->entries[added];
        struct tc_blob *body = NULL;
        page->unreadable = !wal_fetch_find(page->bodies, e->index, e->chain, &body) ||
                           tc_blob_slice(body).len != e->body_len;
        if (page->unreadable)
            break;
        more = page->builder->add(page->builder, e, tc_blob_slice(body));
    }
    page->err = added > 0 ? page->builder->finish(page->builder) : TC_EUNAVAILABLE;
}

static void drop_builder(struct store *s, struct store_page_builder *b) {
    tc_buf_deinit(&b->reply);
    b->drop(s, b);
}

static void page_free(struct store *s, struct log_page *page) {
    wal_fetch_free(page->bodies);
    drop_builder(s, page->builder);
    free(page);
}

static void send_page_take(struct store *s, struct log_page *page) {
    struct replica *r = store__find(s, page->group_id);
    wal_fetch_done(s->wal, page->bodies);
    if (r && page->unreadable)
        store__log_find_unreadable(r);
    store__reply_packed(s, page->token, page->err, tc_buf_slice(&page->builder->reply));
    page_free(s, page);
}

static void end_job(struct store *s, struct store_job *j) {
    TC_ASSERT(s->log_pages.running_count > 0);
    s->log_pages.running_count--;
    s->log_pages.count--;
    send_page_take(s, TC_CONTAINER(j, struct log_page, job));
}

static struct log_page *page_new(const struct replica *r, uint64_t first, size_t count) {
    struct log_page *page = calloc(1, sizeof *page + count * sizeof page->entries[0]);
    TC_ASSERT(page != NULL);
    page->job = (struct store_job){.run = read_page, .done = end_job};
    tc_list_init(&page->job.link);
    page->group_id = r->group_id;
    page->bodies = wal_fetch_new(r->store->wal, r->group_id, first, first + count - 1, UINT64_MAX);
    page->count = count;
    for (size_t i = 0; i < count; i++) {
        page->entries[i] = *paxos_entry_at(r->paxos, first + i);
        page->entries[i].body = NULL;
    }
    return page;
}

tc_err store__log_page_respond_take(struct replica *r, uint64_t token, struct store_log_range range,
                                    struct store_page_builder *builder) {
    struct store *s = r->store;
    const struct page_size size = measure_page(r, range);
    const bool immediate =
        s->options.readers == 0 || (size.uncached_count == 0 && size.bytes <= IMMEDIATE_BYTES_MAX);
    if (size.count == 0 || (!immediate && s->log_pages.count == STORE_LOG_PAGES_MAX)) {
        drop_builder(s, builder);
        return size.count == 0 ? TC_EUNAVAILABLE : TC_EBUSY;
    }
    struct log_page *page = page_new(r, range.first, size.count);
    page->token = token;
    page->builder = builder;
    if (immediate) {
        read_page(&page->job);
        send_page_take(s, page);
        return TC_OK;
    }
    TC_PROBE("stream: a page of the log is read by a reader");
    s->log_pages.count++;
    tc_list_push_back(&s->log_pages.queued, &page->job.link);
    return TC_OK;
}

struct store_job *store__log_page_take(struct store *s) {
    if (tc_list_empty(&s->log_pages.queued) || s->log_pages.running_count == STORE_STREAM_READERS)
        return NULL;
    s->log_pages.running_count++;
    return TC_CONTAINER(tc_list_pop_front(&s->log_pages.queued), struct store_job, link);
}

void store__log_pages_deinit(struct store *s) {
    struct tc_list *link;
    while ((link = tc_list_pop_front(&s->log_pages.queued)) != NULL)
        page_free(s, TC_CONTAINER(link, struct log_page, job.link));
}
