/* The parameters of SearchVectors, and the rules that do not depend on the index. */
#include "router/api/search/api_search.h"

#include "core/index/index_vector.h"
#include "router/api/decode/api_check_private.h"
#include "router/api/decode/api_decode_private.h"
#include "router/api/decode/api_shapes_private.h"

static_assert(AT(api_search, page) == 0, "some rows have the offsets of api_read_page");

static const struct api_field search_rows[] = {
    TABLE_ROW(api_read_page, API_REQUIRED | API_PLAIN_MESSAGE),
    {"IndexName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN | API_PLAIN_MESSAGE,
     AT(api_read_page, index_name), NULL, NULL, API_NAME_BYTES_MIN, API_NAME_BYTES_MAX},
    {"SearchVector", API_KIND_VALUE_LIST, API_REQUIRED | API_PLAIN_MESSAGE,
     AT(api_search, elements), NULL, NULL, 1, INDEX_DIMENSIONS_MAX},
    {"TopK", API_KIND_INTEGER, API_REQUIRED | API_PLAIN_MESSAGE, AT(api_search, top_k), NULL, NULL,
     1, INT32_MAX},
    STRING_ROW("SearchConditionExpression", api_search, condition_expression),
    STRING_ROW("ProjectionExpression", api_read_page, projection_expression),
    NAMES_ROW(api_read_page),
    VALUES_ROW(api_read_page),
    CAPACITY_ROW(api_read_page),
};
SHAPE(api_shape_search, search_rows, api_search);

/* The elements are adjacent, so they need only a count to be a list. */
static bool pack_vector(const struct api_slices *elements, struct tc_buf *out) {
    const struct tc_slice first = elements->items[0], last = elements->items[elements->count - 1];
    struct tc_buf list = {0};
    struct index_fault fault;
    item_put_container(&list, ITEM_L, elements->count,
                       tc_slice(first.data, (size_t)(last.data - first.data) + last.len));
    const struct item_value value = item_value_at(tc_buf_slice(&list));
    const bool is_valid = index_vector_check(value, (uint32_t)elements->count, &fault);
    if (is_valid)
        index_vector_pack(value, out);
    tc_buf_deinit(&list);
    return is_valid;
}

/* An element that is no valid attribute value has the same message as one that is no float. */
bool api_mix_search(struct api_decoder *d, const void *input) {
    struct api_search *in = (struct api_search *)(uintptr_t)input;
    if (in->top_k.value > INDEX_SEARCH_HITS_MAX)
        return api_invalid(d,
                           "Provided TopK value '%d' is out of valid range. The value must be "
                           "between 1 and %d inclusive",
                           (int)in->top_k.value, INDEX_SEARCH_HITS_MAX);
    tc_buf_clear(&d->scratch);
    if (d->item_fault.kind != JSON_DIAG_NONE || !pack_vector(&in->elements, &d->scratch))
        return api_invalid(d, "Search vector contains invalid values. All values in the search "
                              "vector must be a 32-bit floating-point number attribute");
    return api__keep_scratch(d, &in->vector) == TC_OK;
}

bool api_check_search(struct api_decoder *d, const void *input) {
    const struct api_search *in = input;
    const struct api_read_page *page = &in->page;
    const bool has_condition = in->condition_expression.data != NULL;
    return api__check_placeholder_fault(d) &&
           api__check_placeholders(d, &page->names, &page->values) &&
           api__check_have_expression(d, &page->names,
                                      has_condition || page->projection_expression.data != NULL,
                                      &page->values, has_condition, "");
}
