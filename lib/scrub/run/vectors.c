#include "scrub/run/run_private.h"

#include <inttypes.h>
#include <stdio.h>

#define CLEAN   TERCET__PB__SCRUB_STATE__SCRUB_CLEAN
#define DAMAGED TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED
#define NOT_RUN TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN

/* Only the leader can log a scrub marker, so try every replica. Return TC_ENOTLEADER if all
 * responded and none is the leader. A leader that resigns before the marker is committed responds
 * with TC_EUNKNOWN. */
static tc_err request_marker(struct scrub_run *p) {
    Tercet__Pb__ScrubMarkRequest request = TERCET__PB__SCRUB_MARK_REQUEST__INIT;
    request.group_id = p->group_id;
    request.unhurried = p->is_quick;
    tc_err err = TC_ENOTLEADER;
    for (size_t i = 0; i < p->replica_count && p->index == 0; i++) {
        Tercet__Pb__ScrubMarkReply *mark;
        tc_err one = proto_call_scrub_mark(
            scrub_target(p->env, p->replica[i].addr, SCRUB_DEADLINE_MS), &request, &mark);
        err = one == TC_ENOTLEADER || one == TC_EUNKNOWN ? err : one;
        p->index = mark ? mark->index : 0;
        tercet__pb__scrub_mark_reply__free_unpacked(mark, NULL);
    }
    return err;
}

/* Return how long to retry after err. A leader that has just started is busy until it knows the
 * cluster's time. A healthy group has no leader for a few disk syncs during a leadership transfer.
 */
static uint32_t marker_wait_ms(const struct scrub_run *p, tc_err err) {
    if (err == TC_EBUSY)
        return SCRUB_DEADLINE_MS;
    return err == TC_ENOTLEADER ? p->env->election_wait_ms : 0;
}

tc_err scrub__log_marker(struct scrub_run *p) {
    tc_err err = request_marker(p);
    for (uint32_t waited_ms = 0; waited_ms < marker_wait_ms(p, err); waited_ms += SCRUB_POLL_MS) {
        if (!p->env->pause(p->env->user, SCRUB_POLL_MS))
            return TC_ECLOSED;
        err = request_marker(p);
    }
    return err == TC_ENOTLEADER ? TC_EUNAVAILABLE : err;
}

static tc_err request_vector(struct scrub_run *p, struct scrub_run_replica *r) {
    Tercet__Pb__ScrubVectorRequest request = TERCET__PB__SCRUB_VECTOR_REQUEST__INIT;
    Tercet__Pb__ScrubVectorReply *v;
    request.group_id = p->group_id;
    request.index = p->index;
    TC_TRY(proto_call_scrub_vector(scrub_target(p->env, r->addr, SCRUB_DEADLINE_MS), &request, &v));
    tc_err err = v->n_sums == 2 * BTREE_BUCKET_COUNT ? TC_OK : TC_ECORRUPT;
    if (err == TC_OK) {
        memcpy(r->copy.sums.sum, v->sums, sizeof r->copy.sums.sum);
        r->copy.item_count = v->item_count;
        r->copy.chain = v->chain;
    }
    tercet__pb__scrub_vector_reply__free_unpacked(v, NULL);
    return err;
}

/* Retry for up to apply_wait_ms while the replica has not applied the scrub marker. */
static tc_err fetch_vector(struct scrub_run *p, struct scrub_run_replica *r) {
    tc_err err = request_vector(p, r);
    if (err == TC_EBUSY)
        scrub__report_wait(p, p->env->apply_wait_ms, "%s to apply index %" PRIu64, r->name,
                           p->index);
    for (uint32_t waited_ms = 0; err == TC_EBUSY && waited_ms < p->env->apply_wait_ms &&
                                 p->env->pause(p->env->user, SCRUB_POLL_MS);
         waited_ms += SCRUB_POLL_MS)
        err = request_vector(p, r);
    scrub__report_wait_end(p);
    return err;
}

void scrub__fetch_vectors(struct scrub_run *p) {
    tc_err err = scrub__log_marker(p);
    if (p->index == 0) {
        scrub__set_check(p, "vectors", NOT_RUN, "no leader logged the scrub marker: %s",
                         tc_err_text(err));
        return;
    }
    p->out->index = p->index;
    char missing[256] = "";
    for (size_t i = 0; i < p->replica_count; i++) {
        struct scrub_run_replica *r = &p->replica[i];
        err = fetch_vector(p, r);
        r->has_vector = err == TC_OK;
        p->replica_moved |= err == TC_ENOTFOUND && r->info != NULL;
        if (err != TC_OK && missing[0] == 0)
            (void)snprintf(missing, sizeof missing, "%s: %s", r->name, tc_err_text(err));
    }
    if (missing[0] != 0)
        scrub__set_check(p, "vectors", NOT_RUN, "not all replicas responded; %s", missing);
}

struct copies {
    const struct compare_copy *copy[COMPARE_COPIES_MAX];
    const char *name[COMPARE_COPIES_MAX];
    size_t count;
};

static struct copies list_copies(const struct scrub_run *p, bool with_reference) {
    struct copies panel = {.count = 0};
    for (size_t i = 0; i < p->replica_count; i++) {
        if (!p->replica[i].has_vector)
            continue;
        panel.copy[panel.count] = &p->replica[i].copy;
        panel.name[panel.count++] = p->replica[i].name;
    }
    if (with_reference && p->reference) {
        panel.copy[panel.count] = &p->reference_copy;
        panel.name[panel.count++] = "archive";
    }
    return panel;
}

static void report_bad_copies(struct scrub_run *p, const struct copies *panel,
                              const struct compare_result *v) {
    if (!v->decided) {
        scrub__add_finding(p, p->reference ? "reference" : "vectors", "?",
                           "%zu copies differ in %u of %u buckets at index %" PRIu64
                           " and no majority agrees",
                           panel->count, v->bucket_count, BTREE_BUCKET_COUNT, p->index);
        return;
    }
    for (size_t i = 0; i < panel->count; i++) {
        if (!v->bad[i])
            continue;
        bool reference = p->reference && i + 1 == panel->count;
        scrub__add_finding(p, reference ? "reference" : "vectors", panel->name[i],
                           "differs from the majority of %zu copies at index %" PRIu64
                           ": %s, %u of %u "
                           "buckets, %" PRIu64 " items",
                           panel->count, p->index, v->other_log[i] ? "different log" : "same log",
                           v->bucket_count, BTREE_BUCKET_COUNT, panel->copy[i]->item_count);
    }
}

static void set_comparison_check(struct scrub_run *p, const char *name, bool equal, size_t count) {
    if (!equal)
        scrub__set_check(p, name, DAMAGED, "copies differ at index %" PRIu64, p->index);
    else
        scrub__set_check(p, name, CLEAN, "%zu copies equal at index %" PRIu64, count, p->index);
}

void scrub__compare_vectors(struct scrub_run *p) {
    struct copies live = list_copies(p, false), all = list_copies(p, true);
    struct compare_result v;
    if (live.count == 0)
        return; /* the check already records why it did not run */
    p->out->items = live.copy[0]->item_count;
    compare_copies(live.copy, live.count, &v);
    set_comparison_check(p, "vectors", v.equal, live.count);
    compare_copies(all.copy, all.count, &v);
    p->majority_agrees = v.equal && 2 * live.count > p->replica_count;
    if (p->reference)
        set_comparison_check(p, "reference", v.equal, all.count);
    if (v.equal)
        return;
    report_bad_copies(p, &all, &v);
    scrub__find_differing_keys(p, &v);
}
