/* Compares a CreateTable request with a table's description. Both use the same member names, so
 * each part is described in words in the same way, and the descriptions are compared. */
#include "template/doc.h"
#include "template/plan.h"

#include "base/sort.h"

static const struct {
    const char *member, *kind;
} INDEX_LISTS[] = {{"GlobalSecondaryIndexes", "global"},
                   {"LocalSecondaryIndexes", "local"},
                   {"VectorIndexes", "vector"}};

static const struct doc *find_named(const struct doc *list, const char *key, const char *name) {
    DOC_EACH(m, list) {
        if (doc_equals(doc_get(m->value, key), name))
            return m->value;
    }
    return NULL;
}

static int by_text(const void *a, const void *b) {
    return strcmp(((const struct doc_member *)a)->value->text,
                  ((const struct doc_member *)b)->value->text);
}

static int by_attribute(const void *a, const void *b) {
    return strcmp(doc_get_text(((const struct doc_member *)a)->value, "AttributeName"),
                  doc_get_text(((const struct doc_member *)b)->value, "AttributeName"));
}

/* `owner` is the table, one of its indexes, or NULL. */
static const char *describe_keys(struct tc_arena *a, const struct doc *table,
                                 const struct doc *owner) {
    const struct doc *vector = doc_get(owner, "VectorAttribute");
    const struct doc *keys = doc_get(owner, vector ? "SearchSchema" : "KeySchema"),
                     *projection = doc_get(owner, "Projection");
    const struct doc *projected = doc_get(projection, "NonKeyAttributes");
    struct tc_buf out = {0};
    if (owner == NULL)
        return "absent";
    if (vector)
        tc_buf_printf(&out, "%s (%s dimensions, %s)", doc_get_text(vector, "AttributeName"),
                      doc_get_text(owner, "Dimensions"), doc_get_text(owner, "DistanceFunction"));
    if (vector && keys)
        tc_sort(keys->members, keys->count, sizeof *keys->members, by_attribute);
    DOC_EACH(m, keys) {
        const char *name = doc_get_text(m->value, "AttributeName");
        const struct doc *definition =
            find_named(doc_get(table, "AttributeDefinitions"), "AttributeName", name);
        tc_buf_printf(&out, "%s%s (%s, %s)", out.len ? ", " : "", name,
                      doc_get_text(definition, "AttributeType"),
                      doc_get_text(m->value, vector ? "SearchSchemaElementType" : "KeyType"));
    }
    if (projection)
        tc_buf_printf(&out, " projecting %s", doc_get_text(projection, "ProjectionType"));
    if (projected)
        tc_sort(projected->members, projected->count, sizeof *projected->members, by_text);
    DOC_EACH(m, projected) {
        tc_buf_printf(&out, " %s", m->value->text);
    }
    const char *text = doc_string(a, tc_buf_slice(&out));
    tc_buf_deinit(&out);
    return text;
}

static const char *describe_stream(const struct doc *table) {
    const struct doc *spec = doc_get(table, "StreamSpecification");
    return doc_equals(doc_get(spec, "StreamEnabled"), "true") ? doc_get_text(spec, "StreamViewType")
                                                              : "disabled";
}

static const char *describe_billing(const struct doc *owner) {
    return doc_get(owner, "BillingMode") ? doc_get_text(owner, "BillingMode") : "PROVISIONED";
}

static bool differs(struct tc_buf *why, const char *what, const char *found, const char *wanted) {
    if (strcmp(found, wanted) == 0)
        return false;
    tc_buf_printf(why, "%s is %s in the table, but %s in the template", what, found, wanted);
    return true;
}

/* Compare the indexes that `owner` has, which is one of the two tables. */
static bool indexes_differ(struct tc_arena *a, const struct doc *found, const struct doc *wanted,
                           const struct doc *owner, struct tc_buf *why) {
    for (size_t i = 0; i < sizeof INDEX_LISTS / sizeof *INDEX_LISTS; i++) {
        const struct doc *list = doc_get(owner, INDEX_LISTS[i].member);
        DOC_EACH(m, list) {
            const char *name = doc_get_text(m->value, "IndexName");
            const struct doc *f =
                find_named(doc_get(found, INDEX_LISTS[i].member), "IndexName", name);
            const struct doc *w =
                find_named(doc_get(wanted, INDEX_LISTS[i].member), "IndexName", name);
            if (differs(why, doc_format(a, "the %s index %s", INDEX_LISTS[i].kind, name),
                        describe_keys(a, found, f), describe_keys(a, wanted, w)))
                return true;
        }
    }
    return false;
}

enum template_match template_compare(const struct template_table *table,
                                     struct tc_slice description, struct tc_buf *why) {
    struct tc_arena a = {0};
    const struct doc *wanted = doc_parse_json(&a, "", tc_slice_str(table->calls[0].body));
    const struct doc *found = doc_parse_json(&a, "", description);
    enum template_match match = TEMPLATE_MATCHES;
    if (differs(why, "the key", describe_keys(&a, found, found),
                describe_keys(&a, wanted, wanted)) ||
        indexes_differ(&a, found, wanted, wanted, why) ||
        indexes_differ(&a, found, wanted, found, why))
        match = TEMPLATE_SCHEMA_DIFFERS;
    else if (differs(why, "the stream", describe_stream(found), describe_stream(wanted)) ||
             differs(why, "the billing mode",
                     describe_billing(doc_get(found, "BillingModeSummary")),
                     describe_billing(wanted)))
        match = TEMPLATE_SETTINGS_DIFFER;
    tc_arena_deinit(&a);
    return match;
}
