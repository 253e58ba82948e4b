#include "shell_orders.h"

#include "proto/arena.h"
#include "shell_orders_private.h"
#include "shell_shards.h"

#include <inttypes.h>

enum {
    ACTIONS_PER_ROUND_MAX = 16,
    NOTE_AFTER_MS = 2000, /* a shorter wait is not worth recording in the catalog */
};

/* ---- the records */

/* Returns false if the record is not understood. It is then not executed, and stays in the catalog
 * for the operator (`tercet orders`). */
static bool unpack_order(struct shell_view *v, struct shell_order *o,
                         const struct system_record *r) {
    const Tercet__Pb__ReshapeOrder *m =
        proto_arena_unpack(&v->arena, &tercet__pb__reshape_order__descriptor, r->data);
    if (m == NULL)
        return false;
    bool merge = m->kind == TERCET__PB__RESHAPE_KIND__RESHAPE_MERGE;
    bool known = (unsigned)m->kind <= (unsigned)RESHAPE_MERGE &&
                 m->n_parents == (merge ? 2u : 1u) && m->n_children <= RESHAPE_CHILDREN_MAX &&
                 (unsigned)m->step < (unsigned)RESHAPE_STEPS;
    if (!known)
        return false;
    *o = (struct shell_order){.message = *m, .name = r->name, .version = r->version};
    for (size_t i = 0; i < m->n_children; i++)
        o->children[i] = m->children[i];
    o->message.children = o->children;
    return true;
}

static void note_in_snapshot(const struct shell_orders *o, struct shell_view *v) {
    uint64_t *open = shell_view_alloc(v, o->count * RESHAPE_PARENTS_MAX, sizeof *open);
    uint64_t *refused = shell_view_alloc(v, o->count * RESHAPE_PARENTS_MAX, sizeof *refused);
    uint32_t open_count = 0, refused_count = 0;
    for (size_t i = 0; i < o->count; i++) {
        const Tercet__Pb__ReshapeOrder *m = &o->at[i].message;
        for (size_t k = 0; k < m->n_parents; k++)
            if (!reshape_is_closed((enum reshape_step)m->step))
                open[open_count++] = m->parents[k];
            else if ((enum reshape_step)m->step == RESHAPE_REFUSED)
                refused[refused_count++] = m->parents[k];
    }
    v->snapshot.reshaped = open;
    v->snapshot.reshaped_count = open_count;
    v->snapshot.refused = refused;
    v->snapshot.refused_count = refused_count;
}

/* A closed operation may have left a record behind if its table is gone. */
static void ask_for_focus(struct model *m, const Tercet__Pb__ReshapeOrder *order) {
    enum reshape_step step = (enum reshape_step)order->step;
    struct model_table *t = model_table(m, order->table_id);
    if (t && reshape_is_urgent(step))
        model_hurry(m, t);
    else if (t == NULL || !reshape_is_closed(step))
        model_watch(m, order->table_id);
}

void shell_orders_read(struct shell_orders *o, struct shell_view *v) {
    size_t count = 0;
    const struct system_record *records = model_list(v->model, MODEL_RESHAPE, &v->arena, &count);
    *o = (struct shell_orders){.at = shell_view_alloc(v, count, sizeof *o->at)};
    for (size_t i = 0; i < count; i++) {
        struct shell_order *order = &o->at[o->count];
        if (!unpack_order(v, order, &records[i]))
            continue;
        o->count++;
        enum reshape_step step = (enum reshape_step)order->message.step;
        o->open_count += !reshape_is_closed(step);
        o->urgent = o->urgent || reshape_is_urgent(step);
        ask_for_focus(v->model, &order->message);
    }
    note_in_snapshot(o, v);
}

/* ---- one operation */

/* Record why the operation is waiting, once it has waited for a while and only if the reason has
 * changed. */
static void record_wait_reason(struct shell_order *o, struct catalog *c, uint64_t age_ms,
                               const char *text) {
    if (age_ms < NOTE_AFTER_MS || strcmp(o->message.waits, text) == 0)
        return;
    o->message.waits = (char *)(uintptr_t)text;
    /* If the write fails, the next round retries it. */
    TC_IGNORE(shell_order_write(o, c));
}

static bool needs_new_view(enum reshape_action_type type) {
    return type == RESHAPE_ASK || type == RESHAPE_SEAL || type == RESHAPE_MOVE ||
           type == RESHAPE_TRANSFER || type == RESHAPE_DELETE_COPIES;
}

static const char *action_name(enum reshape_action_type type) {
    static const char *const names[] = {
        [RESHAPE_WAIT] = "wait",
        [RESHAPE_RESERVE] = "reserve",
        [RESHAPE_ENTER] = "enter",
        [RESHAPE_ASK] = "ask",
        [RESHAPE_SEAL] = "seal",
        [RESHAPE_MOVE] = "move",
        [RESHAPE_TRANSFER] = "transfer",
        [RESHAPE_RECORD_CHILD] = "record_child",
        [RESHAPE_RECORD_TABLE] = "record_table",
        [RESHAPE_DELETE_COPIES] = "delete_copies",
        [RESHAPE_FORGET_PARENT] = "forget_parent",
        [RESHAPE_FORGET_CHILD] = "forget_child",
        [RESHAPE_FORGET] = "forget",
    };
    return names[type];
}

static void log_action(const struct shell_order *o, struct daemon_log *log,
                       const struct reshape_action *a, tc_err err) {
    if (err == TC_OK)
        DAEMON_INFO(log, "split or merge step completed: gid=%llu action=%s step=%s",
                    (unsigned long long)o->message.parents[0], action_name(a->type),
                    reshape_step_name((enum reshape_step)o->message.step));
    else
        DAEMON_DEBUG(log, "split or merge step will be retried: gid=%llu action=%s err=%s",
                     (unsigned long long)o->message.parents[0], action_name(a->type),
                     tc_err_name(err));
}

static void record_event(const Tercet__Pb__ReshapeOrder *m, struct events *events) {
    if (m->n_parents == 1 && m->n_children == 2)
        events_record(events, EVENT_SPLIT, /* node= */ "",
                      "Group %" PRIu64 " was split into groups %" PRIu64 " and %" PRIu64 ".",
                      m->parents[0], m->children[0], m->children[1]);
    else if (m->n_parents == 2 && m->n_children == 1)
        events_record(events, EVENT_MERGE, /* node= */ "",
                      "Groups %" PRIu64 " and %" PRIu64 " were merged into group %" PRIu64 ".",
                      m->parents[0], m->parents[1], m->children[0]);
}

/* Return why the action's error ends the operation, or NULL. */
static const char *refusal_of(enum reshape_action_type type, tc_err err) {
    if (type == RESHAPE_RESERVE && err == TC_ELIMIT)
        return SHELL_SHARDS_REFUSAL;
    return type == RESHAPE_ASK || type == RESHAPE_SEAL ? reshape_refusal(err) : NULL;
}

/* The operation was refused permanently, before anything was created. */
static void end_refused(struct shell_order *o, struct catalog *c, const struct shell_view *v,
                        const char *why) {
    struct reshape_action a = {.type = RESHAPE_ENTER, .step = RESHAPE_REFUSED, .waits = why};
    TC_IGNORE(shell_order_act(o, c, v, &a)); /* on failure, a later round is refused again */
}

static void advance_order(struct shell_order *o, struct catalog *c, const struct shell_view *v,
                          struct daemon_log *log, struct events *events, uint32_t *done,
                          uint32_t *failed) {
    struct reshape_view seen = shell_order_observe(o, v);
    for (int i = 0; i < ACTIONS_PER_ROUND_MAX; i++) {
        struct reshape_action a = reshape_next(&seen);
        tc_err err = a.type == RESHAPE_WAIT ? TC_OK : shell_order_act(o, c, v, &a);
        const char *refusal = refusal_of(a.type, err);
        if (a.type != RESHAPE_WAIT)
            log_action(o, log, &a, err);
        if (a.type == RESHAPE_ENTER && a.step == RESHAPE_RECORDING && err == TC_OK)
            record_event(&o->message, events);
        if (refusal)
            end_refused(o, c, v, refusal);
        else if (a.type == RESHAPE_WAIT || needs_new_view(a.type) || err != TC_OK)
            record_wait_reason(o, c, seen.step_age_ms,
                               err != TC_OK && a.type != RESHAPE_DELETE_COPIES ? tc_err_text(err)
                                                                               : a.waits);
        *done += a.type != RESHAPE_WAIT && err == TC_OK;
        *failed += err != TC_OK;
        if (a.type == RESHAPE_WAIT || a.type == RESHAPE_FORGET || needs_new_view(a.type) ||
            err != TC_OK)
            return;
        reshape_did(&seen, &a);
    }
}

/* Return true if the view has everything on which the operation's next step depends. */
static bool is_in_view(const struct shell_order *o, const struct shell_view *v) {
    const struct model_table *t = model_table(v->model, o->message.table_id);
    return t == NULL || reshape_is_closed((enum reshape_step)o->message.step) ||
           (t->focus_at != 0 && v->focus.tables[t->focus_at - 1].whole);
}

void shell_orders_step(struct shell_orders *o, struct catalog *c, const struct shell_view *v,
                       struct daemon_log *log, struct events *events, uint32_t *ret_done,
                       uint32_t *ret_failed) {
    *ret_done = *ret_failed = 0;
    for (size_t i = 0; i < o->count; i++)
        if (is_in_view(&o->at[i], v))
            advance_order(&o->at[i], c, v, log, events, ret_done, ret_failed);
}
