/* The rules for vector indexes that depend on the state of the table or the cluster. */
#include "base/alloc.h"
#include "base/name_text.h"
#include "core/cluster/format_levels.h"
#include "router/api/tables/api_check_index.h"
#include "router/exec/indexes/exec_table_index.h"
#include "router/exec/records/exec_level.h"

static const Tercet__Pb__VectorDistance distances[] = {
    [API_DISTANCE_COSINE] = TERCET__PB__VECTOR_DISTANCE__DISTANCE_COSINE,
    [API_DISTANCE_DOT_PRODUCT] = TERCET__PB__VECTOR_DISTANCE__DISTANCE_DOT_PRODUCT,
    [API_DISTANCE_EUCLIDEAN] = TERCET__PB__VECTOR_DISTANCE__DISTANCE_EUCLIDEAN,
};

Tercet__Pb__VectorDefinition *exec__new_vector(const struct api_index *requested) {
    Tercet__Pb__VectorDefinition *v = tc_malloc(sizeof *v);
    tercet__pb__vector_definition__init(v);
    exec__set_attribute_name(&v->attribute, requested->vector->name);
    v->dimensions = (uint32_t)requested->dimensions.value;
    v->distance = distances[requested->distance];
    v->filters = tc_calloc(requested->key_schema.count, sizeof *v->filters);
    return v;
}

enum api_distance exec__vector_distance(const Tercet__Pb__VectorDefinition *v) {
    enum api_distance distance = API_DISTANCE_COSINE;
    while (distance < API_DISTANCE_EUCLIDEAN && distances[distance] != v->distance)
        distance++;
    return distance;
}

static enum api_error reject_defined(const struct exec_settings *c, struct tc_slice attribute) {
    return exec__reject(c->diag, API_VALIDATION, EXEC_INVALID_VALUES API_VECTOR_DEFINED_FORMAT,
                        tc_name_text(attribute).text);
}

enum api_error exec__check_new_vector(const struct exec_settings *c,
                                      const struct api_index *requested,
                                      const Tercet__Pb__TableDescriptor *d) {
    const struct tc_slice attribute = requested->vector->name;
    const Tercet__Pb__VectorDefinition *other = schema_find_vector(d, attribute);
    if (!exec__is_on_demand(d))
        return exec__reject(c->diag, API_VALIDATION, EXEC_INVALID_VALUES API_VECTOR_BILLING_TEXT);
    if (schema_vector_index_count(d) >= INDEX_VECTOR_MAX)
        return exec__reject(c->diag, API_VALIDATION, EXEC_INVALID_VALUES API_VECTOR_COUNT_TEXT);
    if (other && other->dimensions != requested->dimensions.value)
        return exec__reject(c->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES API_VECTOR_DIMENSIONS_FORMAT,
                            tc_name_text(attribute).text);
    return schema_find_definition(d, attribute) ? reject_defined(c, attribute) : API_OK;
}

enum api_error exec__check_scalar_elements(const struct exec_settings *c,
                                           const struct api_index *requested,
                                           const struct api_list *definitions,
                                           const Tercet__Pb__TableDescriptor *d) {
    const struct api_key_element *k = requested->key_schema.items;
    for (size_t i = 0; i < requested->key_schema.count; i++) {
        const Tercet__Pb__VectorDefinition *v = schema_find_vector(d, k[i].name);
        if (v == NULL)
            continue;
        if (requested->vector)
            return reject_defined(c, k[i].name);
        return exec__reject(
            c->diag, API_VALIDATION,
            EXEC_INVALID_VALUES
            "Attributes cannot be redefined. Please check that your attribute has the same type as "
            "previously defined. Existing schema: VectorIndexSchema:[VectorAttribute: "
            "key{%s:L:%u}] New schema: Schema:[SchemaElement: key{%s:%s:%s}]",
            tc_name_text(k[i].name).text, v->dimensions, tc_name_text(k[i].name).text,
            exec__attribute_type(definitions, k[i].name),
            k[i].type == API_KEY_HASH ? "HASH" : "RANGE");
    }
    return API_OK;
}

enum api_error exec__check_vector_overlap(struct tc_buf *diag, const struct api_update_table *in,
                                          const Tercet__Pb__TableDescriptor *d) {
    const struct api_index_update *u = in->vector_updates.count ? in->vector_updates.items : NULL;
    if (api_index_change_count(in) == 0)
        return API_OK;
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        const bool is_new = x->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING;
        if (is_new && x->vector && !x->backfilling && u && u->del &&
            tc_slice_eq(u->del->name, tc_slice_str(x->name)))
            return exec__reject(
                diag, API_RESOURCE_IN_USE,
                "Attempt to change a resource which is still in use: Index creation is in resource "
                "allocation phase. Retry deletion during backfilling phase or when the index is "
                "active. Table: %s Index: %s",
                d->name, x->name);
        if ((is_new || x->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING) && (u || x->vector))
            return exec__reject(diag, API_LIMIT_EXCEEDED, API_ONE_INDEX_CHANGE_TEXT);
    }
    return API_OK;
}

void exec__require_vectors(struct exec_op *op, const struct api_list *requested,
                           void (*then)(struct exec_op *op)) {
    if (requested->count > 0)
        exec__require_level(op, FORMAT_LEVEL_VECTOR_INDEXES, "Vector indexes", then);
    else
        then(op);
}
