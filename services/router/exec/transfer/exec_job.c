/* Describes and lists exports and imports. NextToken is the id of the last record in hexadecimal,
 * padded with zeros. */
#include "router/exec/transfer/exec_job.h"

#include "base/ascii.h"
#include "base/encode.h"

#include <stdio.h>

enum {
    ID_BYTES_MAX = API_IMPORT_TOKEN_BYTES_MIN / 2,
};

Tercet__Pb__DataFormat exec__stored_format(unsigned format) {
    return format == API_FORMAT_CSV   ? TERCET__PB__DATA_FORMAT__DATA_CSV
           : format == API_FORMAT_ION ? TERCET__PB__DATA_FORMAT__DATA_ION
                                      : TERCET__PB__DATA_FORMAT__DATA_DYNAMODB_JSON;
}

unsigned exec__api_format(Tercet__Pb__DataFormat format) {
    return format == TERCET__PB__DATA_FORMAT__DATA_CSV   ? API_FORMAT_CSV
           : format == TERCET__PB__DATA_FORMAT__DATA_ION ? API_FORMAT_ION
                                                         : API_FORMAT_DYNAMODB_JSON;
}

struct tc_slice exec__job_status(Tercet__Pb__JobState state) {
    return state == TERCET__PB__JOB_STATE__JOB_DONE     ? TC_SLICE_LIT("COMPLETED")
           : state == TERCET__PB__JOB_STATE__JOB_FAILED ? TC_SLICE_LIT("FAILED")
                                                        : TC_SLICE_LIT("IN_PROGRESS");
}

bool exec__job_matches(const Tercet__Pb__TableDescriptor *d, const struct tc_slice *table) {
    return table == NULL || tc_slice_eq(*table, tc_slice_str(d->name));
}

static void on_job_read(struct exec_op *op, const struct api_arn *arn,
                        const struct system_record *found) {
    const struct exec_job_type *type = op->state;
    const struct api_arn_only *in = op->req->input;
    if (found && type->write(op, found, &arn->table, /* summary= */ false))
        exec__complete(op);
    else
        exec__fail(op, type->not_found, "%s%.*s", type->not_found_text, TC_SLICE_ARGS(in->arn));
}

void exec__describe_job(struct exec_op *op, const struct exec_job_type *type) {
    const struct api_arn_only *in = op->req->input;
    op->state = (void *)(uintptr_t)type;
    exec__record_by_arn(op, type->kind, in->arn, on_job_read);
}

static bool list_job(struct exec_op *op, const struct system_record *record) {
    const struct exec_job_type *type = op->state;
    const struct api_list_jobs *in = op->req->input;
    const struct tc_slice table = api_arn_name(in->table_arn);
    return type->write(op, record, in->table_arn.data ? &table : NULL, /* summary= */ true);
}

static void finish_job_list(struct exec_op *op, struct tc_slice last) {
    char token[API_IMPORT_TOKEN_BYTES_MIN + 1] = "";
    if (last.len > 0 && last.len <= ID_BYTES_MAX) {
        memset(token, '0', sizeof token - 1);
        tc_hex_encode(last, token);
    }
    api_write_jobs_end(op->req->out, tc_slice_str(token));
    exec__complete(op);
}

/* Decode the record id in a NextToken. Returns false if the token is invalid. */
static bool read_token(struct exec_op *op, struct tc_slice token, struct tc_slice *ret_id) {
    uint8_t *id = tc_arena_calloc(op->req->arena, ID_BYTES_MAX, 1);
    TC_ASSERT(id != NULL);
    if (token.len != API_IMPORT_TOKEN_BYTES_MIN || !tc_hex_decode(token, id))
        return false;
    for (size_t i = 0; i < token.len; i++)
        if (token.data[i] != tc_ascii_lower(token.data[i]))
            return false;
    const uint8_t *end = memchr(id, 0, ID_BYTES_MAX);
    *ret_id = tc_slice(id, end ? (size_t)(end - id) : ID_BYTES_MAX);
    return ret_id->len > 0;
}

void exec__list_jobs(struct exec_op *op, const struct exec_job_type *type) {
    const struct api_list_jobs *in = op->req->input;
    struct tc_slice after = TC_SLICE_EMPTY;
    if (in->token.data && !read_token(op, in->token, &after)) {
        exec__fail(op, API_VALIDATION, "Invalid NextToken");
        return;
    }
    op->state = (void *)(uintptr_t)type;
    api_write_jobs_begin(op->req->out, type->list_member);
    exec__records_list(op,
                       &(struct exec_records){
                           .kind = type->kind,
                           .newest_first = true,
                           .after = after,
                           .wanted = in->limit.set ? (size_t)in->limit.value : API_LIST_JOBS_MAX,
                           .show = list_job,
                           .end = finish_job_list,
                       });
}
