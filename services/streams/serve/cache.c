#include "streams/serve/cache.h"

#include "base/alloc.h"
#include "base/assert.h"

enum {
    GROUP_PAGES_MAX = 256, /* bounds the search; a busy group adds up to 50 pages per second */
};

void stream_cache_init(struct stream_cache *c, uint64_t bytes_max) {
    *c = (struct stream_cache){.bytes_max = bytes_max};
    tc_list_init(&c->pages);
}

void stream_cache_deinit(struct stream_cache *c) {
    stream_cache_sweep(c, UINT64_MAX);
    TC_ASSERT(c->groups.count == 0 && c->bytes == 0);
    tc_map_deinit(&c->groups);
}

/* ---- pages */

static void drop_page(struct stream_cache *c, struct stream_page *page) {
    TC_ASSERT(page->group->page_count > 0 && c->bytes >= sizeof *page + page->entries.cap);
    c->bytes -= sizeof *page + page->entries.cap;
    page->group->page_count--;
    tc_list_remove(&page->group_link);
    tc_list_remove(&page->cache_link);
    tc_buf_deinit(&page->entries);
    free(page);
}

const struct stream_page *stream_cache_find(struct stream_cache *c, struct stream_group *g,
                                            uint64_t index) {
    for (struct tc_list *at = g->pages.next; at != &g->pages; at = at->next) {
        struct stream_page *page = TC_CONTAINER(at, struct stream_page, group_link);
        if (index < page->first || index > page->last)
            continue;
        tc_list_remove(&page->group_link);
        tc_list_remove(&page->cache_link);
        tc_list_push_front(&g->pages, &page->group_link);
        tc_list_push_front(&c->pages, &page->cache_link);
        return page;
    }
    return NULL;
}

const struct stream_page *stream_cache_add(struct stream_cache *c, struct stream_group *g,
                                           struct stream_page *page) {
    struct stream_page *added = tc_malloc(sizeof *added);
    *added = *page;
    added->group = g;
    page->entries = (struct tc_buf){0};
    c->bytes += sizeof *added + added->entries.cap;
    if (++g->page_count > GROUP_PAGES_MAX)
        drop_page(c, TC_CONTAINER(g->pages.prev, struct stream_page, group_link));
    while (c->bytes > c->bytes_max && !tc_list_empty(&c->pages))
        drop_page(c, TC_CONTAINER(c->pages.prev, struct stream_page, cache_link));
    tc_list_push_front(&g->pages, &added->group_link);
    tc_list_push_front(&c->pages, &added->cache_link);
    return added;
}

/* ---- groups */

struct stream_group *stream_cache_group(struct stream_cache *c, uint64_t id, uint64_t now_ms) {
    struct stream_group *g = tc_map_get(&c->groups, tc_map_u64_key(&id));
    if (g == NULL) {
        g = tc_calloc(1, sizeof *g);
        g->id = id;
        tc_list_init(&g->pages);
        tc_map_put(&c->groups, tc_map_u64_key(&id), g);
    }
    g->used_ms = now_ms;
    return g;
}

void stream_cache_set_partition(struct stream_group *g, Tercet__Pb__Partition *p) {
    tercet__pb__partition__free_unpacked(g->partition, NULL);
    g->partition = p;
}

void stream_cache_forget_log(struct stream_cache *c, struct stream_group *g) {
    while (!tc_list_empty(&g->pages))
        drop_page(c, TC_CONTAINER(g->pages.next, struct stream_page, group_link));
    TC_ASSERT(g->page_count == 0);
    free(g->segments);
    g->segments = NULL;
    g->segment_count = 0;
    g->head = (struct stream_head){0};
}

void stream_cache_sweep(struct stream_cache *c, uint64_t before_ms) {
    struct tc_slice key;
    void *value;
    for (size_t at = 0; tc_map_next(&c->groups, &at, &key, &value);) {
        struct stream_group *g = value;
        if (g->users > 0 || g->used_ms >= before_ms)
            continue;
        stream_cache_forget_log(c, g);
        tercet__pb__partition__free_unpacked(g->partition, NULL);
        tc_map_del(&c->groups, tc_map_u64_key(&g->id));
        free(g);
    }
}
