/* What the stream service remembers about groups: their replicas, the end of their logs, and pages
 * of entries. The pages that were used least recently are dropped first. The module does no I/O. */
#ifndef TC_STREAMS_SERVE_CACHE_H
#define TC_STREAMS_SERVE_CACHE_H

#include "base/list.h"
#include "base/map.h"
#include "core/stream/capture.h"
#include "engine/archive/manifest.h"
#include "proto/common.pb-c.h"

/* The end of a group's log, according to one replica or the archive. See ReadLogReply. */
struct stream_head {
    uint64_t last;
    uint64_t last_chain;
    uint64_t generation;
    uint64_t archived;
    bool from_archive;
    /* only from a replica */
    uint64_t trimmed;
    bool current;
    bool sealed;
    bool settled;
    struct capture_row row;
    /* only from the archive */
    bool doubtful;   /* an unreadable bundle may hold later entries */
    bool has_parent; /* `base` is where a split or merge began the log */
    struct paxos_mark base;
};

/* Consecutive entries whose checksums and chain hashes have been verified. */
struct stream_page {
    uint64_t first, last;
    uint64_t chain_before;
    struct tc_buf entries; /* see archive_entry_next */
    /* private */
    struct stream_group *group;
    struct tc_list group_link, cache_link;
};

enum {
    STREAM_REPLICAS_MAX = 16, /* the members of an outdated and of the current configuration */
};

struct stream_replicas {
    uint32_t ids[STREAM_REPLICAS_MAX];
    size_t count;
};

struct stream_group {
    uint64_t id;
    size_t users;
    uint64_t used_ms;

    Tercet__Pb__Partition *partition; /* NULL: no replica is known */
    struct stream_replicas avoided;   /* these recently failed to serve a read */
    uint64_t avoided_until_ms;
    struct archive_segment_ref *segments; /* part of the manifest */
    size_t segment_count;

    struct stream_head head;
    uint64_t head_ms;       /* when `head` was requested */
    uint64_t fetching;      /* the index that a task is fetching; 0: none */
    uint64_t failing_index; /* no source has served this index; readers of it fail at once */
    uint64_t failing_until_ms;
    uint64_t end_check_ms; /* readers do not try to publish a shard's end before this time */

    struct tc_list pages; /* private; most recently used first */
    size_t page_count;
};

struct stream_cache {
    struct tc_map groups;
    struct tc_list pages;
    uint64_t bytes, bytes_max; /* the newest page is kept even if it exceeds the limit */
};

void stream_cache_init(struct stream_cache *c, uint64_t bytes_max);
void stream_cache_deinit(struct stream_cache *c);
/* Return the group, which may be new and empty. A caller that yields must count itself in `users`.
 */
struct stream_group *stream_cache_group(struct stream_cache *c, uint64_t id, uint64_t now_ms);
/* Drop the groups that have no users and were last used before this time. */
void stream_cache_sweep(struct stream_cache *c, uint64_t before_ms);
/* Replace the group's members, taking over `p`, which may be NULL. */
void stream_cache_set_partition(struct stream_group *g, Tercet__Pb__Partition *p);
/* Drop the group's pages, segments and head, because its log may have been rewound. */
void stream_cache_forget_log(struct stream_cache *c, struct stream_group *g);

/* Return a page that contains the index, or NULL. A page is valid until the cache changes. */
const struct stream_page *stream_cache_find(struct stream_cache *c, struct stream_group *g,
                                            uint64_t index);
/* Add a page, taking over its entries. */
const struct stream_page *stream_cache_add(struct stream_cache *c, struct stream_group *g,
                                           struct stream_page *page);

#endif
