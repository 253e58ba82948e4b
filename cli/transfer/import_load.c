/* Writes rows to the table with concurrent BatchWriteItem requests. */
#include "import.h"

#include "base/alloc.h"
#include "base/backoff.h"
#include "base/map.h"
#include "core/item/api_limits.h"
#include "core/json/json_fields.h"

#include <stdio.h>

enum {
    ITEMS_MAX = API_BATCH_WRITE_MAX,
    TEXT_BYTES = 1024 * 1024,
    RETRY_MS = 20,
    RETRY_MS_MAX = 5120,
};

struct item {
    struct batch *batch;
    size_t at, len; /* position of its request in batch.text */
    size_t key_at, key_len;
    struct import_at where;
    uint64_t line;
    bool replaced; /* superseded by a later row with the same key */
};

struct batch {
    struct client_call call;
    struct import_load *load;
    struct item items[ITEMS_MAX];
    size_t count;
    struct tc_buf text;
    struct tc_buf keys;
    bool busy;
    bool one_by_one;  /* the batch was rejected, so its rows are sent singly */
    size_t next;      /* with one_by_one, the row that is in flight */
    unsigned retries; /* retries for unprocessed items */
    struct batch *next_idle;
};

struct import_load {
    struct client *client;
    const char *table;
    struct import_state *state;
    struct batch *batches;
    size_t batch_count;
    struct batch *idle;
    struct batch *filling;
    struct tc_map in_flight; /* storage key -> item */
    bool failed;
    char why[1200];
};

/* ---- requests */

static void begin_body(const struct import_load *l, struct tc_buf *b) {
    tc_buf_clear(b);
    json_begin(b);
    json_add_object(b, "RequestItems");
    json_add_name(b, tc_slice_str(l->table));
    json_add_array(b, NULL);
}

static void send_batch(struct batch *b) {
    struct tc_buf *body = &b->call.body;
    begin_body(b->load, body);
    for (size_t i = 0; i < b->count; i++)
        if (!b->items[i].replaced)
            json_add_raw(body, NULL, tc_slice(b->text.data + b->items[i].at, b->items[i].len));
    tc_buf_append_str(body, "]}}");
    b->busy = true;
    b->one_by_one = false;
    b->retries = 0;
    client_send(b->load->client, &b->call, 0);
}

static void release_batch(struct batch *b) {
    struct import_load *l = b->load;
    for (size_t i = 0; i < b->count; i++)
        if (!b->items[i].replaced)
            tc_map_del(&l->in_flight,
                       tc_slice(b->keys.data + b->items[i].key_at, b->items[i].key_len));
    b->count = 0;
    tc_buf_clear(&b->text);
    tc_buf_clear(&b->keys);
    b->busy = false;
    b->next_idle = l->idle;
    l->idle = b;
}

/* Replaced rows are sent too, because the row that replaced one may be the invalid row. */
static void send_next_one(struct batch *b) {
    if (b->next == b->count) {
        release_batch(b);
        return;
    }
    begin_body(b->load, &b->call.body);
    tc_buf_append(&b->call.body, b->text.data + b->items[b->next].at, b->items[b->next].len);
    tc_buf_append_str(&b->call.body, "]}}");
    client_send(b->load->client, &b->call, 0);
}

/* ---- responses */

/* Extract UnprocessedItems from the response. *ret is empty if there are none. */
static tc_err read_unprocessed(const struct client_call *call, struct tc_slice *ret) {
    struct tc_arena arena = {0};
    const struct json_field fields[] = {{"UnprocessedItems", .raw = ret}, {0}};
    *ret = TC_SLICE_EMPTY;
    tc_err err = json_fields_read(tc_buf_slice(&call->response), &arena, fields);
    tc_arena_deinit(&arena); /* a raw value borrows only from the response */
    if (ret->len == 2)
        *ret = TC_SLICE_EMPTY; /* {} */
    return err;
}

static bool is_about_rows(const char *fault) {
    return strcmp(fault, "ValidationException") == 0 ||
           strcmp(fault, "ItemCollectionSizeLimitExceededException") == 0;
}

static void on_rejected(struct batch *b) {
    struct import_load *l = b->load;
    const struct client_fault f = client_fault(&b->call);
    if (!is_about_rows(f.name)) {
        l->failed = true;
        (void)snprintf(l->why, sizeof l->why, "%s%s%s", f.name, f.name[0] ? ": " : "", f.text);
        return;
    }
    if (!b->one_by_one) {
        b->one_by_one = true;
        b->next = 0;
    } else {
        const struct item *i = &b->items[b->next++];
        import_state_bad(l->state, i->where, i->line, f.text);
    }
    send_next_one(b);
}

static void on_batch_response(struct client_call *call) {
    struct batch *b = call->user;
    struct tc_slice rest;
    if (b->load->failed)
        return;
    if (call->status != 200) {
        on_rejected(b);
        return;
    }
    if (read_unprocessed(call, &rest) != TC_OK) {
        b->load->failed = true;
        (void)snprintf(b->load->why, sizeof b->load->why,
                       "the response is not a valid BatchWriteItem response");
        return;
    }
    if (rest.len > 0) {
        tc_buf_clear(&call->body);
        tc_buf_append_str(&call->body, "{\"RequestItems\":");
        tc_buf_append_slice(&call->body, rest);
        tc_buf_append_str(&call->body, "}");
        client_send(b->load->client, call, tc_backoff(RETRY_MS, b->retries++, RETRY_MS_MAX));
        return;
    }
    if (!b->one_by_one) {
        release_batch(b);
        return;
    }
    b->next++;
    send_next_one(b);
}

/* ---- rows */

/* Keep the writes to one key in order: drop an earlier row in the same batch, and wait for one
 * that is in flight. */
static bool order_after_same_key(struct import_load *l, struct tc_slice key) {
    struct item *same;
    while ((same = tc_map_get(&l->in_flight, key)) != NULL && !l->failed) {
        if (same->batch == l->filling) {
            same->replaced = true;
            tc_map_del(&l->in_flight, key);
            return true;
        }
        client_poll(l->client, 100);
    }
    return !l->failed;
}

static bool acquire_batch(struct import_load *l) {
    if (l->filling)
        return true;
    while (!l->idle && !l->failed)
        client_poll(l->client, 100);
    if (l->failed)
        return false;
    l->filling = l->idle;
    l->idle = l->filling->next_idle;
    return true;
}

static void send_filling(struct import_load *l) {
    struct batch *b = l->filling;
    l->filling = NULL;
    send_batch(b);
    client_poll(l->client, 0);
}

bool import_load_add(struct import_load *l, const struct transfer_row *row, struct tc_slice key,
                     struct import_at at) {
    const struct transfer_record *r = &row->record;
    if (!acquire_batch(l) || !order_after_same_key(l, key))
        return false;
    struct batch *b = l->filling;
    struct item *i = &b->items[b->count++];
    *i = (struct item){.batch = b,
                       .at = b->text.len,
                       .key_at = b->keys.len,
                       .key_len = key.len,
                       .where = at,
                       .line = row->line};
    const bool is_put = r->item.len > 0;
    json_begin(&b->text);
    json_add_object(&b->text, is_put ? "PutRequest" : "DeleteRequest");
    json_add_item(&b->text, is_put ? "Item" : "Key", is_put ? r->item : r->keys);
    tc_buf_append_str(&b->text, "}}");
    i->len = b->text.len - i->at;
    tc_buf_append_slice(&b->keys, key);
    tc_map_put(&l->in_flight, key, i);
    if (b->count == ITEMS_MAX || b->text.len >= TEXT_BYTES)
        send_filling(l);
    return !l->failed;
}

struct import_at import_load_mark(const struct import_load *l, struct import_at next) {
    struct import_at first = next;
    for (size_t i = 0; i < l->batch_count; i++) {
        const struct batch *b = &l->batches[i];
        if (b->count > 0 && import_at_cmp(b->items[0].where, first) < 0)
            first = b->items[0].where;
    }
    first.row--;
    return first;
}

bool import_load_drain(struct import_load *l) {
    if (l->filling && l->filling->count > 0 && !l->failed)
        send_filling(l);
    for (size_t i = 0; i < l->batch_count; i++)
        while (l->batches[i].busy && !l->failed)
            client_poll(l->client, 100);
    return !l->failed;
}

/* ---- creating and freeing */

const char *import_load_why(const struct import_load *l) {
    return l->why;
}

struct import_load *import_load_new(struct client *client, const struct table_info *table,
                                    uint32_t connections, struct import_state *state) {
    struct import_load *l = tc_calloc(1, sizeof *l);
    *l = (struct import_load){.client = client,
                              .table = table->name,
                              .state = state,
                              .batches = tc_calloc(connections, sizeof *l->batches),
                              .batch_count = connections};
    for (size_t i = 0; i < connections; i++) {
        struct batch *b = &l->batches[i];
        b->load = l;
        b->call.operation = "BatchWriteItem";
        b->call.done = on_batch_response;
        b->call.user = b;
        b->next_idle = l->idle;
        l->idle = b;
    }
    return l;
}

void import_load_free(struct import_load *l) {
    for (size_t i = 0; i < l->batch_count; i++) {
        client_call_deinit(l->client, &l->batches[i].call);
        tc_buf_deinit(&l->batches[i].text);
        tc_buf_deinit(&l->batches[i].keys);
    }
    tc_map_deinit(&l->in_flight);
    free(l->batches);
    free(l);
}
