/* Fill tickets ensure that no Fill request of an earlier worker is applied after those of its
 * successor.
 *
 * A partition's leader accepts only its newest ticket. A worker gets a ticket first and confirms
 * its job's record afterwards. A successor increments the version of that record before it requests
 * a ticket, so either the confirmation fails or the successor's ticket is the newer one.
 */
#include "jobs/runner/runner_private.h"
#include "proto/bytes.h"

enum {
    CALL_MS = 10000,
};

static tc_err request_ticket(struct jobs *j, const char *addr, uint64_t group_id,
                             uint64_t *ret_ticket) {
    Tercet__Pb__FillRequest request = TERCET__PB__FILL_REQUEST__INIT;
    struct tc_buf packed = {0}, reply = {0};
    request.group_id = group_id;
    request.new_ticket = true;
    proto_append(&packed, &request.base);
    tc_err err = stop_token_call(j->stop_token, j->config.rpc, addr, "/tercet.Storage/Fill",
                                 tc_buf_slice(&packed), CALL_MS, &reply);
    Tercet__Pb__FillReply *granted =
        err == TC_OK ? tercet__pb__fill_reply__unpack(NULL, reply.len, reply.data) : NULL;
    if (err == TC_OK && granted == NULL)
        err = TC_ECORRUPT;
    *ret_ticket = granted ? granted->ticket : 0;
    if (granted)
        tercet__pb__fill_reply__free_unpacked(granted, NULL);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&reply);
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
