/* Nodes of the tree; shared by the files of core/perkle only.
 *
 * A node is a single allocation of the exact size, which is replaced when the node gains or loses
 * a record or a child. It holds, in this order:
 *
 *   struct perkle_head     a leaf has only its struct perkle_shape
 *   hashes[child_count]    of the children; the root's hash is in struct perkle
 *   children[child_count]
 *   bytes[child_count]     the byte of each child's path that follows this node's path, ascending
 *   path[path_len]
 *   the record, if any     varints major and minor, then the stored value or a varint
 *                          dead_until_ms
 *
 * Because a node holds its children's hashes, an update reads only the nodes above the record.
 */
#ifndef TC_CORE_PERKLE_PRIVATE_H
#define TC_CORE_PERKLE_PRIVATE_H

#include "base/assert.h"
#include "base/blob.h"
#include "core/perkle/perkle.h"

struct perkle_shape {
    unsigned path_len : 16;
    unsigned child_count : 15;
    unsigned is_dead : 1; /* the record is a tombstone */
};

struct perkle_head {
    struct perkle_shape shape;
    uint32_t count; /* records in the subtree, including the node's own */
    uint32_t live;
    uint32_t padding; /* aligns the arrays */
};

enum {
    PERKLE_CHILD_BYTES = sizeof(struct tc_hash128) + sizeof(struct tc_blob *) + 1,
};

/* The parts of a node. All pointers point into the node. */
struct perkle_node {
    struct tc_blob *blob;
    struct perkle_head *head; /* NULL in a leaf */
    size_t child_count;
    struct tc_hash128 *hashes;
    struct tc_blob **children;
    uint8_t *bytes;
    struct tc_slice path;
    struct tc_slice record; /* empty: no record at this path */
    bool is_dead;
};

struct perkle_sums {
    uint32_t count;
    uint32_t live;
};

static inline struct perkle_node perkle__node(struct tc_blob *blob) {
    struct perkle_shape shape;
    memcpy(&shape, blob->data, sizeof shape);
    struct perkle_node n = {
        .blob = blob, .child_count = shape.child_count, .is_dead = shape.is_dead};
    uint8_t *at = blob->data + (n.child_count ? sizeof *n.head : sizeof shape);
    if (n.child_count) {
        n.head = (struct perkle_head *)(void *)blob->data;
        n.hashes = (struct tc_hash128 *)(void *)at;
        n.children = (struct tc_blob **)(void *)(n.hashes + n.child_count);
        n.bytes = (uint8_t *)(n.children + n.child_count);
        at = n.bytes + n.child_count;
    }
    n.path = tc_slice(at, shape.path_len);
    n.record = tc_slice_from(tc_blob_slice(blob), (size_t)(at - blob->data) + n.path.len);
    return n;
}

static inline struct perkle_node perkle__child(const struct perkle_node *n, size_t at) {
    TC_ASSERT(n->children != NULL && at < n->child_count);
    return perkle__node(n->children[at]);
}

/* Count the node's own record. */
static inline struct perkle_sums perkle__own_sums(const struct perkle_node *n) {
    return (struct perkle_sums){.count = n->record.len > 0,
                                .live = n->record.len > 0 && !n->is_dead};
}

/* Count the records of the node's subtree. */
static inline struct perkle_sums perkle__sums(const struct perkle_node *n) {
    return n->head ? (struct perkle_sums){n->head->count, n->head->live} : perkle__own_sums(n);
}

/* perkle_node.c. Functions that return a changed node free the original. */
struct tc_blob *perkle__new_leaf(struct tc_slice path);
/* Replace the node's record by this encoded one, which may be empty. The sums of an inner node are
 * left to the caller, here and in the next two functions. */
struct tc_blob *perkle__with_record(struct tc_blob *node, struct tc_slice record, bool is_dead);
struct tc_blob *perkle__with_child(struct tc_blob *node, struct tc_blob *child,
                                   struct tc_hash128 hash);
struct tc_blob *perkle__without_child(struct tc_blob *node, size_t at);
/* Append an encoded record, except for the stored value of a live one. */
void perkle__append_record_head(struct tc_buf *out, const struct perkle_record *record);
struct perkle_record perkle__record(const struct perkle_node *n);
/* Find the child whose path continues with `byte`. If there is none, *ret_at is where it would be
 * inserted. */
bool perkle__find_child(const struct perkle_node *n, uint8_t byte, size_t *ret_at);
/* Return the length of the common prefix of a and b. The first `from` bytes are known to match. */
size_t perkle__shared(struct tc_slice a, struct tc_slice b, size_t from);
/* Call `visit` for every node, parents first. It may free the node. Stop if it returns false. */
bool perkle__walk(struct perkle *t, bool (*visit)(struct perkle *t, const struct perkle_node *n));

/* perkle_hash.c: compute a node's hash from its record and its children's hashes. */
struct tc_hash128 perkle__hash(struct perkle *t, const struct perkle_node *n);

#endif
