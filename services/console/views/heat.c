/* The views of a table's heatmap tab. Both take `index`, the name of a global index.
 *
 *   heatmap    autoadmin's heat history for the last `minutes`; see Heatmap in proto/heat.proto
 *   hot_keys   the lists of `tercet hot TABLE --json` */
#include "base/assert.h"
#include "cluster/admin/hot_keys.h"
#include "descriptor.h"
#include "list.h"
#include "proto/bytes.h"
#include "proto/heat.pb-c.h"
#include "proto/methods.h"
#include "replicas.h"

enum {
    MINUTE_MS = 60000,
    MINUTES_DEFAULT = 10,
    MINUTES_MAX = 360,
    POSITION_BYTES = 2, /* of a key's hash: enough for an axis */
};

static tc_err find_subject(struct view *v, struct hot_subject *ret_subject) {
    const char *index = form_get(&v->query, "index");
    Tercet__Pb__TableDescriptor *d = NULL;
    TC_TRY(descriptor_read(v, &d));
    if (!hot_keys_find_subject(d, tc_slice_str(index ? index : ""), ret_subject))
        return view_fail(v, TC_ENOTFOUND, "The table has no global index with this name.");
    return TC_OK;
}

/* ---- heatmap */

/* Emit the key's position in the hash space, from 0 to 1, and its text if the caller may see it. */
static void emit_key(const struct view *v, const struct hot_subject *s, ProtobufCBinaryData key) {
    double position = 0;
    for (size_t i = POSITION_BYTES; i-- > 0;)
        position = (position + (i < key.len ? key.data[i] : 0)) / (UINT8_MAX + 1);
    emit_rounded("position", position);
    if (!v->shows_keys)
        return;
    struct tc_buf text = {0};
    hot_keys_append_text(s, proto_slice(key), &text);
    emit_text("key", (char *)text.data);
    tc_buf_deinit(&text);
}

static void emit_band(const Tercet__Pb__HeatBand *band) {
    emit_object(NULL);
    emit_uint("group", band->group_id);
    emit_uint("first_row", band->first_row);
    emit_uint("end_row", band->end_row);
    emit_uint("from_ms", band->from_ms);
    emit_uint("to_ms", band->to_ms);
    emit_array("cells");
    for (size_t i = 0; i < band->n_cells; i++) { /* arrays, because there are thousands */
        const Tercet__Pb__HeatCell *cell = band->cells[i];
        emit_array(NULL);
        emit_uint(NULL, cell->column);
        emit_rounded(NULL, (double)cell->read_units);
        emit_rounded(NULL, (double)cell->write_units);
        emit_rounded(NULL, (double)cell->throttled_by_partition);
        emit_rounded(NULL, (double)cell->throttled_by_node);
        emit_uint(NULL, cell->load_permille);
        emit_end();
    }
    emit_end();
    emit_end();
}

static void emit_event(const struct view *v, const struct hot_subject *s,
                       const Tercet__Pb__HeatEvent *event) {
    static const char *const kinds[] = {
        [TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_SPLIT] = "split",
        [TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_MERGE] = "merge",
        [TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_REFUSAL] = "refusal",
        [TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_HOT_KEY] = "hot_key",
    };
    if ((size_t)event->kind >= sizeof kinds / sizeof *kinds) /* from a newer release */
        return;
    emit_object(NULL);
    emit_text("kind", kinds[event->kind]);
    emit_uint("from_ms", event->from_ms);
    emit_uint("to_ms", event->to_ms);
    emit_uint("row", event->row);
    emit_uint("group", event->group_id);
    emit_text("reason", event->reason);
    emit_uint("permille", event->permille);
    /* The position of a hot key would let the caller check a guess of that key. */
    if (v->shows_keys || event->kind != TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_HOT_KEY)
        emit_key(v, s, event->key);
    emit_end();
}

/* An instance that is cut off from the catalog still serves its history, so take the newest. */
static const Tercet__Pb__Heatmap *request_heatmap(struct view *v, uint64_t table_id,
                                                  uint64_t span_ms) {
    Tercet__Pb__HeatmapRequest request = TERCET__PB__HEATMAP_REQUEST__INIT;
    request.table_id = table_id;
    request.span_ms = span_ms;
    const struct roster_call call = {.method = RPC_AUTOADMIN_HEATMAP,
                                     .request = &request.base,
                                     .reply_type = &tercet__pb__heatmap__descriptor};
    struct roster_members admins = roster_call_role(v->roster, "autoadmin", &call, v->arena);
    const Tercet__Pb__Heatmap *newest = NULL;
    for (size_t i = 0; i < admins.count; i++) {
        const Tercet__Pb__Heatmap *map = admins.at[i].reply;
        if (map && (!newest || map->start_ms + map->span_ms > newest->start_ms + newest->span_ms))
            newest = map;
    }
    return newest;
}

tc_err view_heatmap(struct view *v) {
    struct hot_subject s = {0};
    uint64_t minutes = MINUTES_DEFAULT;
    TC_TRY(view_number(v, "minutes", 1, MINUTES_MAX, &minutes));
    TC_TRY(find_subject(v, &s));
    if (roster_list(v->roster, "autoadmin", v->arena).count == 0)
        return view_fail(v, TC_EUNAVAILABLE,
                         "List the autoadmins in the console's --daemons-file.");
    const Tercet__Pb__Heatmap *map = request_heatmap(v, s.table_id, minutes * MINUTE_MS);
    if (map == NULL)
        return view_fail(v, TC_EUNAVAILABLE,
                         "The active autoadmin, which keeps the heatmap, did not respond. Check on "
                         "the Overview page that it is running and up to date.");
    emit_object(NULL);
    emit_uint("start_ms", map->start_ms);
    emit_uint("column_ms", map->column_ms);
    emit_uint("span_ms", map->span_ms);
    emit_uint("partitions", s.group_count);
    emit_array("rows");
    for (size_t i = 0; i < map->n_rows; i++) {
        emit_object(NULL);
        emit_key(v, &s, map->rows[i]);
        emit_end();
    }
    emit_end();
    emit_array("bands");
    for (size_t i = 0; i < map->n_bands; i++)
        emit_band(map->bands[i]);
    emit_end();
    emit_array("events");
    for (size_t i = 0; i < map->n_events; i++)
        emit_event(v, &s, map->events[i]);
    emit_end();
    emit_end();
    return TC_OK;
}

/* ---- hot keys */

static void emit_sampled_keys(struct view *v, struct hot_subject *s) {
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    request.keys_of = &s->table_id;
    request.n_keys_of = 1;
    request.group_ids = s->group_ids;
    request.n_group_ids = s->group_count;
    const struct roster_members stores = replicas_request(v, &request);
    Tercet__Pb__NodeInfoReply **reports =
        tc_arena_calloc(v->arena, stores.count + 1, sizeof(void *));
    TC_ASSERT(reports != NULL);
    size_t unreachable = 0;
    for (size_t i = 0; i < stores.count; i++) {
        reports[i] = stores.at[i].reply;
        unreachable += reports[i] == NULL;
    }
    emit_uint("unreachable_stores", unreachable);
    hot_keys_emit((struct hot_reports){reports, stores.count}, s);
}

tc_err view_hot_keys(struct view *v) {
    struct hot_subject s = {0};
    TC_TRY(find_subject(v, &s));
    bool enabled = s.mode != TERCET__PB__INSIGHTS_MODE__INSIGHTS_OFF;
    emit_object(NULL);
    emit_bool("enabled", enabled);
    emit_bool("shows_keys", v->shows_keys);
    if (enabled && v->shows_keys && s.group_count > 0)
        emit_sampled_keys(v, &s);
    emit_end();
    return TC_OK;
}
