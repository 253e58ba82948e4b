/* The tree structure: inserting and erasing records. */
#include "core/perkle/perkle.h"

#include "core/perkle/perkle_private.h"

/* Where a node and its hash are stored: in its parent, or in struct perkle for the root. t->trail
 * holds the links from the root down to the node that is being changed. */
struct link {
    struct tc_blob **node;
    struct tc_hash128 *hash;
};

void perkle_init(struct perkle *t, uint64_t record_count_max, const struct perkle_codec *codec) {
    TC_ASSERT(record_count_max > 0 && record_count_max <= UINT32_MAX);
    *t = (struct perkle){.root = perkle__new_leaf(TC_SLICE_EMPTY),
                         .record_count_max = record_count_max};
    if (codec)
        t->codec = *codec;
}

static void release_value(struct perkle *t, const struct perkle_node *n) {
    if (t->codec.release == NULL || perkle__own_sums(n).live == 0)
        return;
    const struct perkle_record stored = perkle__record(n);
    t->codec.release(t->codec.user, &stored);
}

static bool free_node(struct perkle *t, const struct perkle_node *n) {
    release_value(t, n);
    tc_blob_unref(n->blob);
    return true;
}

void perkle_deinit(struct perkle *t) {
    if (t->root)
        (void)perkle__walk(t, free_node);
    tc_buf_deinit(&t->trail);
    tc_buf_deinit(&t->scratch);
    *t = (struct perkle){0};
}

uint64_t perkle_count(const struct perkle *t) {
    const struct perkle_node root = perkle__node(t->root);
    return perkle__sums(&root).count;
}

uint64_t perkle_live_count(const struct perkle *t) {
    const struct perkle_node root = perkle__node(t->root);
    return perkle__sums(&root).live;
}

void perkle_append_value(const struct perkle *t, const struct perkle_record *stored,
                         struct tc_buf *out) {
    if (t->codec.unpack && stored->dead_until_ms == 0)
        t->codec.unpack(t->codec.user, stored, out);
    else
        tc_buf_append_slice(out, stored->value);
}

/* Return true if `b` replaces the record `stored` in a merge. */
static bool is_newer(struct perkle *t, const struct perkle_record *b,
                     const struct perkle_record *stored) {
    if (b->version.major != stored->version.major)
        return b->version.major > stored->version.major;
    if (b->version.minor != stored->version.minor)
        return b->version.minor > stored->version.minor;
    if (b->dead_until_ms != stored->dead_until_ms)
        return b->dead_until_ms > stored->dead_until_ms;
    tc_buf_clear(&t->scratch);
    perkle_append_value(t, stored, &t->scratch);
    return tc_slice_cmp(b->value, tc_buf_slice(&t->scratch)) > 0;
}

/* ---- the trail */

static size_t trail_len(const struct perkle *t) {
    return t->trail.len / sizeof(struct link);
}

static struct link link_at(const struct perkle *t, size_t at) {
    TC_ASSERT(at < trail_len(t));
    return ((const struct link *)(const void *)t->trail.data)[at];
}

static struct link last_link(const struct perkle *t) {
    return link_at(t, trail_len(t) - 1);
}

static struct perkle_node last_node(const struct perkle *t) {
    return perkle__node(*last_link(t).node);
}

static void push_link(struct perkle *t, struct link link) {
    tc_buf_append(&t->trail, &link, sizeof link);
}

static void push_child(struct perkle *t, const struct perkle_node *parent, size_t at) {
    TC_ASSERT(at < parent->child_count);
    push_link(t, (struct link){&parent->children[at], &parent->hashes[at]});
}

static struct link pop_link(struct perkle *t) {
    const struct link link = last_link(t);
    t->trail.len -= sizeof link;
    return link;
}

/* Set the trail to end at the deepest node whose path is a prefix of key, and return that node. */
static struct perkle_node descend(struct perkle *t, struct tc_slice key) {
    struct perkle_node n = perkle__node(t->root);
    size_t at;
    tc_buf_clear(&t->trail);
    push_link(t, (struct link){&t->root, &t->root_hash});
    while (n.path.len < key.len && perkle__find_child(&n, key.data[n.path.len], &at)) {
        const struct perkle_node below = perkle__child(&n, at);
        if (perkle__shared(below.path, key, n.path.len) < below.path.len)
            break;
        push_child(t, &n, at);
        n = below;
    }
    return n;
}

/* Update the sums and hashes along the trail, after one record changed from `before` to `after`. */
static void refresh_trail(struct perkle *t, struct perkle_sums before, struct perkle_sums after) {
    while (trail_len(t) > 0) {
        const struct link link = pop_link(t);
        const struct perkle_node n = perkle__node(*link.node);
        if (n.head) {
            n.head->count = n.head->count + after.count - before.count;
            n.head->live = n.head->live + after.live - before.live;
        }
        *link.hash = perkle__hash(t, &n);
    }
}

/* ---- inserting */

/* Put a node with this path between the last node of the trail and its child number `at`. */
static void insert_fork(struct perkle *t, size_t at, struct tc_slice path) {
    const struct perkle_node parent = last_node(t);
    push_child(t, &parent, at);
    const struct link link = last_link(t);
    const struct perkle_node child = perkle__node(*link.node);
    const struct perkle_sums sums = perkle__sums(&child);
    *link.node = perkle__with_child(perkle__new_leaf(path), child.blob, *link.hash);
    struct perkle_head *head = last_node(t).head;
    TC_ASSERT(head != NULL);
    head->count = sums.count;
    head->live = sums.live;
}

/* Extend the trail to a node whose path is `key`. */
static void insert_node(struct perkle *t, struct tc_slice key) {
    struct perkle_node n = last_node(t);
    size_t at;
    if (n.path.len < key.len && perkle__find_child(&n, key.data[n.path.len], &at)) {
        const struct tc_slice other = perkle__child(&n, at).path;
        insert_fork(t, at, tc_slice(key.data, perkle__shared(other, key, n.path.len)));
        n = last_node(t);
    }
    if (n.path.len == key.len)
        return;
    (void)perkle__find_child(&n, key.data[n.path.len], &at);
    *last_link(t).node = perkle__with_child(n.blob, perkle__new_leaf(key), (struct tc_hash128){0});
    n = last_node(t);
    push_child(t, &n, at);
}

static void set_record(struct perkle *t, const struct perkle_record *record) {
    const bool is_live = record->dead_until_ms == 0;
    tc_buf_clear(&t->scratch);
    perkle__append_record_head(&t->scratch, record);
    if (t->codec.pack && is_live)
        t->codec.pack(t->codec.user, record, &t->scratch);
    else
        tc_buf_append_slice(&t->scratch, record->value);
    insert_node(t, record->key);
    const struct perkle_node n = last_node(t);
    const struct perkle_sums before = perkle__own_sums(&n);
    release_value(t, &n);
    *last_link(t).node = perkle__with_record(n.blob, tc_buf_slice(&t->scratch), !is_live);
    refresh_trail(t, before, (struct perkle_sums){.count = 1, .live = is_live});
}

static tc_err check_sizes(const struct perkle_record *r) {
    if (r->key.len == 0 || r->key.len > PERKLE_KEY_BYTES_MAX)
        return TC_ELIMIT;
    if (r->value.len > PERKLE_VALUE_BYTES_MAX || (r->dead_until_ms != 0 && r->value.len > 0))
        return TC_ELIMIT;
    return TC_OK;
}

tc_err perkle_put(struct perkle *t, const struct perkle_record *record, uint64_t now_ms,
                  bool *ret_changed) {
    TC_TRY(check_sizes(record));
    const struct perkle_node n = descend(t, record->key);
    const bool exists = n.path.len == record->key.len && n.record.len > 0;
    const bool expired = record->dead_until_ms != 0 && record->dead_until_ms <= now_ms;
    bool changed = !expired;
    if (exists) {
        const struct perkle_record old = perkle__record(&n);
        changed = is_newer(t, record, &old);
    } else if (!expired && perkle_count(t) >= t->record_count_max)
        return TC_ENOMEM;
    if (changed && expired)
        perkle_erase(t, record->key);
    else if (changed)
        set_record(t, record);
    if (ret_changed)
        *ret_changed = changed;
    return TC_OK;
}

/* ---- erasing */

/* Remove nodes that have no record and fewer than two children from the end of the trail. */
static void prune_trail(struct perkle *t) {
    while (trail_len(t) > 1) {
        const struct perkle_node n = last_node(t);
        if (n.record.len > 0 || n.child_count > 1)
            return;
        const struct link link = pop_link(t);
        if (n.child_count == 1) {
            *link.node = n.children[0];
            *link.hash = n.hashes[0];
        } else {
            const struct perkle_node parent = last_node(t);
            *last_link(t).node =
                /* NOLINTNEXTLINE(*NullPointerArithm): a parent has children */
                perkle__without_child(parent.blob, (size_t)(link.node - parent.children));
        }
        tc_blob_unref(n.blob);
    }
}

bool perkle_erase(struct perkle *t, struct tc_slice key) {
    const struct perkle_node n = descend(t, key);
    if (n.path.len != key.len || n.record.len == 0)
        return false;
    const struct perkle_sums before = perkle__own_sums(&n);
    release_value(t, &n);
    *last_link(t).node = perkle__with_record(n.blob, TC_SLICE_EMPTY, /* is_dead= */ false);
    prune_trail(t);
    refresh_trail(t, before, (struct perkle_sums){0});
    return true;
}

uint64_t perkle_purge(struct perkle *t, uint64_t now_ms, uint64_t count_max) {
    uint64_t purged = 0;
    struct tc_buf at = {0};
    struct perkle_record r;
    while (purged < count_max &&
           perkle_ceiling(t, tc_buf_slice(&at), /* strict= */ true, PERKLE_DEAD, &r)) {
        tc_buf_clear(&at);
        tc_buf_append_slice(&at, r.key);
        if (r.dead_until_ms <= now_ms)
            purged += perkle_erase(t, tc_buf_slice(&at));
    }
    tc_buf_deinit(&at);
    return purged;
}
