#include "scrub/run/run_private.h"

#include <stdio.h>

static void report_bad_page(struct scrub_run *p, const struct scrub_run_replica *r,
                            const Tercet__Pb__BadPage *bad) {
    Tercet__Pb__ScrubFinding *f = scrub__add_finding(p, "pages", r->name, "page %llu: %s",
                                                     (unsigned long long)bad->page, bad->what);
    if (f == NULL)
        return;
    f->page = bad->page;
    f->is_range = true;
    f->key = scrub__dup_bytes(tc_slice(bad->start.data, bad->start.len));
    f->end = scrub__dup_bytes(tc_slice(bad->end.data, bad->end.len));
}

static tc_err scrub_replica(struct scrub_run *p, const struct scrub_run_replica *r) {
    Tercet__Pb__ScrubPagesRequest request = TERCET__PB__SCRUB_PAGES_REQUEST__INIT;
    request.group_id = p->group_id;
    Tercet__Pb__ScrubPagesReply *reply;
    tc_err err = proto_call_scrub_pages(scrub_target(p->env, r->addr, p->env->pages_deadline_ms),
                                        &request, &reply);
    if (reply && (err == TC_OK || err == TC_ECORRUPT)) {
        p->out->pages += reply->pages;
        for (size_t i = 0; i < reply->n_bad; i++)
            report_bad_page(p, r, reply->bad[i]);
        if (err == TC_ECORRUPT && reply->n_bad == 0)
            scrub__add_finding(
                p, "pages", r->name,
                "all pages are intact, but their items do not match the stored content checksums");
        err = TC_OK;
    }
    tercet__pb__scrub_pages_reply__free_unpacked(reply, NULL);
    return err;
}

void scrub__check_pages(struct scrub_run *p) {
    char missing[256] = "";
    for (size_t i = 0; i < p->replica_count; i++) {
        const struct scrub_run_replica *r = &p->replica[i];
        if (r->info && strncmp(r->info->state, "damaged", 7) == 0)
            scrub__add_finding(p, "pages", r->name, "the node reports: %s", r->info->state);
        tc_err err = scrub_replica(p, r);
        bool may_be_deleted = err == TC_ENOTFOUND || err == TC_EBUSY || err == TC_ECLOSED;
        p->replica_moved |= may_be_deleted && r->has_vector;
        if (err != TC_OK && missing[0] == 0)
            (void)snprintf(missing, sizeof missing, "%s: %s", r->name, tc_err_text(err));
    }
    size_t count = scrub__count_findings(p, "pages");
    if (count > 0)
        scrub__set_check(p, "pages", TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED, "%zu findings", count);
    else if (missing[0] != 0)
        scrub__set_check(p, "pages", TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN, "%s", missing);
    else
        scrub__set_check(p, "pages", TERCET__PB__SCRUB_STATE__SCRUB_CLEAN, "%llu pages read",
                         (unsigned long long)p->out->pages);
}
