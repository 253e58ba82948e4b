/* Building and reading single nodes. */
#include "core/perkle/perkle_private.h"

#include "base/reader.h"

static_assert(PERKLE_KEY_BYTES_MAX <= UINT16_MAX, "path_len holds the length of any key");
static_assert(offsetof(struct tc_blob, data) % alignof(struct tc_hash128) == 0,
              "the arrays of a node are aligned");

/* ---- building */

/* Allocate a node with the path and record of `like`. Its children and sums are not initialized. */
static struct perkle_node allocate(const struct perkle_node *like, size_t child_count) {
    const struct tc_slice path = like->path, record = like->record;
    TC_ASSERT(path.len <= PERKLE_KEY_BYTES_MAX && child_count <= PERKLE_CHILDREN_MAX);
    const struct perkle_head head = {
        .shape = {(uint16_t)path.len, child_count & INT16_MAX, like->is_dead}};
    const size_t head_bytes = child_count ? sizeof head : sizeof head.shape;
    const size_t path_at = head_bytes + child_count * PERKLE_CHILD_BYTES;
    struct tc_blob *blob = tc_blob_new(path_at + path.len + record.len);
    memcpy(blob->data, &head, head_bytes);
    if (path.len)
        memcpy(blob->data + path_at, path.data, path.len);
    if (record.len)
        memcpy(blob->data + path_at + path.len, record.data, record.len);
    return perkle__node(blob);
}

static void copy_children(const struct perkle_node *to, size_t to_at,
                          const struct perkle_node *from, size_t from_at, size_t count) {
    if (count == 0)
        return;
    TC_ASSERT(to_at + count <= to->child_count && from_at + count <= from->child_count);
    memcpy(to->hashes + to_at, from->hashes + from_at, count * sizeof *to->hashes);
    memcpy((void *)(to->children + to_at), (const void *)(from->children + from_at),
           count * sizeof(struct tc_blob *));
    memcpy(to->bytes + to_at, from->bytes + from_at, count);
}

/* Give `next` the sums of `old`, and free `old`. */
static struct tc_blob *replace(const struct perkle_node *old, const struct perkle_node *next) {
    if (next->head) {
        const struct perkle_sums sums = perkle__sums(old);
        next->head->count = sums.count;
        next->head->live = sums.live;
    }
    tc_blob_unref(old->blob);
    return next->blob;
}

struct tc_blob *perkle__new_leaf(struct tc_slice path) {
    return allocate(&(struct perkle_node){.path = path}, 0).blob;
}

struct tc_blob *perkle__with_record(struct tc_blob *node, struct tc_slice record, bool is_dead) {
    const struct perkle_node old = perkle__node(node);
    const struct perkle_node like = {.path = old.path, .record = record, .is_dead = is_dead};
    const struct perkle_node next = allocate(&like, old.child_count);
    copy_children(&next, 0, &old, 0, old.child_count);
    return replace(&old, &next);
}

struct tc_blob *perkle__with_child(struct tc_blob *node, struct tc_blob *child,
                                   struct tc_hash128 hash) {
    const struct perkle_node old = perkle__node(node);
    const struct tc_slice path = perkle__node(child).path;
    TC_ASSERT(path.len > old.path.len);
    size_t at;
    const bool is_taken = perkle__find_child(&old, path.data[old.path.len], &at);
    const struct perkle_node next = allocate(&old, old.child_count + 1);
    TC_ASSERT(!is_taken && next.head != NULL);
    copy_children(&next, 0, &old, 0, at);
    copy_children(&next, at + 1, &old, at, old.child_count - at);
    next.hashes[at] = hash;
    next.children[at] = child;
    next.bytes[at] = path.data[old.path.len];
    return replace(&old, &next);
}

struct tc_blob *perkle__without_child(struct tc_blob *node, size_t at) {
    const struct perkle_node old = perkle__node(node);
    TC_ASSERT(at < old.child_count);
    const struct perkle_node next = allocate(&old, old.child_count - 1);
    copy_children(&next, 0, &old, 0, at);
    copy_children(&next, at, &old, at + 1, next.child_count - at);
    return replace(&old, &next);
}

void perkle__append_record_head(struct tc_buf *out, const struct perkle_record *record) {
    tc_buf_append_varint(out, record->version.major);
    tc_buf_append_varint(out, record->version.minor);
    if (record->dead_until_ms != 0)
        tc_buf_append_varint(out, record->dead_until_ms);
}

/* ---- reading */

struct perkle_record perkle__record(const struct perkle_node *n) {
    struct tc_reader r = tc_reader(n->record);
    struct perkle_record record = {.key = n->path};
    record.version.major = tc_reader_varint(&r);
    record.version.minor = tc_reader_varint(&r);
    record.dead_until_ms = n->is_dead ? tc_reader_varint(&r) : 0;
    record.value = r.rest;
    TC_ASSERT(tc_reader_ok(&r));
    return record;
}

static size_t child_at(const struct perkle_node *n, uint8_t byte) {
    size_t low = 0;
    size_t high = n->child_count;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (n->bytes[middle] < byte)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool perkle__find_child(const struct perkle_node *n, uint8_t byte, size_t *ret_at) {
    *ret_at = child_at(n, byte);
    return *ret_at < n->child_count && n->bytes[*ret_at] == byte;
}

size_t perkle__shared(struct tc_slice a, struct tc_slice b, size_t from) {
    const size_t end = a.len < b.len ? a.len : b.len;
    TC_ASSERT(end == 0 || (a.data != NULL && b.data != NULL));
    size_t at = from;
    while (at < end && a.data[at] == b.data[at])
        at++;
    return at;
}

/* The tree can be thousands of levels deep, so the walk does not recurse. */
bool perkle__walk(struct perkle *t, bool (*visit)(struct perkle *t, const struct perkle_node *n)) {
    const size_t item_bytes = sizeof(struct tc_blob *);
    struct tc_buf stack = {0};
    bool more = true;
    tc_buf_append(&stack, (const void *)&t->root, item_bytes);
    while (more && stack.len > 0) {
        struct tc_blob *blob;
        stack.len -= item_bytes;
        memcpy((void *)&blob, stack.data + stack.len, item_bytes);
        const struct perkle_node n = perkle__node(blob);
        tc_buf_append(&stack, (const void *)n.children, n.child_count * item_bytes);
        more = visit(t, &n);
    }
    tc_buf_deinit(&stack);
    return more;
}
