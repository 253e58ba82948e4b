#include "restore/recovery/recover_plan.h"

#include "base/encode.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "engine/store/lost_quorum_text.h"
#include "engine/store/state_text.h"
#include "engine/system/system.h"
#include "env/posix/millis.h"
#include "proto/bytes.h"
#include "restore/recovery/reporter.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ARCHIVE_PATIENCE_MS = 5000, /* how long to wait for the end of the archive to be known */
    ARCHIVE_PAUSE_MS = 100,
};

#define PLAN_SEED 0x7465726365740101u

/* ---- surviving and lost members */

const Tercet__Pb__NodeInfoReply *recover_report_of(const struct cluster *c, struct tc_slice store) {
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] && tc_slice_eq(proto_slice(c->reports[i]->store_uuid), store))
            return c->reports[i];
    return NULL;
}

static bool is_named(const struct recover_options *o, const Tercet__Pb__Member *m) {
    char hex[2 * QUORUM_UUID_BYTES + 1] = "";
    tc_hex_encode(tc_slice(m->store_uuid.data, min_u64(m->store_uuid.len, QUORUM_UUID_BYTES)), hex);
    for (size_t i = 0; i < o->lost_count; i++)
        if (strcmp(o->lost[i], m->node) == 0 || strcmp(o->lost[i], hex) == 0)
            return true;
    return false;
}

bool recover_is_fenced(const Tercet__Pb__ReplicaInfo *r) {
    return r && strstr(r->state, STORE_FENCED_TEXT) != NULL;
}

static bool has_lost_promises(const Tercet__Pb__ReplicaInfo *r) {
    return strstr(r->state, STORE_LOST_TEXT) != NULL;
}

/* Return the member's replica as its node reports it, or NULL if it cannot vote. */
static const Tercet__Pb__ReplicaInfo *replica_of(const struct cluster *c, uint64_t group_id,
                                                 const Tercet__Pb__Member *m, size_t *ret_node) {
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *n = c->reports[i];
        if (n == NULL || !tc_slice_eq(proto_slice(n->store_uuid), proto_slice(m->store_uuid)))
            continue;
        const Tercet__Pb__ReplicaInfo *r = groups_reported(n, group_id);
        *ret_node = i;
        const bool votes = r && !recover_is_fenced(r) && !has_lost_promises(r);
        return votes && r->replica_id == m->replica_id ? r : NULL;
    }
    return NULL;
}

bool recover_has_quorum(const struct cluster *c, uint64_t group_id,
                        const Tercet__Pb__Partition *p) {
    size_t responding = 0, node = 0;
    for (size_t i = 0; i < p->n_members; i++)
        responding += replica_of(c, group_id, p->members[i], &node) != NULL;
    return 2 * responding > p->n_members;
}

/* Log replicas can form a quorum, but none of them can lead. */
static bool has_voter_with_data(const struct cluster *c, uint64_t group_id,
                                const Tercet__Pb__Partition *p) {
    size_t node = 0;
    for (size_t i = 0; i < p->n_members; i++) {
        const Tercet__Pb__ReplicaInfo *r = replica_of(c, group_id, p->members[i], &node);
        if (r && strcmp(r->state, "log") != 0)
            return true;
    }
    return false;
}

/* ---- the best surviving replica */

static bool is_newer(const Tercet__Pb__RecoverReply *a, const Tercet__Pb__RecoverReply *b) {
    if (b == NULL || a->last_ballot != b->last_ballot)
        return b == NULL || a->last_ballot > b->last_ballot;
    return a->last > b->last;
}

static void consider_replica(struct cluster *c, struct recover_group *g, size_t node) {
    Tercet__Pb__RecoverReply *reply = NULL;
    tc_err err = recover_call(c, g, node, /* apply= */ NULL, &reply);
    if (err == TC_EUNSUPPORTED)
        snprintf(g->why_not, sizeof g->why_not, "%s runs a version that does not support recovery",
                 c->reports[node]->node);
    if (reply == NULL)
        return;
    if (is_newer(reply, g->reply)) {
        Tercet__Pb__RecoverReply *older = g->reply;
        g->reply = reply;
        g->node = node;
        reply = older;
    }
    if (reply)
        tercet__pb__recover_reply__free_unpacked(reply, NULL);
}

/* Compare all intact replicas. The newest one also knows the current voters. */
static void find_best_replica(struct cluster *c, struct recover_group *g) {
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__ReplicaInfo *r =
            c->reports[i] ? groups_reported(c->reports[i], g->group->group_id) : NULL;
        if (r && (strcmp(r->state, "ok") == 0 || strncmp(r->state, "stalled", 7) == 0))
            consider_replica(c, g, i);
    }
}

static const Tercet__Pb__Partition *voters_of(const struct recover_group *g) {
    bool known = g->reply && g->reply->voters && g->reply->voters->n_members > 0;
    return known ? g->reply->voters : g->group->members;
}

/* The groups that the catalog lists. They are read only when a plan needs them. */
struct listed_groups {
    const struct groups *groups;
    bool is_read;
    struct recover_listing ids;
};

static bool contains(const struct tc_buf *group_ids, uint64_t group_id) {
    for (size_t at = 0; at < group_ids->len; at += sizeof group_id)
        if (memcmp(group_ids->data + at, &group_id, sizeof group_id) == 0)
            return true;
    return false;
}

/* Autoadmin creates the missing replicas of a new group until that group has started. */
static bool is_listed(struct cluster *c, struct listed_groups *l, uint64_t group_id,
                      bool has_started) {
    if (group_id == SYSTEM_GID) /* it never ends, and the catalog is unreadable without it */
        return has_started;
    if (!l->is_read)
        recover_list_groups(c, l->groups, &l->ids);
    l->is_read = true;
    return contains(&l->ids.active, group_id) ||
           (has_started && contains(&l->ids.changing, group_id));
}

/* Return true if the node has no usable replica of the group, or only a learner that was to
 * replace m. */
static bool lacks_replica(const Tercet__Pb__NodeInfoReply *n, uint64_t group_id,
                          const Tercet__Pb__Member *m) {
    const Tercet__Pb__ReplicaInfo *r = groups_reported(n, group_id);
    return r == NULL || has_lost_promises(r) ||
           (r->replica_id != m->replica_id && group_kind_of(r) == GROUP_LEARNER);
}

/* Members that were removed have no replica either. Return true if the best replica may be one of
 * them, left behind by a group that continues on other nodes. The archive would show that. */
static bool may_have_moved(const struct cluster *c, const struct recover_options *o,
                           const struct recover_group *g) {
    if (g->reply == NULL)
        return false;
    if (g->reply->partition && g->group->members->epoch > g->reply->partition->epoch)
        return true;
    if (!o->without_archive && g->reply->archive != TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_NONE)
        return false;
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] == NULL)
            return true;
    return false;
}

/* Return false if member m, whose node responds, may lack its replica only because the group is
 * being created or has ended. */
static bool is_in_use(struct cluster *c, struct listed_groups *listed,
                      const struct recover_group *g, const Tercet__Pb__Member *m) {
    const uint64_t group_id = g->group->group_id;
    const bool has_started = (g->reply && g->reply->last > 0) || g->group->members->epoch > 1;
    if (is_listed(c, listed, group_id, has_started))
        return true;
    /* The catalog lists a parent until its children serve. A node builds them from the parent. */
    const Tercet__Pb__ReplicaInfo *best =
        g->reply ? groups_reported(c->reports[g->node], group_id) : NULL;
    return best && best->parent_group_id != 0 &&
           is_listed(c, listed, best->parent_group_id, /* has_started= */ true) &&
           lacks_replica(recover_report_of(c, proto_slice(m->store_uuid)), best->parent_group_id,
                         m);
}

/* A node that responds without the replica was down when the group was created, or was rolled back
 * to an earlier time. Only a group in use, or a child of a group that was just recovered, may
 * continue without such a member. */
static void classify_absent(struct cluster *c, const struct recover_options *o,
                            struct listed_groups *listed, struct recover_group *g,
                            const Tercet__Pb__Member *m) {
    const char *why = NULL;
    if (may_have_moved(c, o, g))
        why = "the group may have moved to other nodes: start all nodes, or use the archive";
    else if (!o->checked && !is_in_use(c, listed, g, m))
        why = "the catalog does not list the group as active: recover the other groups first";
    if (why == NULL && g->lost_count < QUORUM_VOTERS_MAX) {
        g->lost[g->lost_count++] = m->replica_id;
        g->absent[g->absent_count++] = recover_report_of(c, proto_slice(m->store_uuid))->node;
    } else if (why && g->why_not[0] == 0) {
        snprintf(g->why_not, sizeof g->why_not, "%s has no replica, and %s", m->node, why);
    }
}

static void require_restore(struct recover_group *g, const char *why) {
    g->needs_restore = true;
    snprintf(g->why_not, sizeof g->why_not,
             "%s: restore it from the archive with --into NODE --group %" PRIu64, why,
             g->group->group_id);
}

static void classify_members(struct cluster *c, const struct recover_options *o,
                             struct listed_groups *listed, struct recover_group *g) {
    const Tercet__Pb__Partition *p = voters_of(g);
    for (size_t i = 0; i < p->n_members; i++) {
        const Tercet__Pb__Member *m = p->members[i];
        size_t node = 0;
        if (replica_of(c, g->group->group_id, m, &node))
            continue;
        const Tercet__Pb__NodeInfoReply *n = recover_report_of(c, proto_slice(m->store_uuid));
        if (n && recover_is_fenced(groups_reported(n, g->group->group_id)))
            snprintf(g->why_not, sizeof g->why_not,
                     "%s is fenced after a rollback: see docs/runbooks/rolled-back.md", m->node);
        else if (n && lacks_replica(n, g->group->group_id, m))
            classify_absent(c, o, listed, g, m);
        else if (is_named(o, m) && g->lost_count < QUORUM_VOTERS_MAX)
            g->lost[g->lost_count++] = m->replica_id;
        else if (g->why_not[0] == 0)
            snprintf(g->why_not, sizeof g->why_not,
                     "%s is unreachable: start it, or declare its disk lost with --lost %s",
                     m->node, m->node);
    }
    if (g->reply == NULL && g->why_not[0] == 0)
        require_restore(g, "no intact replica is left");
}

/* ---- the end of the archive */

static bool waits_for_archive(const struct recover_group *g) {
    return g->reply && g->reply->archive == TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_ASKED &&
           g->reply->waits[0] == 0;
}

static void refresh_reply(struct cluster *c, struct recover_group *g) {
    Tercet__Pb__RecoverReply *reply = NULL;
    if (recover_call(c, g, g->node, /* apply= */ NULL, &reply) != TC_OK)
        return;
    tercet__pb__recover_reply__free_unpacked(g->reply, NULL);
    g->reply = reply;
}

static void wait_for_archive(struct cluster *c, struct recover_plan *p) {
    uint64_t until_ms = posix_mono_ms() + ARCHIVE_PATIENCE_MS;
    for (bool waits = true; waits && posix_mono_ms() < until_ms;) {
        waits = false;
        posix_sleep_ms(ARCHIVE_PAUSE_MS);
        for (size_t i = 0; i < p->count; i++) {
            if (waits_for_archive(&p->at[i]))
                refresh_reply(c, &p->at[i]);
            waits = waits || waits_for_archive(&p->at[i]);
        }
    }
}

static void check_archive(const struct recover_options *o, struct recover_group *g) {
    if (g->reply == NULL || g->reply->archive != TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_ASKED ||
        o->without_archive || g->why_not[0])
        return;
    if (strcmp(g->reply->waits, LOST_QUORUM_FOREIGN_TEXT) == 0)
        snprintf(g->why_not, sizeof g->why_not,
                 "%s: correct the archiver's --archive, or recover with --without-archive",
                 g->reply->waits);
    else
        snprintf(g->why_not, sizeof g->why_not,
                 "%s: start the archiver, or discard the entries that only the archive has with "
                 "--without-archive",
                 g->reply->waits[0] ? g->reply->waits : "the archiver does not respond");
}

/* Check whether the replica can continue from its own log together with the archive. */
static void check_replica(const struct recover_options *o, struct recover_group *g) {
    if (g->reply == NULL || g->reply->archive != TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_END ||
        g->reply->waits[0] == 0 || g->why_not[0])
        return;
    if (strcmp(g->reply->waits, LOST_QUORUM_CONFLICT_TEXT) != 0)
        require_restore(g, g->reply->waits);
    else if (!o->without_archive)
        snprintf(g->why_not, sizeof g->why_not,
                 "%s: --without-archive discards them in all groups; read "
                 "docs/runbooks/rolled-back.md first",
                 g->reply->waits);
}

/* The node's report includes what the archive would add. */
static void leave_archive_out(struct recover_group *g) {
    if (g->reply == NULL || !g->reply->archive_ahead)
        return;
    g->reply->archive_ahead = false;
    g->reply->complete_ms = 0;
}

/* ---- the plan */

static void append_plan_facts(struct tc_buf *b, const struct recover_group *g) {
    tc_buf_append_u64(b, g->group->group_id);
    for (size_t i = 0; i < g->lost_count; i++)
        tc_buf_append_u32(b, g->lost[i]);
    tc_buf_append_u8(b, g->why_not[0] != 0);
    if (g->reply == NULL)
        return;
    tc_buf_append_u64(b, g->reply->last_chain);
    tc_buf_append_u64(b, g->reply->last);
    tc_buf_append_u64(b, g->reply->archived);
    tc_buf_append_u64(b, g->reply->archived_chain);
}

static uint64_t plan_id_of(const struct recover_plan *p, const struct recover_options *o) {
    struct tc_buf b = {0};
    tc_buf_append_u8(&b, o->without_archive);
    for (size_t i = 0; i < p->count; i++)
        append_plan_facts(&b, &p->at[i]);
    uint64_t id = tc_hash64(tc_buf_slice(&b), PLAN_SEED) >> 32;
    tc_buf_deinit(&b);
    return id;
}

/* Reject a name that belongs to no member, which is a typo, and a disk that is still reachable. */
static bool check_lost(struct cluster *c, const struct recover_plan *p,
                       const struct recover_options *o) {
    for (size_t i = 0; i < o->lost_count; i++) {
        struct recover_options one = {.lost = &o->lost[i], .lost_count = 1};
        const Tercet__Pb__Member *found = NULL;
        uint64_t group_id = 0;
        for (size_t k = 0; k < p->count && found == NULL; k++) {
            const Tercet__Pb__Partition *members = voters_of(&p->at[k]);
            for (size_t m = 0; m < members->n_members && found == NULL; m++)
                if (is_named(&one, members->members[m]))
                    found = members->members[m];
            group_id = p->at[k].group->group_id;
        }
        const char *why = found == NULL ? "no group without a quorum has a member there"
                          : recover_report_of(c, proto_slice(found->store_uuid))
                              ? "the node responds, so its disk is not lost"
                          : recover_is_reached(c, group_id, found)
                              ? "another storage node reaches it, so its disk is not lost"
                              : NULL;
        if (why) {
            recovery_error(o->reporter, "--lost %s: %s", o->lost[i], why);
            return false;
        }
    }
    return true;
}

/* Find the groups with too few responding voters. A group that is merely holding an election is
 * not among them. */
static void find_groups(struct cluster *c, const struct groups *g, struct recover_plan *p) {
    for (size_t i = 0; p->at && i < g->count; i++) {
        const struct group *group = &g->at[i];
        struct recover_group found = {.group = group, .node = SIZE_MAX};
        if (group->leader && recover_has_quorum(c, group->group_id, group->members))
            continue;
        find_best_replica(c, &found);
        if (!recover_has_quorum(c, group->group_id, voters_of(&found)) ||
            (found.reply == NULL && !has_voter_with_data(c, group->group_id, group->members)))
            p->at[p->count++] = found;
        else if (found.reply)
            tercet__pb__recover_reply__free_unpacked(found.reply, NULL);
    }
}

bool recover_plan_make(struct cluster *c, const struct groups *g, const struct recover_options *o,
                       struct recover_plan *ret_plan) {
    *ret_plan = (struct recover_plan){.at = calloc(g->count + 1, sizeof *ret_plan->at)};
    find_groups(c, g, ret_plan);
    if (!o->checked && ret_plan->count > 0 && !check_lost(c, ret_plan, o))
        return false;
    struct listed_groups listed = {.groups = g};
    for (size_t i = 0; i < ret_plan->count; i++)
        classify_members(c, o, &listed, &ret_plan->at[i]);
    recover_listing_deinit(&listed.ids);
    wait_for_archive(c, ret_plan);
    for (size_t i = 0; i < ret_plan->count; i++) {
        check_archive(o, &ret_plan->at[i]);
        check_replica(o, &ret_plan->at[i]);
        if (o->without_archive)
            leave_archive_out(&ret_plan->at[i]);
    }
    ret_plan->id = plan_id_of(ret_plan, o);
    return true;
}

bool recover_plan_possible(const struct recover_plan *p) {
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0])
            return false;
    return p->count > 0;
}

uint64_t recover_oldest_ms(const struct recover_plan *p) {
    uint64_t oldest = UINT64_MAX;
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].reply && p->at[i].reply->complete_ms < oldest)
            oldest = p->at[i].reply->complete_ms;
    return oldest == UINT64_MAX ? 0 : oldest;
}

bool recover_has_archive(const struct recover_plan *p) {
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].reply && p->at[i].reply->archive != TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_NONE)
            return true;
    return false;
}

void recover_plan_free(struct recover_plan *p) {
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].reply)
            tercet__pb__recover_reply__free_unpacked(p->at[i].reply, NULL);
    free(p->at);
    *p = (struct recover_plan){0};
}
