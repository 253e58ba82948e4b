/* Fill tickets ensure that no Fill request of an earlier worker is applied after those of its
 * successor.
 *
 * A partition's leader accepts only its newest ticket. A worker gets a ticket first and confirms
 * its job's record afterwards. A successor increments the version of that record before it requests
 * a ticket, so either the confirmation fails or the successor's ticket is the newer one.
 */
#include "jobs/runner/runner_private.h"

enum {
    CALL_MS = 10000,
};

static tc_err request_ticket(struct jobs *j, const char *addr, uint64_t group_id,
                             uint64_t *ret_ticket) {
    Tercet__Pb__FillRequest request = TERCET__PB__FILL_REQUEST__INIT;
    Tercet__Pb__FillReply *granted;
    request.group_id = group_id;
    request.new_ticket = true;
    tc_err err = proto_call_fill(scrub_target(&j->env, addr, CALL_MS), &request, &granted);
    *ret_ticket = granted ? granted->ticket : 0;
    tercet__pb__fill_reply__free_unpacked(granted, NULL);
    return err == TC_EINVAL ? TC_OK : err; /* a leader of release 3817545 has no tickets */
}

static tc_err confirm_record(struct jobs *j) {
    struct tc_arena arena = {0};
    struct system_record found;
    tc_arena_init(&arena, JOBS_ARENA_BYTES);
    tc_err err = catalog_get(&j->catalog, j->record.kind, j->record.name, &arena, &found);
    tc_arena_deinit(&arena);
    if (err != TC_OK || found.version == j->record.version)
        return err;
    pthread_mutex_lock(&j->runner->lock);
    j->lease.lost = true;
    pthread_mutex_unlock(&j->runner->lock);
    return TC_ECLOSED;
}

tc_err jobs__fill_ticket(struct jobs *j, const char *addr, uint64_t group_id,
                         uint64_t *ret_ticket) {
    TC_TRY(request_ticket(j, addr, group_id, ret_ticket));
    return confirm_record(j);
}
