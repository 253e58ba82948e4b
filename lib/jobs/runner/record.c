/* Conditional writes of a job's record. */
#include "jobs/runner/jobs_private.h"
#include "proto/bytes.h"

enum {
    ADVANCE_TRIES_MAX = 10,
    ADVANCE_PAUSE_MS = 200,
};

tc_err jobs__write(struct jobs *j, struct job_record *r, const ProtobufCMessage *message) {
    struct tc_buf data = {0};
    proto_append(&data, message);
    const struct system_record record = {tc_slice_str(r->kind), r->name, r->version + 1,
                                         tc_buf_slice(&data)};
    tc_err err = catalog_write(&j->catalog, &record, r->version);
    r->version += err == TC_OK;
    tc_buf_deinit(&data);
    return err;
}

/* Succeed if the record holds the result of an earlier try, whose response was lost. */
static tc_err adopt_own_write(struct jobs *j, struct job_record *r,
                              const ProtobufCMessage *message) {
    struct tc_arena arena = {0};
    struct tc_buf data = {0};
    struct system_record found;
    proto_append(&data, message);
    tc_err err = catalog_get(&j->catalog, r->kind, r->name, &arena, &found);
    if (err == TC_OK &&
        (found.version != r->version + 1 || !tc_slice_eq(found.data, tc_buf_slice(&data))))
        err = TC_ESTALE;
    r->version += err == TC_OK;
    tc_buf_deinit(&data);
    tc_arena_deinit(&arena);
    return err;
}

tc_err jobs__advance(struct jobs *j, struct job_record *r, const ProtobufCMessage *message) {
    for (int tries = 1;; tries++) {
        tc_err err = jobs__write(j, r, message);
        if (err == TC_ESTALE)
            err = adopt_own_write(j, r, message);
        if (err == TC_OK || err == TC_ESTALE || tc_err_class(err) == TC_CLASS_NONE ||
            tries == ADVANCE_TRIES_MAX)
            return err;
        if (!j->env.pause(j->env.user, ADVANCE_PAUSE_MS))
            return TC_ECLOSED;
    }
}

tc_err jobs__delete(struct jobs *j, const struct job_record *r) {
    return catalog_delete(&j->catalog, r->kind, r->name, r->version);
}
