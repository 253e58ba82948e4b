/* Confirms that a table has been deleted when only its id is known. The system group stores table
 * records by name, so all of them are read. At most one such search runs at a time. */
#include "cluster/route/route_private.h"

#include "base/alloc.h"
#include "base/reader.h"
#include "core/item/item.h"
#include "proto/bytes.h"

#define PAGE_TIMEOUT_NS UINT64_C(5000000000)
#define SEARCH_PAUSE_NS UINT64_C(5000000000) /* after a search that confirmed nothing */

enum {
    PAGE_BYTES = 256 * 1024,
};

struct search {
    struct route *route;
    struct route_call call;
    uint64_t table_id;
    struct tc_buf start, end, after;
};

bool route__records_lack_table(struct tc_slice items, uint64_t table_id) {
    for (struct tc_reader reader = tc_reader(items); !tc_reader_at_end(&reader);) {
        const struct tc_slice item = tc_reader_lenbytes(&reader);
        struct system_record record;
        if (!tc_reader_ok(&reader) || item_check(item) != TC_OK ||
            system_decode(item, &record) != TC_OK)
            return false;
        Tercet__Pb__TableDescriptor *d = route_table_unpack(record.data);
        const bool is_another = d != NULL && d->table_id != table_id;
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
        if (!is_another)
            return false;
    }
    return true;
}

static void end_search(struct search *s, bool is_deleted) {
    struct route__deleted *known = &s->route->deleted;
    pthread_mutex_lock(&s->route->lock);
    if (is_deleted)
        known->table_ids[known->count++ % ROUTE__DELETED_MAX] = s->table_id;
    known->search_ns = is_deleted ? 0 : daemon_now_ns() + SEARCH_PAUSE_NS;
    pthread_mutex_unlock(&s->route->lock);
    tc_buf_deinit(&s->start);
    tc_buf_deinit(&s->end);
    tc_buf_deinit(&s->after);
    free(s);
}

static void read_page(struct search *s);

static void on_page(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                    const Tercet__Pb__Partition *partition) {
    struct search *s = c->user;
    const Tercet__Pb__RangeReply *page = (const Tercet__Pb__RangeReply *)reply;
    (void)partition;
    const bool is_absent =
        err == TC_OK && page && route__records_lack_table(proto_slice(page->items), s->table_id);
    if (is_absent && page->more &&
        system_page_next(&s->after, proto_slice(page->last_key)) == TC_OK)
        read_page(s);
    else
        end_search(s, is_absent && !page->more);
}

static void read_page(struct search *s) {
    s->call = (struct route_call){.kind = ROUTE_RANGE,
                                  .table_id = SYSTEM_TABLE_ID,
                                  .key = tc_buf_slice(&s->start),
                                  .deadline_ns = daemon_now_ns() + PAGE_TIMEOUT_NS,
                                  .done = on_page,
                                  .user = s};
    Tercet__Pb__RangeRequest *request = &s->call.request.range;
    tercet__pb__range_request__init(request);
    request->start = proto_bytes(tc_buf_slice(&s->start));
    request->end = proto_bytes(tc_buf_slice(&s->end));
    request->after = proto_bytes(tc_buf_slice(&s->after));
    request->consistent = true;
    request->max_bytes = PAGE_BYTES;
    route_call(s->route, &s->call);
}

static void begin_search(struct route *r, uint64_t table_id) {
    struct search *s = tc_malloc(sizeof *s);
    *s = (struct search){.route = r, .table_id = table_id};
    system_kind_range(SYSTEM_KIND_TABLE, &s->start, &s->end);
    read_page(s);
}

bool route_confirm_deleted(struct route *r, uint64_t table_id) {
    bool is_deleted = false;
    pthread_mutex_lock(&r->lock);
    for (size_t i = 0; i < r->deleted.count && i < ROUTE__DELETED_MAX; i++)
        is_deleted = is_deleted || r->deleted.table_ids[i] == table_id;
    const bool searches = !is_deleted && daemon_now_ns() >= r->deleted.search_ns;
    if (searches)
        r->deleted.search_ns = UINT64_MAX;
    pthread_mutex_unlock(&r->lock);
    if (searches)
        begin_search(r, table_id);
    return is_deleted;
}
