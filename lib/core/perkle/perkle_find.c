/* Lookups. Each node counts its live and dead records, so a search skips subtrees without a match
 * and tombstones do not slow it down. */
#include "core/perkle/perkle_private.h"

static bool counts_any(struct perkle_sums sums, enum perkle_kind kind) {
    if (kind == PERKLE_ANY)
        return sums.count > 0;
    return kind == PERKLE_LIVE ? sums.live > 0 : sums.count > sums.live;
}

static bool has_record(const struct perkle_node *n, enum perkle_kind kind) {
    return counts_any(perkle__own_sums(n), kind);
}

static bool has_match(struct tc_blob *subtree, enum perkle_kind kind) {
    const struct perkle_node n = perkle__node(subtree);
    return counts_any(perkle__sums(&n), kind);
}

/* Return the first child with a match, from number `at` on; NULL if there is none. */
static struct tc_blob *first_child(const struct perkle_node *n, size_t at, enum perkle_kind kind) {
    for (; at < n->child_count; at++)
        if (has_match(n->children[at], kind))
            return n->children[at];
    return NULL;
}

/* Return the last child with a match before number `end`; NULL if there is none. */
static struct tc_blob *last_child(const struct perkle_node *n, size_t end, enum perkle_kind kind) {
    TC_ASSERT(end <= n->child_count);
    for (; end > 0; end--)
        if (has_match(n->children[end - 1], kind))
            return n->children[end - 1];
    return NULL;
}

/* Find the first match in a subtree, which must have one unless it is NULL. */
static bool first_of(struct tc_blob *subtree, enum perkle_kind kind,
                     struct perkle_record *ret_record) {
    while (subtree) {
        const struct perkle_node n = perkle__node(subtree);
        if (has_record(&n, kind)) {
            *ret_record = perkle__record(&n);
            return true;
        }
        subtree = first_child(&n, 0, kind);
        TC_ASSERT(subtree != NULL);
    }
    return false;
}

/* Find the last match among the node's own record and its children before number `end`. */
static bool last_of(struct perkle_node n, size_t end, enum perkle_kind kind,
                    struct perkle_record *ret_record) {
    for (struct tc_blob *below; (below = last_child(&n, end, kind)) != NULL; end = n.child_count)
        n = perkle__node(below);
    if (!has_record(&n, kind))
        return false;
    *ret_record = perkle__record(&n);
    return true;
}

/* How a path compares with a key: before it, after it, equal to it, or a prefix of it. */
enum position {
    PATH_BEFORE,
    PATH_AFTER,
    PATH_EQUAL,
    PATH_PREFIX,
};

static enum position compare_path(struct tc_slice path, struct tc_slice key, size_t known) {
    const size_t shared = perkle__shared(path, key, known);
    if (shared == path.len)
        return shared == key.len ? PATH_EQUAL : PATH_PREFIX;
    if (shared == key.len)
        return PATH_AFTER;
    TC_ASSERT(path.data != NULL && key.data != NULL);
    return path.data[shared] < key.data[shared] ? PATH_BEFORE : PATH_AFTER;
}

bool perkle_get(const struct perkle *t, struct tc_slice key, struct perkle_record *ret_record) {
    struct perkle_record r;
    if (!perkle_floor(t, key, /* strict= */ false, PERKLE_ANY, &r) || !tc_slice_eq(r.key, key))
        return false;
    *ret_record = r;
    return true;
}

bool perkle_floor(const struct perkle *t, struct tc_slice key, bool strict, enum perkle_kind kind,
                  struct perkle_record *ret_record) {
    /* The deepest node on the way that has a match before the key, and the children to search. */
    struct tc_blob *best = NULL;
    size_t best_end = 0;
    struct perkle_node n = perkle__node(t->root);
    size_t known = 0;
    for (;;) {
        const enum position position = compare_path(n.path, key, known);
        size_t end = position == PATH_BEFORE ? n.child_count : 0;
        if (position == PATH_AFTER || (position == PATH_EQUAL && strict))
            break;
        const bool deeper =
            position == PATH_PREFIX && perkle__find_child(&n, key.data[n.path.len], &end);
        if (has_record(&n, kind) || last_child(&n, end, kind)) {
            best = n.blob;
            best_end = end;
        }
        if (!deeper)
            break;
        known = n.path.len;
        n = perkle__child(&n, end);
    }
    return best && last_of(perkle__node(best), best_end, kind, ret_record);
}

bool perkle_ceiling(const struct perkle *t, struct tc_slice key, bool strict, enum perkle_kind kind,
                    struct perkle_record *ret_record) {
    struct tc_blob *best = NULL; /* the nearest subtree with a match and no key that is too small */
    struct perkle_node n = perkle__node(t->root);
    size_t known = 0;
    for (;;) {
        const enum position position = compare_path(n.path, key, known);
        size_t at = 0;
        if (position == PATH_BEFORE)
            break;
        if (position == PATH_AFTER || (position == PATH_EQUAL && !strict)) {
            best = has_match(n.blob, kind) ? n.blob : best;
            break;
        }
        const bool deeper =
            position == PATH_PREFIX && perkle__find_child(&n, key.data[n.path.len], &at);
        struct tc_blob *next = first_child(&n, at + deeper, kind);
        best = next ? next : best;
        if (!deeper)
            break;
        known = n.path.len;
        n = perkle__child(&n, at);
    }
    return first_of(best, kind, ret_record);
}

/* Find the highest node whose path starts with prefix. */
static bool find_top(const struct perkle *t, struct tc_slice prefix, struct perkle_node *ret_node,
                     struct tc_hash128 *ret_hash) {
    struct perkle_node n = perkle__node(t->root);
    const struct tc_hash128 *hash = &t->root_hash;
    size_t shared = 0;
    size_t at;
    while ((shared = perkle__shared(n.path, prefix, shared)) < prefix.len) {
        if (shared < n.path.len || !perkle__find_child(&n, prefix.data[shared], &at))
            return false;
        hash = &n.hashes[at];
        n = perkle__child(&n, at);
    }
    *ret_node = n;
    *ret_hash = *hash;
    return true;
}

void perkle_part(const struct perkle *t, struct tc_slice prefix, struct perkle_part *ret_part) {
    struct perkle_node top;
    *ret_part = (struct perkle_part){.prefix = prefix};
    if (find_top(t, prefix, &top, &ret_part->hash))
        ret_part->count = perkle__sums(&top).count;
}

size_t perkle_children(const struct perkle *t, struct tc_slice prefix,
                       struct perkle_part children[PERKLE_CHILDREN_MAX], bool *ret_has_record,
                       struct perkle_record *ret_record) {
    struct perkle_node top;
    struct tc_hash128 hash;
    *ret_has_record = false;
    if (!find_top(t, prefix, &top, &hash))
        return 0;
    *ret_has_record = top.record.len > 0;
    if (*ret_has_record)
        *ret_record = perkle__record(&top);
    for (size_t i = 0; i < top.child_count; i++) {
        const struct perkle_node child = perkle__node(top.children[i]);
        children[i] = (struct perkle_part){
            .prefix = child.path,
            .hash = top.hashes[i],
            .count = perkle__sums(&child).count,
        };
    }
    return top.child_count;
}
