/* The text of a scrub's progress lines and final advice. No function does I/O. */
#include "scrub_wait.h"

#include <inttypes.h>
#include <string.h>

enum {
    AGAIN_MS = 5000, /* interval between lines when nothing has changed */
};

#define NOT_RUN TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN
#define DAMAGED TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED

static void append_position(const Tercet__Pb__ScrubProgressReply *p, struct tc_buf *out) {
    uint64_t number = p->done < p->total ? p->done + 1 : p->total; /* splits can add groups */
    if (p->group_id == 0)
        tc_buf_append_str(out, "listing the groups on the storage nodes");
    else
        tc_buf_printf(out, "group %" PRIu64 ", %" PRIu64 " of %" PRIu64, p->group_id, number,
                      p->total);
    if (p->waits_for[0])
        tc_buf_printf(out, ": waiting for %s, %" PRIu64 " s so far, %" PRIu64 " s at most",
                      p->waits_for, p->waited_ms / 1000, p->wait_max_ms / 1000);
}

void scrub_report(struct scrub_reporter *t, const Tercet__Pb__ScrubProgressReply *p,
                  uint64_t now_ms, struct tc_buf *out) {
    uint64_t wait_max_ms = p->waits_for[0] ? p->wait_max_ms : 0;
    bool has_changed =
        wait_max_ms > 0 && (wait_max_ms != t->wait_max_ms || p->group_id != t->group_id);
    if (!p->running || !(t->reported_ms == 0 || has_changed || now_ms >= t->reported_ms + AGAIN_MS))
        return;
    *t = (struct scrub_reporter){
        .reported_ms = now_ms, .group_id = p->group_id, .wait_max_ms = wait_max_ms};
    tc_buf_append_str(out, "tercet: ");
    if (!p->demanded)
        tc_buf_append_str(out, "waiting for the scheduled scrub run: ");
    append_position(p, out);
    tc_buf_append_str(out, "\n");
}

/* ---- final advice */

enum subject {
    REPLICAS,
    ARCHIVE,
    REGIONS,
};

static enum subject subject_of(const Tercet__Pb__ScrubCheck *c) {
    if (strcmp(c->name, "regions") == 0)
        return REGIONS;
    return strcmp(c->name, "archive") == 0 || strcmp(c->name, "reference") == 0 ? ARCHIVE
                                                                                : REPLICAS;
}

/* Count the groups that have a check of this subject in this state. *ret_why is the reason of the
 * first match. */
static size_t count_groups(const Tercet__Pb__ScrubRunReply *r, Tercet__Pb__ScrubState state,
                           enum subject subject, const char **ret_why) {
    size_t groups = 0;
    for (size_t i = 0; i < r->n_groups; i++) {
        bool any = false;
        for (size_t k = 0; k < r->groups[i]->n_checks; k++) {
            const Tercet__Pb__ScrubCheck *c = r->groups[i]->checks[k];
            if (c->state != state || subject_of(c) != subject)
                continue;
            *ret_why = groups == 0 && !any ? c->why : *ret_why;
            any = true;
        }
        groups += any;
    }
    return groups;
}

void scrub_advice(const Tercet__Pb__ScrubRunReply *r, const struct deployment *d,
                  struct tc_buf *out) {
    const char *why = "";
    size_t groups = count_groups(r, DAMAGED, REPLICAS, &why);
    if (groups > 0)
        tc_buf_printf(out,
                      "tercet: found damage in %zu of %zu groups; %s "
                      "explains what is repaired automatically\n",
                      groups, r->n_groups,
                      deployment_page(d, "docs/runbooks/damaged-page.md").text);
    groups = count_groups(r, DAMAGED, ARCHIVE, &why);
    if (groups > 0)
        tc_buf_printf(out,
                      "tercet: the archive of %zu of %zu groups is damaged or differs from the "
                      "replicas; restore the named object from another copy\n",
                      groups, r->n_groups);
    groups = count_groups(r, NOT_RUN, ARCHIVE, &why);
    if (groups > 0)
        tc_buf_printf(out,
                      "tercet: %zu of %zu groups were not compared with the archive (%s). Check "
                      "that the archivers are running and can reach the object store "
                      "(%s), then scrub again\n",
                      groups, r->n_groups, why,
                      deployment_page(d, "docs/runbooks/archive-down.md").text);
    groups = count_groups(r, NOT_RUN, REPLICAS, &why);
    if (groups > 0)
        tc_buf_printf(out,
                      "tercet: checks of %zu of %zu groups did not run (%s). Start the unreachable "
                      "nodes (`tercet nodes`), check that each group has a leader (`tercet "
                      "partitions`), then scrub again\n",
                      groups, r->n_groups, why);
    groups = count_groups(r, DAMAGED, REGIONS, &why);
    if (groups > 0)
        tc_buf_printf(out, "tercet: %zu of %zu groups differ from another region; follow %s\n",
                      groups, r->n_groups,
                      deployment_page(d, "docs/runbooks/regions-differ.md").text);
    groups = count_groups(r, NOT_RUN, REGIONS, &why);
    if (groups > 0)
        tc_buf_printf(out,
                      "tercet: %zu of %zu groups were not compared with every region (%s). Check "
                      "the regions with `tercet status`, then scrub again\n",
                      groups, r->n_groups, why);
}
