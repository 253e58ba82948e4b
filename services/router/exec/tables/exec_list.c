/* ListTables. The cluster's internal tables are hidden. */
#include "router/exec/records/exec_record.h"

static bool list_table(struct exec_op *op, const struct system_record *r) {
    if (tc_slice_has_prefix(r->name, TC_SLICE_LIT(SYSTEM_TABLE_PREFIX)))
        return false;
    api_write_list_tables_name(op->req->out, r->name);
    return true;
}

static void finish_table_list(struct exec_op *op, struct tc_slice last) {
    api_write_list_tables_end(op->req->out, last);
    exec__complete(op);
}

void exec__list_tables(struct exec_op *op) {
    const struct api_list_tables *in = op->req->input;
    api_write_list_tables_begin(op->req->out);
    exec__records_list(op,
                       &(struct exec_records){
                           .kind = SYSTEM_KIND_TABLE,
                           .after = in->start_table_name,
                           .wanted = in->limit.set ? (size_t)in->limit.value : API_LIST_TABLES_MAX,
                           .show = list_table,
                           .end = finish_table_list,
                       });
}
