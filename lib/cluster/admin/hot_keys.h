/* The most accessed and most throttled keys of a table or global index, summed over the Contributor
 * Insights samples of its replicas. The module does no I/O. */
#ifndef TC_CLUSTER_ADMIN_HOT_KEYS_H
#define TC_CLUSTER_ADMIN_HOT_KEYS_H

#include "base/buf.h"
#include "core/item/item.h"
#include "proto/storage.pb-c.h"
#include "proto/table.pb-c.h"

/* A table or a global index. */
struct hot_subject {
    uint64_t table_id;
    uint64_t *group_ids; /* points into the descriptor */
    size_t group_count;
    Tercet__Pb__InsightsMode mode;
    enum item_type sort_type; /* 0 for an index, whose keys include their types */
};

/* The responses to a NodeInfo request with `keys_of`. An element may be NULL. */
struct hot_reports {
    Tercet__Pb__NodeInfoReply *const *at;
    size_t count;
};

struct hot_key {
    struct tc_slice key; /* points into the reports */
    double per_s;
    double percent;
};

struct hot_list {
    struct hot_key *keys; /* the hottest first; the caller frees the array */
    size_t count;
    double per_s; /* of all keys */
};

/* An empty `index` selects the table. Returns false if `d` is NULL or has no such global index. */
bool hot_keys_find_subject(const Tercet__Pb__TableDescriptor *d, struct tc_slice index,
                           struct hot_subject *s);
/* Rank the served or the throttled keys, which are whole item keys or only partition keys. */
struct hot_list hot_keys_collect(struct hot_reports reports, const struct hot_subject *s,
                                 bool throttled, bool items);
/* Append a storage key as NUL-terminated text. A key that sampling has truncated ends in "...". */
void hot_keys_append_text(const struct hot_subject *s, struct tc_slice key, struct tc_buf *out);
/* Emit the lists that the subject's mode provides, as members of the current JSON object. */
void hot_keys_emit(struct hot_reports reports, const struct hot_subject *s);

#endif
