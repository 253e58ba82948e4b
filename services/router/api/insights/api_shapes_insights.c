/* The parameters of the operations on Contributor Insights, as in the public service model. */
#include "router/api/decode/api_decode.h"
#include "router/api/decode/api_shapes_private.h"
#include "schema/arn.h"

#define OPTIONAL_INDEX_ROW                                                                         \
    {"IndexName", API_KIND_STRING,    API_NAME_PATTERN,  AT(api_insights, index_name), NULL,       \
     NULL,        API_NAME_BYTES_MIN, API_NAME_BYTES_MAX}

static const struct api_field describe_rows[] = {
    TABLE_ROW(api_insights, API_REQUIRED),
    OPTIONAL_INDEX_ROW,
};
SHAPE(api_shape_describe_insights, describe_rows, api_insights);

static const struct api_field update_rows[] = {
    TABLE_ROW(api_insights, API_REQUIRED),
    OPTIONAL_INDEX_ROW,
    {"ContributorInsightsAction", API_KIND_ENUM, API_REQUIRED, AT(api_insights, action), NULL,
     "ENABLE, DISABLE", 0, 0},
    ENUM_ROW("ContributorInsightsMode", api_insights, mode,
             "ACCESSED_AND_THROTTLED_KEYS, THROTTLED_KEYS"),
};
SHAPE(api_shape_update_insights, update_rows, api_insights);

static const struct api_field list_rows[] = {
    TABLE_ROW(api_list_insights, 0),
    STRING_ROW("NextToken", api_list_insights, next_token),
    {"MaxResults", API_KIND_INTEGER, 0, AT(api_list_insights, max_results), NULL, NULL, INT32_MIN,
     API_LIST_INSIGHTS_MAX},
};
SHAPE(api_shape_list_insights, list_rows, api_list_insights);

/* A token is the name of the last entry listed, so it remains valid if that entry is deleted. */
bool api_check_list_insights(struct api_decoder *d, const void *input) {
    const struct api_list_insights *in = input;
    if (in->next_token.data == NULL)
        return true;
    struct tc_slice index = in->next_token, table = tc_slice_cut(&index, '/');
    bool has_index = table.len < in->next_token.len;
    if (!api_is_name(table) || (has_index && !api_is_name(index)))
        return api_invalid(d, "Invalid NextToken");
    return true;
}
