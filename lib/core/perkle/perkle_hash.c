/* The Merkle hashes. A record's hash covers its whole key, and the tree's shape depends only on the
 * keys, so a node hashes just its own record and its children's hashes. Peers of different releases
 * compare these hashes, so the bytes that are hashed must not change. */
#include "core/perkle/perkle_private.h"

enum {
    SEED_RECORD = 1,
    SEED_NODE = 2,
};

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ && sizeof(struct tc_hash128) == 16,
              "a hash in memory is its low and high halves in little-endian order");

static struct tc_hash128 record_hash(struct perkle *t, const struct perkle_node *n) {
    const struct perkle_record stored = perkle__record(n);
    struct tc_buf *scratch = &t->scratch;
    tc_buf_clear(scratch);
    tc_buf_append_u32(scratch, (uint32_t)stored.key.len);
    tc_buf_append_slice(scratch, stored.key);
    tc_buf_append_u64(scratch, stored.version.major);
    tc_buf_append_u64(scratch, stored.version.minor);
    tc_buf_append_u64(scratch, stored.dead_until_ms);
    perkle_append_value(t, &stored, scratch);
    return tc_hash128(tc_buf_slice(scratch), SEED_RECORD);
}

struct tc_hash128 perkle__hash(struct perkle *t, const struct perkle_node *n) {
    struct tc_hash128 own = {0};
    if (n->record.len > 0)
        own = record_hash(t, n);
    else if (n->child_count == 0)
        return own;
    tc_buf_clear(&t->scratch);
    tc_buf_append_u8(&t->scratch, n->record.len > 0);
    tc_buf_append(&t->scratch, &own, sizeof own);
    tc_buf_append(&t->scratch, n->hashes, n->child_count * sizeof own);
    return tc_hash128(tc_buf_slice(&t->scratch), SEED_NODE);
}

/* ---- invariants */

static bool has_hash(struct perkle *t, const struct perkle_node *n, struct tc_hash128 hash) {
    const struct tc_hash128 computed = perkle__hash(t, n);
    return computed.lo == hash.lo && computed.hi == hash.hi;
}

static bool check_node(struct perkle *t, const struct perkle_node *n) {
    struct perkle_sums sums = perkle__own_sums(n);
    if (n->blob != t->root && n->record.len == 0 && n->child_count < 2)
        return false;
    for (size_t i = 0; i < n->child_count; i++) {
        const struct perkle_node child = perkle__node(n->children[i]);
        if ((i > 0 && n->bytes[i - 1] >= n->bytes[i]) || child.path.len <= n->path.len ||
            child.path.data[n->path.len] != n->bytes[i] ||
            !tc_slice_has_prefix(child.path, n->path) || !has_hash(t, &child, n->hashes[i]))
            return false;
        sums.count += perkle__sums(&child).count;
        sums.live += perkle__sums(&child).live;
    }
    return sums.count == perkle__sums(n).count && sums.live == perkle__sums(n).live;
}

bool perkle_check(struct perkle *t) {
    const struct perkle_node root = perkle__node(t->root);
    return has_hash(t, &root, t->root_hash) && perkle__walk(t, check_node);
}
