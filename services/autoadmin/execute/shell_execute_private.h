/* The implementations of the actions, and the helpers that they share. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_EXECUTE_PRIVATE_H
#define TC_SERVICES_AUTOADMIN_SHELL_EXECUTE_PRIVATE_H

#include "core/index/index.h"
#include "shell_execute.h"

#include <protobuf-c/protobuf-c.h>

/* Make one unary call to a storage node and return its error. */
TC_MUST_USE tc_err shell_control(struct catalog *system, uint32_t node, const char *method,
                                 const ProtobufCMessage *message);
/* Write a system record if its current version is `expected`. If `message` is NULL, the record is
 * written without data. */
TC_MUST_USE tc_err shell_write_record(struct catalog *system, const char *kind,
                                      struct tc_slice name, uint64_t version, uint64_t expected,
                                      const ProtobufCMessage *message);

/* A modifiable copy of a table's record. The descriptor and its indexes are shallow copies that
 * point into the view. */
struct shell_table {
    const struct system_record *record;
    Tercet__Pb__TableDescriptor d;
    Tercet__Pb__IndexDescriptor indexes[INDEX_DEFS_MAX];
    Tercet__Pb__IndexDescriptor *list[INDEX_DEFS_MAX];
};
/* Returns TC_ECORRUPT if the record has more indexes than a table can have. */
TC_MUST_USE tc_err shell_table_copy(const struct shell_view *v, size_t table,
                                    struct shell_table *ret_table);
/* Write the copy back. Returns TC_ESTALE if the record has changed since it was read. */
TC_MUST_USE tc_err shell_table_write(struct catalog *system, struct shell_table *t);

/* shell_place.c */
TC_MUST_USE tc_err shell_bootstrap(struct catalog *system, const struct shell_view *v,
                                   const struct plan_action *a);
/* Execute PLAN_PLACE, PLAN_PLACE_INDEX or PLAN_PLACE_MORE. */
TC_MUST_USE tc_err shell_place(struct catalog *system, const struct shell_view *v,
                               struct plan_placer *placer, const struct plan_action *a);

/* shell_index.c */
TC_MUST_USE tc_err shell_set_active(struct catalog *system, const struct shell_view *v,
                                    const struct plan_action *a);
TC_MUST_USE tc_err shell_abandon_table(struct catalog *system, const struct shell_view *v,
                                       const struct plan_action *a);
TC_MUST_USE tc_err shell_backfill(struct catalog *system, const struct shell_view *v,
                                  const struct plan_action *a);
TC_MUST_USE tc_err shell_index_active(struct catalog *system, const struct shell_view *v,
                                      const struct plan_action *a);
TC_MUST_USE tc_err shell_raise_schema(struct catalog *system, const struct shell_view *v,
                                      const struct plan_action *a);
TC_MUST_USE tc_err shell_set_schema(struct catalog *system, const struct shell_view *v,
                                    const struct plan_action *a);
TC_MUST_USE tc_err shell_drop_index(struct catalog *system, const struct shell_view *v,
                                    const struct plan_action *a);
TC_MUST_USE tc_err shell_drop_table(struct catalog *system, const struct shell_view *v,
                                    const struct plan_action *a);
TC_MUST_USE tc_err shell_hide_table(struct catalog *system, const struct shell_view *v,
                                    const struct plan_action *a);
TC_MUST_USE tc_err shell_unplace(struct catalog *system, const struct shell_view *v,
                                 const struct plan_action *a);
TC_MUST_USE tc_err shell_unplace_index(struct catalog *system, const struct shell_view *v,
                                       const struct plan_action *a);
TC_MUST_USE tc_err shell_mark_archived(struct catalog *system, const struct shell_view *v,
                                       const struct plan_action *a);
TC_MUST_USE tc_err shell_forget_groups(struct catalog *system, const struct shell_view *v,
                                       const struct plan_action *a);
TC_MUST_USE tc_err shell_forget_dropped(struct catalog *system, const struct shell_view *v,
                                        const struct plan_action *a);

/* shell_execute_heal.c */
TC_MUST_USE tc_err shell_change_replica(struct catalog *system, const struct shell_view *v,
                                        const struct plan_action *a);
TC_MUST_USE tc_err shell_heal_replica(struct catalog *system, const struct plan_action *a);
TC_MUST_USE tc_err shell_transfer(struct catalog *system, const struct plan_action *a);
TC_MUST_USE tc_err shell_record_members(struct catalog *system, const struct shell_view *v,
                                        const struct plan_action *a);
/* Write a request for a move between two reachable nodes. If asked_ms is 0, the move is optional
 * (plan_order). */
TC_MUST_USE tc_err shell_request_move(struct catalog *system, const struct shell_view *v,
                                      uint64_t group_id, uint32_t from, uint32_t to,
                                      uint64_t asked_ms);
TC_MUST_USE tc_err shell_drop_order(struct catalog *system, const struct shell_view *v,
                                    const struct plan_action *a);

#endif
