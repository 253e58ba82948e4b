#include "cluster/status/monitor.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "env/posix/millis.h"

enum {
    PERIOD_MIN_MS = 15000,
    PERIOD_PER_DAEMON_MS = 500,
    PROBLEM_SPEEDUP = 5,
};

/* Expect all daemons and stores, with the result of a ping in `err`. Returns a hash of it all. */
static uint64_t ping_all(struct roster *roster, struct status *s) {
    struct roster_members members = roster_list(roster, /* role= */ NULL, &s->arena);
    for (size_t i = 0; i < members.count; i++) {
        const struct roster_member *one = &members.at[i];
        if (strcmp(one->role, ROSTER_STORES) == 0) {
            status_expect_store(s, one->address);
        } else {
            status_expect(s, one->role, one->node, one->zone, one->address);
            s->is_complete = true;
        }
    }
    members.count = s->daemon_count; /* a store may also be listed as a daemon */
    for (size_t i = 0; i < members.count; i++)
        members.at[i] = (struct roster_member){.address = s->daemons[i].address};
    roster_ping(roster, members);
    uint64_t hash = 0;
    for (size_t i = 0; i < members.count; i++) {
        s->daemons[i].err = members.at[i].err;
        hash = tc_hash64(tc_slice_str(members.at[i].address), hash + (members.at[i].err == TC_OK));
    }
    return hash;
}

static void check_listing(struct roster *roster, struct status *s) {
    static const struct status_advice unusable = {
        "", "Correct the file that the console's --daemons-file names.",
        "docs/operating/console.md"};
    const char *problem = roster_problem(roster, &s->arena);
    if (problem[0])
        status_add(s, true, &unusable, "%s", problem);
}

void monitor_update(struct monitor *m) {
    struct status s = {.is_local = m->is_local,
                       .is_console = true,
                       .deployment = m->deployment,
                       .certificate_end_s = m->certificate_end_s};
    uint64_t hash = ping_all(m->roster, &s);
    if (hash == m->responses_hash && posix_mono_ms() < m->expires_ms) {
        status_deinit(&s);
        return;
    }
    check_listing(m->roster, &s);
    status_request_reports(&s, m->rpc, ROSTER_DEADLINE_MS);
    status_check(&s);
    uint64_t period_ms = max_u64(PERIOD_MIN_MS, s.daemon_count * PERIOD_PER_DAEMON_MS);
    status_deinit(&m->status);
    m->status = s;
    m->summary = status_summarize(&m->status);
    m->responses_hash = hash;
    m->expires_ms = posix_mono_ms() + period_ms / (status_problem_count(&s) ? PROBLEM_SPEEDUP : 1);
}
