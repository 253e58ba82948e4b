#include "engine/store/request/derive.h"

#include "base/mutant.h"
#include "core/index/index_aux.h"
#include "core/item/capacity.h"
#include "core/key/key.h"
#include "engine/store/group/replication.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/schema.h"

enum {
    /* Room for the keys of one write, including an outbox row that names every global index.
     * The keys of vector indexes are counted separately. */
    KEYS_RESERVE_BYTES = 192 << 10,
    REPLICATED_BYTES_MAX = PAXOS_BODY_BYTES_MAX - KEYS_RESERVE_BYTES,
};
static_assert((2 + INDEX_MUTATIONS_MAX + INDEX_GLOBAL_MAX + 1) * BTREE_KEY_BYTES_MAX <=
                  KEYS_RESERVE_BYTES,
              "the reserve must cover the keys and the framing");

static tc_err read_collection(struct replica *r, struct tc_slice key, struct store_derivation *d) {
    struct tc_buf at = {0};
    struct tc_slice value = TC_SLICE_EMPTY;
    index_collection_key(key, &at);
    tc_err err = TC_MUTANT("collection-size-ignores-pending")
                     ? store__read_applied(r, tc_buf_slice(&at), &value)
                     : store__read_latest(r, tc_buf_slice(&at), &value, &d->seen_index);
    if (err == TC_OK && value.len > 0)
        err = index_collection_decode(value, &d->write.collection_bytes);
    tc_buf_deinit(&at);
    return err;
}

static tc_err read_outbox(struct replica *r, struct tc_slice key, struct store_derivation *d) {
    struct tc_buf at = {0};
    struct tc_slice value = TC_SLICE_EMPTY;
    index_outbox_key(key, &at);
    tc_err err = store__read_latest(r, tc_buf_slice(&at), &value, &d->seen_index);
    if (err == TC_OK && value.len > 0) {
        d->write.outbox = tc_arena_dup(&r->store->scratch, value);
        err = d->write.outbox.data ? TC_OK : TC_ENOMEM;
    }
    d->write.outbox_full = r->data.aux.outbox_count >= r->store->options.outbox_rows_max;
    tc_buf_deinit(&at);
    return err;
}

tc_err store__derive_read(struct replica *r, struct tc_slice key, struct store_derivation **ret) {
    *ret = NULL;
    TC_TRY(key_check(key, NULL) == TC_OK ? TC_OK : TC_EINVAL);
    if (r->data.schema->def_count == 0 && r->data.schema->ttl.len == 0)
        return TC_OK;
    struct store_derivation *d = tc_arena_calloc(&r->store->scratch, 1, sizeof *d);
    if (d == NULL)
        return TC_ENOMEM;
    d->write.key = key;
    d->write.collection_bytes_max = r->store->options.collection_bytes_max;
    if (index_schema_has_local(r->data.schema))
        TC_TRY(read_collection(r, key, d));
    if (index_schema_has_global(r->data.schema))
        TC_TRY(read_outbox(r, key, d));
    *ret = d;
    return TC_OK;
}

void store__derive_prefetch(struct replica *r, struct tc_slice key) {
    struct tc_buf at = {0};
    store__read_prefetch(r, key);
    if (r->group.replication.row.phase != GLOBAL_REGIONAL) {
        global_version_key(key, &at);
        store__read_prefetch(r, tc_buf_slice(&at));
        tc_buf_deinit(&at);
    }
    if (!store__derives(r) || key_check(key, NULL) != TC_OK)
        return;
    if (index_schema_has_local(r->data.schema)) {
        index_collection_key(key, &at);
        store__read_prefetch(r, tc_buf_slice(&at));
    }
    if (index_schema_has_global(r->data.schema)) {
        tc_buf_clear(&at);
        index_outbox_key(key, &at);
        store__read_prefetch(r, tc_buf_slice(&at));
    }
    tc_buf_deinit(&at);
}

static void describe_error(const struct store_derivation *d, tc_err err, struct tc_buf *message) {
    tc_buf_clear(message);
    if (err == TC_EINVAL)
        index_fault_text(&d->derived.fault, d->write.updated, message);
    else if (err == TC_ELIMIT)
        tc_buf_append_str(message, INDEX_COLLECTION_FULL_TEXT);
}

/* Another region may replace a different item. It then writes the rows of all local indexes, even
 * if this write changes none of them. */
static bool fits_in_other_regions(const struct replica *r, const struct index_write *w) {
    const struct index_schema *s = r->data.schema;
    struct tc_buf key = {0}, row = {0};
    size_t bytes = w->new_item.len;
    if ((1 + INDEX_LOCAL_MAX) * bytes + (size_t)INDEX_VECTOR_MAX * BTREE_KEY_BYTES_MAX <=
            REPLICATED_BYTES_MAX ||
        store__replication_newest(r).phase == GLOBAL_REGIONAL)
        return true;
    for (size_t i = 0; i < s->def_count; i++) {
        tc_buf_clear(&key);
        tc_buf_clear(&row);
        if (!s->defs[i].global && index_row_key(s, &s->defs[i], w->new_item, w->key, &key))
            index_row_item(s, &s->defs[i], w->new_item, &row);
        bytes += index_is_vector(&s->defs[i]) ? BTREE_KEY_BYTES_MAX : row.len;
    }
    tc_buf_deinit(&key);
    tc_buf_deinit(&row);
    return bytes <= REPLICATED_BYTES_MAX;
}

tc_err store__derive(struct replica *r, struct store_derivation *d, bool updated,
                     struct tc_slice old_item, struct tc_slice new_item, uint64_t hlc_ns,
                     struct tc_buf *message) {
    d->write.updated = updated;
    d->write.old_item = old_item;
    d->write.new_item = new_item;
    d->write.hlc_ns = hlc_ns;
    tc_err err = index_derive(r->data.schema, &d->write, &r->store->scratch, &d->derived);
    if (err != TC_OK)
        describe_error(d, err, message);
    if (err == TC_OK && !d->write.allow_violations && !fits_in_other_regions(r, &d->write)) {
        tc_buf_clear(message);
        tc_buf_append_str(message, "Item size has exceeded the maximum allowed size");
        return TC_ELIMIT;
    }
    return err;
}

uint64_t store__derive_local_bytes(const struct replica *r, const struct store_derivation *d) {
    uint64_t units = 0;
    for (size_t i = 0; i < d->derived.unit_count; i++) {
        const struct index_def *def = index_schema_find(r->data.schema, d->derived.units[i].id);
        units += def && !def->global ? d->derived.units[i].units : 0;
    }
    return units * CAPACITY_WRITE_BYTES;
}
