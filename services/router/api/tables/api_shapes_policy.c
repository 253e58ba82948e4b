/* The parameters of the resource policy operations. */
#include "router/api/decode/api_shapes_private.h"

#define ARN_ROW                                                                                    \
    {"ResourceArn", API_KIND_STRING, API_REQUIRED, AT(api_resource_policy, arn), NULL, NULL, 1,    \
     1283}
#define REVISION_ROW                                                                               \
    {"ExpectedRevisionId",                                                                         \
     API_KIND_STRING,                                                                              \
     0,                                                                                            \
     AT(api_resource_policy, expected_revision),                                                   \
     NULL,                                                                                         \
     NULL,                                                                                         \
     1,                                                                                            \
     255}

static const struct api_field put_rows[] = {
    ARN_ROW,
    {"Policy", API_KIND_STRING, API_REQUIRED, AT(api_resource_policy, policy), NULL, NULL, 0, 0},
    REVISION_ROW,
    BOOL_ROW("ConfirmRemoveSelfResourceAccess", api_resource_policy, confirms_lockout),
};
SHAPE(api_shape_put_policy, put_rows, api_resource_policy);

static const struct api_field get_rows[] = {ARN_ROW};
SHAPE(api_shape_get_policy, get_rows, api_resource_policy);

static const struct api_field delete_rows[] = {ARN_ROW, REVISION_ROW};
SHAPE(api_shape_delete_policy, delete_rows, api_resource_policy);
