/* UpdateContributorInsights, DescribeContributorInsights and ListContributorInsights. The table
 * record stores one setting for the table and one for each global index. Leaders do the sampling
 * (engine/store/request/insights.h). */
#include "router/exec/records/exec_record.h"
#include "router/exec/tables/exec_table.h"

#include "engine/system/system.h"
#include "schema/indexes.h"

static_assert((int)API_INSIGHTS_ALL ==
                      (int)TERCET__PB__INSIGHTS_MODE__INSIGHTS_ACCESSED_AND_THROTTLED &&
                  (int)API_INSIGHTS_THROTTLED == (int)TERCET__PB__INSIGHTS_MODE__INSIGHTS_THROTTLED,
              "a mode is written as it was asked for");

/* ---- the record ---- */

static Tercet__Pb__IndexDescriptor *find_index(const Tercet__Pb__TableDescriptor *d,
                                               struct tc_slice name) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (schema_is_gsi(d->indexes[i]) && tc_slice_eq(tc_slice_str(d->indexes[i]->name), name))
            return d->indexes[i];
    return NULL;
}

/* x is NULL for the table itself. */
static struct api_insights_description describe_setting(const Tercet__Pb__TableDescriptor *d,
                                                        const Tercet__Pb__IndexDescriptor *x) {
    struct api_insights_description i = {.table_name = tc_slice_str(d->name),
                                         .mode = (unsigned)d->insights,
                                         .has_sort_key = d->n_keys > 1,
                                         .changed_ms = d->insights_changed_ms};
    if (x) {
        i.index_name = tc_slice_str(x->name);
        i.mode = (unsigned)x->insights;
        i.has_sort_key = x->n_range_keys > 0;
        i.changed_ms = x->insights_changed_ms;
    }
    if (i.mode > API_INSIGHTS_THROTTLED) /* a mode from a newer version */
        i.mode = API_INSIGHTS_ALL;
    return i;
}

#define NO_INDEX "Requested resource not found: Index: %.*s not found"

/* ---- UpdateContributorInsights ---- */

static enum api_error apply_insights_setting(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct api_insights *in = op->req->input;
    Tercet__Pb__IndexDescriptor *x = in->index_name.data ? find_index(d, in->index_name) : NULL;
    if (in->index_name.data && x == NULL)
        return exec__reject(&op->diag, API_RESOURCE_NOT_FOUND, NO_INDEX,
                            TC_SLICE_ARGS(in->index_name));
    unsigned mode = in->mode ? in->mode : API_INSIGHTS_ALL;
    Tercet__Pb__InsightsMode wanted = in->action == API_INSIGHTS_ENABLE
                                          ? (Tercet__Pb__InsightsMode)mode
                                          : TERCET__PB__INSIGHTS_MODE__INSIGHTS_OFF;
    Tercet__Pb__InsightsMode *now = x ? &x->insights : &d->insights;
    if (*now == wanted)
        return API_OK;
    *now = wanted;
    *(x ? &x->insights_changed_ms : &d->insights_changed_ms) = exec_wall_ms(op->exec);
    return API_OK;
}

static void respond_to_update(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    const struct api_insights *in = op->req->input;
    struct api_insights_description i =
        describe_setting(d, in->index_name.data ? find_index(d, in->index_name) : NULL);
    api_write_insights(op->req->out, &i,
                       i.mode         ? "ENABLING"
                       : i.changed_ms ? "DISABLING"
                                      : "DISABLED");
}

void exec__update_insights(struct exec_op *op) {
    const struct api_insights *in = op->req->input;
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .apply = apply_insights_setting,
                                                 .respond = respond_to_update});
}

/* ---- DescribeContributorInsights ---- */

static void on_table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                          const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct api_insights *in = op->req->input;
    (void)partition;
    Tercet__Pb__TableDescriptor *d =
        exec__table_decode(op, EXEC_MISSING_TABLE, in->table_name, err, reply);
    if (d == NULL)
        return;
    const Tercet__Pb__IndexDescriptor *x =
        in->index_name.data ? find_index(d, in->index_name) : NULL;
    if (in->index_name.data && x == NULL) {
        exec__fail(op, API_RESOURCE_NOT_FOUND, NO_INDEX, TC_SLICE_ARGS(in->index_name));
    } else {
        struct api_insights_description i = describe_setting(d, x);
        api_write_insights_description(op->req->out, &i);
        exec__complete(op);
    }
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

void exec__describe_insights(struct exec_op *op) {
    const struct api_insights *in = op->req->input;
    exec__table_read(op, in->table_name, on_table_read);
}

/* ---- ListContributorInsights: enabled entries by table name, each table before its indexes */

struct listing {
    struct exec_walk walk;
    struct tc_buf last;   /* the last entry listed, as TABLE or TABLE/INDEX */
    struct tc_slice from; /* the client's token */
    size_t shown, wanted;
    bool more; /* more entries follow this page */
};

static void free_listing(void *state) {
    struct listing *l = state;
    tc_buf_deinit(&l->last);
}

static void list_entry(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                       const Tercet__Pb__IndexDescriptor *x) {
    struct listing *l = op->state;
    struct api_insights_description i = describe_setting(d, x);
    l->more = l->more || (i.mode && l->shown == l->wanted);
    if (i.mode == 0 || l->more)
        return;
    api_write_insights(op->req->out, &i, "ENABLED");
    tc_buf_clear(&l->last);
    tc_buf_printf(&l->last, "%s%s%s", d->name, x ? "/" : "", x ? x->name : "");
    l->shown++;
}

static const Tercet__Pb__IndexDescriptor *next_index(const Tercet__Pb__TableDescriptor *d,
                                                     struct tc_slice after) {
    const Tercet__Pb__IndexDescriptor *next = NULL;
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        if (schema_is_gsi(x) && tc_slice_cmp(tc_slice_str(x->name), after) > 0 &&
            (next == NULL || strcmp(x->name, next->name) < 0))
            next = x;
    }
    return next;
}

static void list_table(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    struct listing *l = op->state;
    struct tc_slice index = l->from, table = tc_slice_cut(&index, '/');
    int order = tc_slice_cmp(tc_slice_str(d->name), table);
    if (l->from.data && order < 0)
        return;
    if (l->from.data == NULL || order > 0) {
        list_entry(op, d, NULL);
        index = TC_SLICE_EMPTY;
    }
    for (const Tercet__Pb__IndexDescriptor *x = next_index(d, index); x && !l->more;
         x = next_index(d, tc_slice_str(x->name)))
        list_entry(op, d, x);
}

static void finish_listing(struct exec_op *op) {
    struct listing *l = op->state;
    api_write_insights_end(op->req->out, l->more ? tc_buf_slice(&l->last) : TC_SLICE_EMPTY);
    exec__complete(op);
}

static void on_listed_table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                                 const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct api_list_insights *in = op->req->input;
    (void)partition;
    Tercet__Pb__TableDescriptor *d =
        exec__table_decode(op, EXEC_MISSING_TABLE, in->table_name, err, reply);
    if (d == NULL)
        return;
    api_write_insights_begin(op->req->out);
    list_table(op, d);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    finish_listing(op);
}

static tc_err list_record(struct exec_walk *w, const struct system_record *r) {
    const struct listing *l = w->user;
    if (tc_slice_has_prefix(r->name, TC_SLICE_LIT(SYSTEM_TABLE_PREFIX)))
        return TC_OK;
    Tercet__Pb__TableDescriptor *d = route_table_unpack(r->data);
    if (d == NULL)
        return TC_ECORRUPT;
    list_table(w->op, d);
    w->enough = l->more;
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return TC_OK;
}

static void on_walk_done(struct exec_walk *w) {
    finish_listing(w->op);
}

void exec__list_insights(struct exec_op *op) {
    const struct api_list_insights *in = op->req->input;
    struct listing *l = tc_arena_calloc(op->req->arena, 1, sizeof *l);
    TC_ASSERT(l != NULL);
    op->state = l;
    op->free_state = free_listing;
    l->from = in->next_token;
    l->wanted = in->max_results.set && in->max_results.value > 0 ? (size_t)in->max_results.value
                                                                 : API_LIST_INSIGHTS_MAX;
    if (in->table_name.data) {
        exec__table_read(op, in->table_name, on_listed_table_read);
        return;
    }
    api_write_insights_begin(op->req->out);
    l->walk = (struct exec_walk){
        .op = op, .kind = SYSTEM_KIND_TABLE, .user = l, .visit = list_record, .end = on_walk_done};
    exec__records_walk(&l->walk);
}
