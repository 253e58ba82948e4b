#include "core/reshape/reshape.h"

#include "base/assert.h"

#include <stddef.h>

static struct reshape_action make_action(enum reshape_action_type type, uint32_t index) {
    return (struct reshape_action){.type = type, .index = index, .waits = ""};
}

static struct reshape_action enter_step(enum reshape_step step) {
    struct reshape_action a = make_action(RESHAPE_ENTER, 0);
    a.step = step;
    return a;
}

static struct reshape_action with_reason(struct reshape_action a, const char *text) {
    a.waits = text;
    return a;
}

static struct reshape_action wait_for(const char *text) {
    return with_reason(make_action(RESHAPE_WAIT, 0), text);
}

/* ---- before any change */

static struct reshape_action next_when_asked(const struct reshape_view *v) {
    for (uint32_t i = 0; i < v->parent_count; i++)
        if (!v->parents[i].led)
            return wait_for("an affected group has no reachable leader: start its nodes");
    if (!v->table_serves)
        return wait_for("the table is being created");
    if (!v->reserved)
        return make_action(RESHAPE_RESERVE, 0);
    return enter_step(v->kind == RESHAPE_MERGE ? RESHAPE_ALIGNING : RESHAPE_MAKING);
}

/* ---- a merge, before the MERGE entry is requested */

static struct reshape_action next_when_aligning(const struct reshape_view *v) {
    if (v->parents[1].sealed) /* the seal was requested before the membership changed */
        return enter_step(RESHAPE_MAKING);
    if (!v->parents[0].led || !v->parents[1].led)
        return wait_for("one of the groups has no reachable leader: start its nodes");
    if (v->moving)
        return wait_for("moving a replica to the other group's nodes: see `tercet heal`");
    return v->aligned ? enter_step(RESHAPE_SEALING) : make_action(RESHAPE_MOVE, 1);
}

static struct reshape_action next_when_sealing(const struct reshape_view *v) {
    if (v->parents[1].sealed)
        return enter_step(RESHAPE_MAKING);
    if (!v->parents[0].led || !v->parents[1].led)
        return wait_for("one of the groups has no reachable leader: start its nodes");
    return v->aligned ? make_action(RESHAPE_SEAL, 1) : enter_step(RESHAPE_ALIGNING);
}

/* The right group is sealed and cannot move, so bring the left group to its nodes. */
static struct reshape_action move_left_parent(const struct reshape_view *v) {
    if (!v->quorum_covered)
        return v->moving ? wait_for("moving a replica of the left group to the right group's nodes")
                         : make_action(RESHAPE_MOVE, 0);
    return make_action(RESHAPE_TRANSFER, 0);
}

/* ---- creating the children */

static bool is_durable(const struct reshape_group *g) {
    return g->led && g->durable * 2 > g->members;
}

/* `tercet recover` may roll a parent back to before a sealing entry that this operation has already
 * seen. The step that logs the entry is then repeated with the same IDs. */
static bool lost_its_seal(const struct reshape_view *v, uint32_t parent) {
    for (uint32_t i = 0; i < v->child_count; i++)
        if (v->children[i].holders > 0)
            return false;
    return v->parents[parent].led && !v->parents[parent].sealed;
}

static struct reshape_action next_when_making(const struct reshape_view *v) {
    bool durable = true;
    for (uint32_t i = 0; i < v->child_count; i++)
        durable = durable && is_durable(&v->children[i]);
    if (durable)
        return enter_step(RESHAPE_RECORDING);
    if (v->kind == RESHAPE_MERGE && !v->parents[0].sealed && lost_its_seal(v, 1))
        return enter_step(RESHAPE_SEALING);
    bool covered = v->kind == RESHAPE_SPLIT || v->parents[0].sealed ||
                   (v->leader_covered && v->quorum_covered);
    if (v->parents[0].led)
        return covered ? make_action(RESHAPE_ASK, 0) : move_left_parent(v);
    return wait_for("the parent and at least one new group have no reachable leader");
}

/* Recording a child needs its leader, which reports the current members. */
static struct reshape_action next_when_recording(const struct reshape_view *v) {
    bool listed = true;
    if (lost_its_seal(v, 0))
        return enter_step(RESHAPE_MAKING);
    for (uint32_t i = 0; i < v->child_count; i++) {
        if (!v->children[i].recorded)
            return v->children[i].led ? make_action(RESHAPE_RECORD_CHILD, i)
                                      : wait_for("a new group has no reachable leader");
        listed = listed && v->children[i].listed;
    }
    for (uint32_t i = 0; i < v->parent_count; i++)
        listed = listed && !v->parents[i].listed;
    return listed ? enter_step(RESHAPE_RETIRING) : make_action(RESHAPE_RECORD_TABLE, 0);
}

/* ---- retiring the parents */

static bool has_all_replicas(const struct reshape_group *g) {
    bool retired = !g->recorded && g->holders == 0; /* the child was itself split or merged */
    return retired || (g->led && g->members > 0 && g->present == g->members);
}

static bool children_are_complete(const struct reshape_view *v) {
    for (uint32_t i = 0; i < v->child_count; i++)
        if (!has_all_replicas(&v->children[i]))
            return false;
    return true;
}

/* Without its record, a parent's leaderless replica is deleted as soon as its node returns. */
static bool may_orphan_parents(const struct reshape_view *v) {
    for (uint32_t i = 0; i < v->parent_count; i++)
        if (v->parents[i].hidden)
            return false;
    return children_are_complete(v);
}

static struct reshape_action delete_copies(const struct reshape_view *v, uint32_t index) {
    struct reshape_action a = make_action(RESHAPE_DELETE_COPIES, index);
    a.sole = v->parents[index].holders == 1 && v->nodes_answer;
    return with_reason(a,
                       "a store is keeping the parent for client retries or until it is archived");
}

/* A store knows only whether it needs a parent itself. A store that restarts before its child is
 * built also needs the parent's quorum, so all stores keep the parent until then. */
static struct reshape_action next_when_retiring(const struct reshape_view *v) {
    if (v->children[0].listed && lost_its_seal(v, 0))
        return enter_step(RESHAPE_MAKING);
    for (uint32_t i = 0; i < v->parent_count; i++) {
        if (v->parents[i].holders == 0)
            continue;
        if (v->step_age_ms < RESHAPE_REPEAT_MS)
            return wait_for("keeping the parent for 30 s for client retries");
        if (!children_are_complete(v))
            return wait_for("a new group is missing a replica, which may have to be copied "
                            "from the parent");
        return delete_copies(v, i);
    }
    if (!v->nodes_answer && !may_orphan_parents(v))
        return wait_for("an unreachable storage node may still hold a replica of the parent");
    for (uint32_t i = 0; i < v->parent_count; i++)
        if (v->parents[i].recorded)
            return make_action(RESHAPE_FORGET_PARENT, i);
    return enter_step(RESHAPE_DONE);
}

/* ---- closed operations */

/* If the table was deleted, remove any child record that was written after the deletion. Until
 * then, the table's stream needs those records to find the children's logs. */
static struct reshape_action next_when_closed(const struct reshape_view *v) {
    if (v->table_deleting)
        return wait_for("");
    for (uint32_t i = 0; v->table_goes && i < v->child_count; i++)
        if (v->children[i].recorded)
            return make_action(RESHAPE_FORGET_CHILD, i);
    return v->step_age_ms >= RESHAPE_KEEP_MS ? make_action(RESHAPE_FORGET, 0) : wait_for("");
}

struct reshape_action reshape_next(const struct reshape_view *v) {
    TC_ASSERT(v->parent_count <= RESHAPE_PARENTS_MAX && v->child_count <= RESHAPE_CHILDREN_MAX);
    TC_ASSERT(v->parent_count == (v->kind == RESHAPE_MERGE ? 2u : 1u));
    if (v->table_goes && !reshape_is_closed(v->step))
        return with_reason(enter_step(RESHAPE_REFUSED), "the table is being deleted");
    switch (v->step) {
    case RESHAPE_ASKED:
        return next_when_asked(v);
    case RESHAPE_MAKING:
        return next_when_making(v);
    case RESHAPE_RECORDING:
        return next_when_recording(v);
    case RESHAPE_RETIRING:
        return next_when_retiring(v);
    case RESHAPE_DONE:
    case RESHAPE_REFUSED:
        return next_when_closed(v);
    case RESHAPE_ALIGNING:
        return next_when_aligning(v);
    case RESHAPE_SEALING:
        return next_when_sealing(v);
    case RESHAPE_STEPS:
        break;
    }
    return wait_for("this autoadmin is too old to know the operation's current step: upgrade it");
}

void reshape_did(struct reshape_view *v, const struct reshape_action *a) {
    switch (a->type) {
    case RESHAPE_RESERVE:
        v->reserved = true;
        break;
    case RESHAPE_ENTER:
        v->step = a->step;
        v->step_age_ms = 0;
        break;
    case RESHAPE_RECORD_CHILD:
        v->children[a->index].recorded = true;
        break;
    case RESHAPE_RECORD_TABLE:
        for (uint32_t i = 0; i < v->parent_count; i++)
            v->parents[i].listed = false;
        for (uint32_t i = 0; i < v->child_count; i++)
            v->children[i].listed = true;
        break;
    case RESHAPE_FORGET_PARENT:
        v->parents[a->index].recorded = false;
        break;
    case RESHAPE_FORGET_CHILD:
        v->children[a->index].recorded = false;
        break;
    case RESHAPE_WAIT:
    case RESHAPE_ASK:
    case RESHAPE_SEAL:
    case RESHAPE_MOVE:
    case RESHAPE_TRANSFER:
    case RESHAPE_DELETE_COPIES:
    case RESHAPE_FORGET:
        break;
    }
}

uint64_t reshape_age_ms(uint64_t since_ms, uint64_t now_ms) {
    const uint64_t apart_ms = 5000; /* tolerated clock skew between two autoadmins */
    if (now_ms >= since_ms)
        return now_ms - since_ms;
    return since_ms - now_ms <= apart_ms ? 0 : UINT64_MAX;
}

/* A leader derives these errors from committed state, so no later leader can decide differently. */
const char *reshape_refusal(tc_err err) {
    if (err == TC_EINVAL)
        return "the key is not inside the group's range, or the groups are not adjacent: see "
               "`tercet "
               "partitions`";
    return err == TC_EEXISTS ? "the group has already been split or merged differently" : NULL;
}

bool reshape_is_closed(enum reshape_step step) {
    return step == RESHAPE_DONE || step == RESHAPE_REFUSED;
}

bool reshape_is_urgent(enum reshape_step step) {
    return !reshape_is_closed(step) && step != RESHAPE_RETIRING;
}

const char *reshape_step_name(enum reshape_step step) {
    static const char *const names[] = {"asked",     "aligning", "sealing", "making",
                                        "recording", "retiring", "done",    "refused"};
    static_assert(sizeof names / sizeof names[0] == RESHAPE_STEPS, "one name for each step");
    return (unsigned)step < RESHAPE_STEPS ? names[step] : "unknown";
}
