/* The parameters of Application Auto Scaling's operations, and their validation. Enumerations are
 * decoded as strings, because most of their values belong to other services. */
#include "router/api/decode/api_decode.h"
#include "router/api/decode/api_shapes_private.h"
#include "router/exec/scaling/exec_scaling.h"

#include <stdlib.h>

enum {
    RESOURCE_BYTES_MAX = 1600,
    FILTERS_MAX = 50,
    RESULTS_MAX = 50,
    NUMBER_BYTES_MAX = 64,
};

#define TEXT_ROW(name, flags, member, max)                                                         \
    {name, API_KIND_STRING, flags, AT(scaling_request, member), NULL, NULL, 1, max}
#define INTEGER_ROW(name, type, member)                                                            \
    {name, API_KIND_INTEGER, 0, AT(type, member), NULL, NULL, 0, 0}
#define FILTER_ROW(name, member)                                                                   \
    {name, API_KIND_STRING_LIST, 0, AT(scaling_request, member), NULL, NULL, 0, FILTERS_MAX}
#define TAGS_ROW(flags)                                                                            \
    {"Tags",                                                                                       \
     API_KIND_STRING_MAP,                                                                          \
     (flags) | API_ATTRIBUTE_KEYS,                                                                 \
     AT(scaling_request, tags),                                                                    \
     &tag_shape,                                                                                   \
     NULL,                                                                                         \
     0,                                                                                            \
     0}
#define MAX_RESULTS_ROW                                                                            \
    {"MaxResults", API_KIND_INTEGER, 0, AT(scaling_request, max_results), NULL, NULL, 1,           \
     RESULTS_MAX}
#define NAMESPACE_ROW        TEXT_ROW("ServiceNamespace", API_REQUIRED, service_namespace, 0)
#define RESOURCE_ROW(flags)  TEXT_ROW("ResourceId", flags, resource_id, RESOURCE_BYTES_MAX)
#define DIMENSION_ROW(flags) TEXT_ROW("ScalableDimension", flags, dimension, 0)
#define TARGET_ROWS          NAMESPACE_ROW, RESOURCE_ROW(API_REQUIRED), DIMENSION_ROW(API_REQUIRED)
#define ARN_ROW              TEXT_ROW("ResourceARN", API_REQUIRED, arn, RESOURCE_BYTES_MAX)
#define LIST_ROWS                                                                                  \
    NAMESPACE_ROW, DIMENSION_ROW(0), MAX_RESULTS_ROW,                                              \
        STRING_ROW("NextToken", scaling_request, next_token)
#define USE_TRACKING "use a policy of the type " SCALING_POLICY_TYPE " with a predefined metric"

static const struct api_field tag_rows[] = {STRING_ROW("", api_tag, value)};
LOCAL_SHAPE(tag_shape, tag_rows, api_tag, "TagValue");

static const struct api_field suspension_rows[] = {
    BOOL_ROW("DynamicScalingInSuspended", scaling_suspension, scale_in),
    BOOL_ROW("DynamicScalingOutSuspended", scaling_suspension, scale_out),
    BOOL_ROW("ScheduledScalingSuspended", scaling_suspension, schedule),
};
LOCAL_SHAPE(suspension_shape, suspension_rows, scaling_suspension, "SuspendedState");

static const struct api_field register_rows[] = {
    TARGET_ROWS,
    INTEGER_ROW("MinCapacity", scaling_request, range.min),
    INTEGER_ROW("MaxCapacity", scaling_request, range.max),
    TEXT_ROW("RoleARN", 0, range.role_arn, SCHEMA_ROLE_ARN_BYTES_MAX),
    STRUCT_ROW("SuspendedState", scaling_request, range.suspension, &suspension_shape),
    TAGS_ROW(0),
};
SHAPE(api_shape_register_target, register_rows, scaling_request);

static const struct api_field deregister_rows[] = {TARGET_ROWS};
SHAPE(api_shape_deregister_target, deregister_rows, scaling_request);

static const struct api_field metric_rows[] = {
    {"PredefinedMetricType", API_KIND_STRING, API_REQUIRED, AT(scaling_metric, type), NULL, NULL, 0,
     0},
    ADVISED_ROW("ResourceLabel", "DynamoDB's metrics have no label"),
};
LOCAL_SHAPE(metric_shape, metric_rows, scaling_metric, "PredefinedMetricSpecification");

static const struct api_field tracking_rows[] = {
    {"TargetValue", API_KIND_NUMBER, API_REQUIRED, AT(scaling_tracking, target_value), NULL, NULL,
     0, 0},
    STRUCT_ROW("PredefinedMetricSpecification", scaling_tracking, metric, &metric_shape),
    ADVISED_ROW("CustomizedMetricSpecification", USE_TRACKING),
    INTEGER_ROW("ScaleOutCooldown", scaling_tracking, scale_out_cooldown),
    INTEGER_ROW("ScaleInCooldown", scaling_tracking, scale_in_cooldown),
    BOOL_ROW("DisableScaleIn", scaling_tracking, disable_scale_in),
};
LOCAL_SHAPE(tracking_shape, tracking_rows, scaling_tracking,
            "TargetTrackingScalingPolicyConfiguration");

static const struct api_field put_policy_rows[] = {
    TARGET_ROWS,
    TEXT_ROW("PolicyName", API_REQUIRED, policy_name, SCHEMA_POLICY_NAME_BYTES_MAX),
    STRING_ROW("PolicyType", scaling_request, policy_type),
    STRUCT_ROW("TargetTrackingScalingPolicyConfiguration", scaling_request, tracking,
               &tracking_shape),
    ADVISED_ROW("StepScalingPolicyConfiguration", USE_TRACKING),
    ADVISED_ROW("PredictiveScalingPolicyConfiguration", USE_TRACKING),
};
SHAPE(api_shape_put_scaling_policy, put_policy_rows, scaling_request);

static const struct api_field delete_policy_rows[] = {
    TARGET_ROWS,
    TEXT_ROW("PolicyName", API_REQUIRED, policy_name, RESOURCE_BYTES_MAX),
};
SHAPE(api_shape_delete_scaling_policy, delete_policy_rows, scaling_request);

static const struct api_field targets_rows[] = {LIST_ROWS, FILTER_ROW("ResourceIds", resource_ids)};
SHAPE(api_shape_list_targets, targets_rows, scaling_request);

static const struct api_field policies_rows[] = {LIST_ROWS, RESOURCE_ROW(0),
                                                 FILTER_ROW("PolicyNames", names)};
SHAPE(api_shape_list_scaling_policies, policies_rows, scaling_request);

static const struct api_field activities_rows[] = {
    LIST_ROWS, RESOURCE_ROW(0),
    BOOL_ROW("IncludeNotScaledActivities", scaling_request, includes_not_scaled)};
SHAPE(api_shape_list_scaling_activities, activities_rows, scaling_request);

static const struct api_field actions_rows[] = {LIST_ROWS, RESOURCE_ROW(0),
                                                FILTER_ROW("ScheduledActionNames", names)};
SHAPE(api_shape_list_scheduled_actions, actions_rows, scaling_request);

static const struct api_field list_tags_rows[] = {ARN_ROW};
SHAPE(api_shape_list_target_tags, list_tags_rows, scaling_request);

static const struct api_field add_tags_rows[] = {ARN_ROW, TAGS_ROW(API_REQUIRED)};
SHAPE(api_shape_tag_target, add_tags_rows, scaling_request);

static const struct api_field untag_rows[] = {
    ARN_ROW,
    {"TagKeys", API_KIND_STRING_LIST, API_REQUIRED, AT(scaling_request, tag_keys), NULL, NULL, 0,
     0},
};
SHAPE(api_shape_untag_target, untag_rows, scaling_request);

/* ---- the target */

static bool read_key(const struct scaling_request *in, struct tc_arena *arena,
                     struct schema_target_key *ret_key) {
    struct tc_slice region;
    if (in->arn.data)
        return schema_target_arn_read(in->arn, arena, &region, ret_key);
    if (!schema_resource_id_read(in->resource_id, ret_key))
        return false;
    ret_key->write = !tc_slice_eq(in->dimension, tc_slice_str(schema_target_dimension(*ret_key)));
    return tc_slice_eq(in->dimension, tc_slice_str(schema_target_dimension(*ret_key)));
}

struct schema_target_key exec__target_key(const struct api_request *req) {
    struct schema_target_key key = {0};
    const bool is_valid = read_key(req->input, req->arena, &key);
    TC_ASSERT(is_valid);
    return key;
}

static bool check_namespace(struct api_decoder *d, const struct scaling_request *in) {
    return tc_slice_eq(in->service_namespace, TC_SLICE_LIT(SCALING_NAMESPACE)) ||
           api_invalid(d,
                       "Unsupported service namespace %.*s: Tercet implements Application Auto "
                       "Scaling only for " SCALING_NAMESPACE,
                       TC_SLICE_ARGS(api_quotable(in->service_namespace)));
}

static bool reject_resource(struct api_decoder *d) {
    return api_invalid(d, "Unsupported service namespace, resource type or scalable dimension. Use "
                          "table/NAME with dynamodb:table:ReadCapacityUnits or "
                          "dynamodb:table:WriteCapacityUnits, or table/NAME/index/NAME with "
                          "dynamodb:index:ReadCapacityUnits or dynamodb:index:WriteCapacityUnits");
}

bool api_check_target(struct api_decoder *d, const void *input) {
    struct schema_target_key key;
    if (!check_namespace(d, input))
        return false;
    if (!read_key(input, d->arena, &key))
        return reject_resource(d);
    d->named_table = key.table;
    return true;
}

bool exec__check_range(struct api_decoder *d, const struct scaling_range *in) {
    if ((in->min.set && in->min.value < 1) || (in->max.set && in->max.value < 1))
        return api_invalid(d, "Minimum and maximum capacity cannot be less than 1");
    return schema_scaling_text_is_valid(in->role_arn) ||
           api_invalid(d, "The role's ARN must consist of printable ASCII characters");
}

bool api_check_register_target(struct api_decoder *d, const void *input) {
    const struct scaling_request *in = input;
    return api_check_target(d, in) && exec__check_range(d, &in->range) &&
           api_check_tags(d, &in->tags);
}

/* ---- policies */

const char *exec__scaling_metric(bool write) {
    return write ? "DynamoDBWriteCapacityUtilization" : "DynamoDBReadCapacityUtilization";
}

/* Returns 0, which is out of range, for an unreasonably long number. */
double exec__target_percent(const struct scaling_tracking *in) {
    char text[NUMBER_BYTES_MAX] = {0};
    if (in->target_value.len < sizeof text)
        memcpy(text, in->target_value.data, in->target_value.len);
    return strtod(text, NULL);
}

bool exec__check_tracking(struct api_decoder *d, struct tc_slice policy_name,
                          const struct scaling_tracking *in) {
    const double percent = exec__target_percent(in);
    if (!schema_scaling_text_is_valid(policy_name))
        return api_invalid(d, "The policy's name must consist of printable ASCII characters");
    if (percent < SCHEMA_TARGET_PERCENT_MIN || percent > SCHEMA_TARGET_PERCENT_MAX)
        return api_invalid(d,
                           "For target tracking scaling, target value must be between '%d.0' and "
                           "'%d.0', but was '%.*s'.",
                           SCHEMA_TARGET_PERCENT_MIN, SCHEMA_TARGET_PERCENT_MAX,
                           TC_SLICE_ARGS(api_quotable(in->target_value)));
    return (in->scale_in_cooldown.value >= 0 && in->scale_out_cooldown.value >= 0) ||
           api_invalid(d, "A cooldown cannot be negative");
}

bool api_check_put_scaling_policy(struct api_decoder *d, const void *input) {
    const struct scaling_request *in = input;
    struct schema_target_key key;
    if (!api_check_target(d, in) || !read_key(in, d->arena, &key))
        return false;
    if (in->policy_type.data && !tc_slice_eq(in->policy_type, TC_SLICE_LIT(SCALING_POLICY_TYPE)))
        return api_invalid(d, "The policy type %.*s is not supported for DynamoDB; " USE_TRACKING,
                           TC_SLICE_ARGS(api_quotable(in->policy_type)));
    if (in->tracking == NULL || in->tracking->metric == NULL)
        return api_invalid(d, "A TargetTrackingScalingPolicyConfiguration with a "
                              "PredefinedMetricSpecification is required");
    if (!tc_slice_eq(in->tracking->metric->type, tc_slice_str(exec__scaling_metric(key.write))))
        return api_invalid(d, "Scalable dimension %s only supports the predefined metric type %s",
                           schema_target_dimension(key), exec__scaling_metric(key.write));
    return exec__check_tracking(d, in->policy_name, in->tracking);
}

/* ---- lists and tags */

static bool is_dimension(struct tc_slice text) {
    for (size_t i = 0; i < 4; i++) {
        const struct schema_target_key key = {.index = tc_slice("x", i / 2), .write = i % 2 == 1};
        if (tc_slice_eq(text, tc_slice_str(schema_target_dimension(key))))
            return true;
    }
    return false;
}

/* Return the table if all the resources belong to one, and otherwise an empty slice. */
static struct tc_slice only_table(const struct tc_slice *resource_ids, size_t count) {
    struct tc_slice table = TC_SLICE_EMPTY;
    for (size_t i = 0; i < count; i++) {
        struct schema_target_key key;
        if (!schema_resource_id_read(resource_ids[i], &key) ||
            (i > 0 && !tc_slice_eq(key.table, table)))
            return TC_SLICE_EMPTY;
        table = key.table;
    }
    return table;
}

bool api_check_list_scaling(struct api_decoder *d, const void *input) {
    const struct scaling_request *in = input;
    d->named_table = in->resource_id.data
                         ? only_table(&in->resource_id, 1)
                         : only_table(in->resource_ids.items, in->resource_ids.count);
    return check_namespace(d, in) &&
           (in->dimension.data == NULL || is_dimension(in->dimension) || reject_resource(d));
}

bool api_check_target_tags(struct api_decoder *d, const void *input) {
    const struct scaling_request *in = input;
    struct schema_target_key key;
    if (!read_key(in, d->arena, &key))
        return api_reject(d, API_RESOURCE_NOT_FOUND,
                          "ResourceARN is not the ARN of a scalable target of this cluster; "
                          "DescribeScalableTargets lists the ARNs");
    d->named_table = key.table;
    if (in->tags.count > API_TAGS_MAX)
        return api_reject(d, API_TOO_MANY_TAGS, "A scalable target can have at most 50 tags");
    return api_check_tags(d, &in->tags) && api_check_tag_keys(d, &in->tag_keys);
}
