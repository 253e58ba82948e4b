/* The permissions of tercet-console's views. The console has no policies or audit log of its own,
 * so it sends a TercetConsole request, signed with its user's key, before it shows anything. */
#include "router/access/access_private.h"

#include "core/json/json.h"

#define VIEW_CLUSTER "tercet:ViewCluster"

void access__view_cluster(struct access_request *a) {
    access__need(a, VIEW_CLUSTER, TC_SLICE_LIT("*"));
}

void access__view_table(struct access_request *a) {
    access__table(a);
    a->needs->action = TC_SLICE_LIT("tercet:ViewTable");
}

/* Decide a Scan that has no parameter other than the table's name. */
static bool may_scan(struct access_request *a, struct route_table *table) {
    struct access_need need = *a->needs;
    const struct api_read_page page = {.table_name = need.table};
    const struct access_items items = {
        .page = &page, .select = API_SELECT_ALL_ATTRIBUTES, .return_capacity = API_CAPACITY_NONE};
    need.action = TC_SLICE_LIT(ACCESS_SERVICE ":Scan");
    need.items = &items;
    if (table == NULL)
        return access_is_root(a);
    return access__would_allow(a, need,
                               &(struct access_table){need.table, table->descriptor, table});
}

static bool may_view_cluster(struct access_request *a) {
    const struct access_need need = {.action = TC_SLICE_LIT(VIEW_CLUSTER),
                                     .resource = TC_SLICE_LIT("*")};
    return access__would_allow(a, need, &(struct access_table){0});
}

void access_console_respond(struct access_request *a, struct route_table *table) {
    TC_ASSERT(a->req->op->op == API_OP_CONSOLE && a->is_declared && a->denied == NULL);
    struct tc_buf *out = a->req->out;
    json_begin(out);
    json_add_string(out, "Arn", access__principal(a, a->caller));
    if (a->needs && a->needs->uses_record) {
        json_add_bool(out, "MayScan", may_scan(a, table));
        json_add_bool(out, "MayViewCluster", may_view_cluster(a));
    }
    json_close(out, "}");
}
