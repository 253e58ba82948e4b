#include "router/api/api_unbuilt.h"

#include "base/assert.h"
#include "router/api/api.h"

#define MODEL_SHAPE(rows, name)                                                                    \
    { rows, sizeof(rows) / sizeof(rows)[0], sizeof(struct api_unbuilt_input), name }
#include "router/api/api_model.inc"

#define NO_2017                                                                                    \
    "DynamoDB global tables version 2017.11.29 is not supported. Use version 2019.11.21: "         \
    "UpdateTable with ReplicaUpdates, and DescribeTable."
#define NO_GLOBAL "Global table not found: Global table with name: '$' does not exist. " NO_2017

static const struct api_unbuilt rows[] = {
    {"CreateGlobalTable", API_OK, API_VALIDATION, NO_2017, &model_CreateGlobalTableInput},
    {"DescribeGlobalTable", API_OK, API_GLOBAL_TABLE_NOT_FOUND, NO_GLOBAL,
     &model_DescribeGlobalTableInput},
    {"DescribeGlobalTableSettings", API_OK, API_GLOBAL_TABLE_NOT_FOUND, NO_GLOBAL,
     &model_DescribeGlobalTableSettingsInput},
    {"ListGlobalTables", API_OK, API_OK, "{\"GlobalTables\":[]}", &model_ListGlobalTablesInput},
    {"UpdateGlobalTable", API_OK, API_GLOBAL_TABLE_NOT_FOUND, NO_GLOBAL,
     &model_UpdateGlobalTableInput},
    {"UpdateGlobalTableSettings", API_OK, API_GLOBAL_TABLE_NOT_FOUND, NO_GLOBAL,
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

/* Extract NAME from arn:aws:dynamodb:REGION:ACCOUNT:table/NAME/..., or return a plain name
 * unchanged. */
static struct tc_slice table_of(struct tc_slice resource) {
    static const char mark[] = ":table/";
    if (!tc_slice_has_prefix(resource, TC_SLICE_LIT("arn:")))
        return resource;
    const uint8_t *at = memmem(resource.data, resource.len, mark, sizeof mark - 1);
    if (at == NULL)
        return resource;
    struct tc_slice rest = tc_slice_from(resource, (size_t)(at - resource.data) + sizeof mark - 1);
    return tc_slice_cut(&rest, '/');
}

struct tc_slice api_unbuilt_table(const struct api_request *req) {
    const struct api_unbuilt *u = api_unbuilt_find(req->op->name);
    const struct api_unbuilt_input *in = req->input;
    TC_ASSERT(u != NULL);
    return u->no_table == API_OK ? TC_SLICE_EMPTY : table_of(in->resource);
}

static void expand_template(struct tc_buf *out, const char *text, const struct api_request *req) {
    const struct api_unbuilt_input *in = req->input;
    bool table = api_unbuilt_find(req->op->name)->no_table != API_OK;
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '$')
            tc_buf_append_slice(out, table ? table_of(in->resource) : in->resource);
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

void api_unbuilt_respond(struct api_request *req, bool table_exists) {
    const struct api_unbuilt *u = api_unbuilt_find(req->op->name);
    TC_ASSERT(u != NULL);
    if (u->no_table != API_OK && !table_exists)
        fail_with_template(req, u->no_table, "Requested resource not found: Table: $ not found");
    else if (u->error != API_OK)
        fail_with_template(req, u->error, u->text);
    else
        complete_with_template(req, u->text);
}
