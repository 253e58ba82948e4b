/* The tables that have point-in-time recovery, with the result of their last test restore. Damaged
 * windows are urgent. */
#include "base/map.h"
#include "console/views/list.h"
#include "console/views/record_list.h"
#include "proto/recovery.pb-c.h"
#include "schema/recovery.h"

/* list->user maps the names of WindowCheck records to their messages. */
static void add_check(struct record_list *list, const char *name, const void *message) {
    (void)tc_map_put(list->user, tc_slice_str(name), (void *)(uintptr_t)message);
}

static const Tercet__Pb__WindowCheck *check_of(struct record_list *list, uint64_t table_id) {
    const void *check = tc_map_get(list->user, tc_slice_str(record_list_id_name(list, table_id)));
    return check ? check
                 : proto_arena_new(list->view->arena, &tercet__pb__window_check__descriptor);
}

static void add_window(struct record_list *list, const char *name, const void *message) {
    const Tercet__Pb__TableDescriptor *d = message;
    if (!d->recovery || !record_list_selects(list, name))
        return;
    const bool damaged = check_of(list, d->table_id)->damage[0] != 0;
    record_list_add(list, (struct record_row){.urgent = damaged, .name = name, .value = d});
}

static tc_err emit_window(struct record_list *list, const struct record_row *row) {
    const Tercet__Pb__TableDescriptor *d = row->value;
    const Tercet__Pb__WindowCheck *check = check_of(list, d->table_id);
    emit_text("table", d->name);
    emit_uint("fromMs", schema_window_start_ms(d, list->now_ms));
    emit_uint("days", d->recovery_days);
    emit_uint("verifiedMs", check->verified_ms);
    emit_text("damage", check->damage);
    return TC_OK;
}

static tc_err add_all_windows(struct record_list *list) {
    TC_TRY(record_list_visit(list, SYSTEM_KIND_WINDOW, &tercet__pb__window_check__descriptor,
                             add_check));
    return record_list_visit(list, SYSTEM_KIND_TABLE, &tercet__pb__table_descriptor__descriptor,
                             add_window);
}

static tc_err add_one_window(struct record_list *list, const char *name) {
    const void *table = NULL, *check = NULL;
    TC_TRY(record_list_get(list, SYSTEM_KIND_TABLE, name, &tercet__pb__table_descriptor__descriptor,
                           &table));
    const Tercet__Pb__TableDescriptor *d = table;
    const char *id = record_list_id_name(list, d->table_id);
    TC_TRY(record_list_get(list, SYSTEM_KIND_WINDOW, id, &tercet__pb__window_check__descriptor,
                           &check));
    add_check(list, id, check);
    add_window(list, name, d);
    return TC_OK;
}

tc_err view_recovery_windows(struct view *v) {
    struct tc_map checks = {0};
    struct record_list list = record_list_begin(v);
    list.user = &checks;
    tc_err err = v->table ? add_one_window(&list, v->table) : add_all_windows(&list);
    if (err == TC_OK)
        err = record_list_emit(&list, emit_window);
    tc_map_deinit(&checks);
    return err;
}

tc_err view_table_recovery_window(struct view *v) {
    return view_recovery_windows(v);
}
