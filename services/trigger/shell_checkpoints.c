#include "shell_checkpoints.h"

#include "env/posix/millis.h"

static tc_err scan_pages(struct api_session *api, struct tc_buf *rows, size_t *skipped) {
    struct tc_slice after = TC_SLICE_EMPTY;
    do {
        trigger_put_scan(&api->request, after);
        TC_TRY(api_request(api, "Scan"));
        tc_err err =
            trigger_parse_scan(tc_buf_slice(&api->call.http.response), rows, skipped, &after);
        TC_TRY(api_check_parsed(api->context, &api->call, err));
    } while (after.len > 0);
    return TC_OK;
}

tc_err checkpoints_scan(struct api_session *api, struct trigger_watch *watch) {
    struct tc_buf rows = {0};
    size_t skipped = 0;
    tc_err err = scan_pages(api, &rows, &skipped);
    if (err == TC_OK || err == TC_ENOTFOUND)
        trigger_watch_rows(watch, &rows, posix_mono_ms());
    if (skipped > 0)
        DAEMON_ERROR(api->context->log,
                     "the checkpoint table has malformed items; delete them: table=%s count=%zu",
                     TRIGGER_TABLE, skipped);
    tc_buf_deinit(&rows);
    return err;
}

tc_err checkpoints_create_table(struct api_session *api) {
    trigger_put_create_table(&api->request);
    tc_err err = api_request(api, "CreateTable");
    if (err == TC_OK)
        DAEMON_INFO(api->context->log, "created the checkpoint table: table=%s", TRIGGER_TABLE);
    return err == TC_EEXISTS ? TC_OK : err;
}

tc_err checkpoints_write_heartbeat(struct api_session *api) {
    const struct trigger_lease lease = {.token = context_random(), .owner = api->context->owner};
    const struct trigger_key key = trigger_heartbeat_key(lease.owner);
    trigger_put_save(&api->request, &key, &lease, /* expected= */ NULL);
    return api_request(api, "PutItem");
}

tc_err checkpoints_delete(struct api_session *api, const struct trigger_key *key) {
    trigger_put_delete(&api->request, key);
    return api_request(api, "DeleteItem");
}
