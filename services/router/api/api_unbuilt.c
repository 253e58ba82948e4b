#include "router/api/api_unbuilt.h"

#include "base/assert.h"
#include "router/api/api.h"

#define MODEL_SHAPE(rows, name)                                                                    \
    {rows, sizeof(rows) / sizeof(rows)[0], sizeof(struct api_unbuilt_input), name}
#include "router/api/api_model.inc"

#define NO_2017                                                                                    \
    "DynamoDB global tables version 2017.11.29 is not supported. Use version 2019.11.21: "         \
    "UpdateTable with ReplicaUpdates, and DescribeTable."
#define NO_GLOBAL "Global table not found: Global table with name: '$' does not exist. " NO_2017

static const struct api_unbuilt rows[] = {
    {"CreateGlobalTable", API_VALIDATION, NO_2017, &model_CreateGlobalTableInput},
    {"DescribeGlobalTable", API_GLOBAL_TABLE_NOT_FOUND, NO_GLOBAL, &model_DescribeGlobalTableInput},
    {"DescribeGlobalTableSettings", API_GLOBAL_TABLE_NOT_FOUND, NO_GLOBAL,
     &model_DescribeGlobalTableSettingsInput},
    {"ListGlobalTables", API_OK, "{\"GlobalTables\":[]}", &model_ListGlobalTablesInput},
    {"UpdateGlobalTable", API_GLOBAL_TABLE_NOT_FOUND, NO_GLOBAL, &model_UpdateGlobalTableInput},
    {"UpdateGlobalTableSettings", API_GLOBAL_TABLE_NOT_FOUND, NO_GLOBAL,
     &model_UpdateGlobalTableSettingsInput},
};

const struct api_unbuilt *api_unbuilt_find(const char *op_name) {
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (strcmp(rows[i].name, op_name) == 0)
            return &rows[i];
    return NULL;
}

const char *api_unbuilt_summary(const struct api_unbuilt *u) {
    if (u->error == API_OK)
        return "empty";
    return api_error_name(u->error);
}

static void expand_template(struct tc_buf *out, const char *text, const struct api_request *req) {
    const struct api_unbuilt_input *in = req->input;
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '$')
            tc_buf_append_slice(out, in->resource);
        else
            tc_buf_append_u8(out, (uint8_t)*at);
    }
}

static void fail_with_template(struct api_request *req, enum api_error error, const char *text) {
    struct tc_buf message = {0};
    expand_template(&message, text, req);
    api_fail_with(req, error, tc_buf_slice(&message), TC_SLICE_EMPTY);
    tc_buf_deinit(&message);
}

static void complete_with_template(struct api_request *req, const char *text) {
    expand_template(req->out, text, req);
    api_complete(req);
}

void api_unbuilt_respond(struct api_request *req) {
    const struct api_unbuilt *u = api_unbuilt_find(req->op->name);
    TC_ASSERT(u != NULL);
    if (u->error != API_OK)
        fail_with_template(req, u->error, u->text);
    else
        complete_with_template(req, u->text);
}
