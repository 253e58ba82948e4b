#include "replicator/global/task.h"

#include <stdarg.h>
#include <stdio.h>

void global__set_problem(struct global_task *t, const char *format, ...) {
    va_list args;
    va_start(args, format);
    (void)vsnprintf(t->problem, sizeof t->problem, format, args);
    va_end(args);
}

tc_err global__reject(struct global_task *t, Tercet__Pb__RegionReply *reply,
                      Tercet__Pb__RegionFault fault, const char *format, ...) {
    char text[sizeof t->problem];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    reply->fault = fault;
    reply->problem = proto_arena_text(&t->arena, tc_slice_str(text));
    return TC_OK;
}

tc_err global__pause(struct global_task *t, uint64_t ms) {
    return t->env->pause(t->user, ms) ? TC_OK
                                      : GLOBAL_FAIL(t, TC_ECLOSED, "the replicator is stopping");
}

/* ---- system records */

static tc_err explain_catalog(struct global_task *t, tc_err err) {
    if (err != TC_OK)
        global__set_problem(t, "cannot use the system tables: %s", tc_err_text(err));
    return err;
}

tc_err global__read_records(struct global_task *t, const char *kind, const char *first,
                            const char *last, struct catalog_records *ret_records) {
    return explain_catalog(
        t, t->catalog.read(t->catalog.user, kind, first, last, &t->arena, ret_records));
}

tc_err global__get_record(struct global_task *t, const char *kind, const char *name,
                          struct system_record *ret_record) {
    struct catalog_records found = {0};
    *ret_record = (struct system_record){.kind = tc_slice_str(kind),
                                         .name = tc_arena_dup(&t->arena, tc_slice_str(name))};
    TC_TRY(global__read_records(t, kind, name, name, &found));
    if (found.count > 0) {
        ret_record->version = found.at[0].version;
        ret_record->data = found.at[0].data;
    }
    return TC_OK;
}

tc_err global__put_record(struct global_task *t, struct system_record *record, uint64_t version,
                          const ProtobufCMessage *message) {
    struct system_record next = *record;
    next.version = version;
    next.data = proto_arena_pack(&t->arena, message);
    TC_TRY(explain_catalog(t, t->catalog.write(t->catalog.user, &next, record->version)));
    *record = next;
    return TC_OK;
}

tc_err global__update_record(struct global_task *t, struct system_record *record,
                             const ProtobufCMessage *message) {
    if (tc_slice_eq(record->data, proto_arena_pack(&t->arena, message)))
        return TC_OK;
    return global__put_record(t, record, record->version + 1, message);
}

tc_err global__delete_record(struct global_task *t, const char *kind,
                             const struct system_record *record) {
    if (record->version == 0)
        return TC_OK;
    return explain_catalog(t,
                           t->catalog.remove(t->catalog.user, kind, record->name, record->version));
}

/* ---- calls */

static void on_region_reply(void *arg, tc_err err, const Tercet__Pb__RegionReply *reply) {
    struct global_call *call = arg;
    struct global_task *t = call->task;
    call->err = err == TC_OK && reply == NULL ? TC_ECORRUPT : err;
    if (call->err == TC_OK)
        call->reply = proto_arena_copy(&t->arena, &reply->base);
    else if (reply && reply->problem[0])
        call->problem = proto_arena_text(&t->arena, tc_slice_str(reply->problem));
    else
        call->problem = tc_err_text(call->err);
    call->done = true;
    t->env->resume(t->user);
}

static void on_group_reply(void *arg, tc_err err, const Tercet__Pb__GroupReply *reply) {
    Tercet__Pb__RegionReply wrapped = TERCET__PB__REGION_REPLY__INIT;
    wrapped.group = (Tercet__Pb__GroupReply *)(uintptr_t)reply;
    on_region_reply(arg, err, reply ? &wrapped : NULL);
}

void global__start_call(struct global_task *t, const char *region,
                        const Tercet__Pb__RegionRequest *request, uint32_t deadline_ms,
                        struct global_call *call) {
    const struct global_env *env = &t->service->env;
    *call = (struct global_call){.task = t};
    env->call_region(env->user, region, request, deadline_ms, on_region_reply, call);
}

void global__await_call(struct global_call *call) {
    while (!call->done)
        call->task->env->suspend(call->task->user);
}

tc_err global__call_region(struct global_task *t, const char *region,
                           const Tercet__Pb__RegionRequest *request, uint32_t deadline_ms,
                           Tercet__Pb__RegionReply *ret_reply) {
    struct global_call call;
    global__start_call(t, region, request, deadline_ms, &call);
    global__await_call(&call);
    if (call.err != TC_OK)
        return GLOBAL_FAIL(t, call.err, "the request to region %s failed: %s", region,
                           call.problem);
    *ret_reply = *call.reply;
    ret_reply->checksum = 0; /* it was verified, and the caller may change and forward the copy */
    return TC_OK;
}

tc_err global__call_group(struct global_task *t, uint64_t table_id,
                          const Tercet__Pb__GroupRequest *request,
                          Tercet__Pb__GroupReply **ret_reply) {
    const struct global_env *env = &t->service->env;
    struct global_call call = {.task = t};
    env->call_group(env->user, table_id, request, on_group_reply, &call);
    global__await_call(&call);
    if (call.err != TC_OK)
        return GLOBAL_FAIL(t, call.err, "a request to a partition failed: %s", call.problem);
    *ret_reply = call.reply->group;
    return TC_OK;
}
