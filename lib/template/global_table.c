/* AWS::DynamoDB::GlobalTable: a single table with the settings of one replica. */
#include "template/resolver_private.h"

#define COPIED                                                                                     \
    "AttributeDefinitions, BillingMode, ContributorInsightsSpecification, "                        \
    "DeletionProtectionEnabled, IndexName, KeySchema, KinesisStreamSpecification, "                \
    "LocalSecondaryIndexes, PointInTimeRecoverySpecification, Projection, ResourcePolicy, "        \
    "TableClass, Tags, TimeToLiveSpecification, VectorIndexes, WarmThroughput"

/* The settings of a table or an index: those of all replicas, and those of the chosen one. */
struct settings {
    const struct doc *shared, *own; /* `own` may be NULL */
    const char *index;              /* NULL for the table */
};

/* Only the chosen replica needs to resolve, so that other regions may use unknown values. */
static const struct doc *choose_replica(struct template_draft *t, const struct doc *replicas) {
    struct template_resolver *r = t->s.r;
    const char *region = template__region(r);
    const struct doc *chosen = NULL;
    if (template__failed(r, replicas))
        return NULL;
    if (replicas->kind != DOC_LIST || replicas->count == 0) {
        template__fail(r, replicas->at, "Replicas must be a list with at least one replica");
        return NULL;
    }
    DOC_EACH(m, replicas) {
        if (chosen == NULL && doc_equals(doc_get(m->value, "Region"), region))
            chosen = m->value;
    }
    if (chosen && replicas->count > 1)
        template__note(r, replicas->at, "%s: only the replica in %s is created", t->table.name,
                       region);
    if (chosen)
        return template__conform(r, chosen, TEMPLATE_SHAPE_REPLICA);
    DOC_EACH(m, replicas) { /* one of these may be the replica of this region */
        if (template__failed(r, m->value) || template__failed(r, doc_get(m->value, "Region")))
            return NULL;
    }
    chosen = replicas->members[0].value;
    template__note(r, replicas->at,
                   "%s has no replica in %s, and gets the settings of %.100s; choose another "
                   "replica with --parameter AWS::Region=NAME",
                   t->table.name, region, doc_get_text(chosen, "Region"));
    return template__conform(r, chosen, TEMPLATE_SHAPE_REPLICA);
}

static const struct doc *setting(struct settings s, const char *name) {
    const struct doc *own = doc_get(s.own, name);
    return own ? own : doc_get(s.shared, name);
}

/* Return the initial capacity for "Read" or "Write", and register its auto scaling range. */
static const struct doc *capacity(struct template_draft *t, struct settings s, const char *kind) {
    struct tc_arena *a = t->s.arena;
    const struct doc *all = setting(s, doc_format(a, "%sProvisionedThroughputSettings", kind));
    const struct doc *units = doc_get(all, "ReadCapacityUnits");
    const struct doc *range = doc_get(all, doc_format(a, "%sCapacityAutoScalingSettings", kind));
    if (range == NULL)
        return units;
    template__add_scaling(t, s.index, kind, range);
    template__note(t->s.r, t->at,
                   "%s: with auto scaling, the capacity stays at SeedCapacity or MinCapacity, and "
                   "Tercet admits requests up to MaxCapacity",
                   t->table.name);
    if (units == NULL)
        units = doc_get(range, "SeedCapacity");
    return units ? units : doc_get(range, "MinCapacity");
}

static void add_provisioned(struct template_draft *t, struct settings s, struct doc *to) {
    struct doc *provisioned = doc_new(t->s.arena, DOC_MAP, to->at);
    doc_add(t->s.arena, provisioned, "ReadCapacityUnits", capacity(t, s, "Read"));
    doc_add(t->s.arena, provisioned, "WriteCapacityUnits", capacity(t, s, "Write"));
    if (provisioned->count == 1)
        template__fail(t->s.r, to->at,
                       "%s needs both WriteProvisionedThroughputSettings and, in its replica, "
                       "ReadProvisionedThroughputSettings",
                       s.index ? s.index : t->table.name);
    if (provisioned->count > 0)
        doc_add(t->s.arena, to, "ProvisionedThroughput", provisioned);
}

/* Return the members of both maps, or NULL if there are none. */
static const struct doc *combine(struct tc_arena *a, const struct doc *first,
                                 const struct doc *second) {
    if (first == NULL && second == NULL)
        return NULL;
    struct doc *both = doc_new(a, DOC_MAP, first ? first->at : second->at);
    DOC_EACH(m, first) {
        doc_add_member(a, both, *m);
    }
    DOC_EACH(m, second) {
        doc_add_member(a, both, *m);
    }
    return both->count > 0 ? both : NULL;
}

static struct doc *convert(struct template_draft *t, struct settings s) {
    struct tc_arena *a = t->s.arena;
    struct doc *result = doc_new(a, DOC_MAP, s.shared->at);
    const struct doc *all = combine(a, s.shared, s.own);
    DOC_EACH(m, all) {
        if (template__is_among(m->key, COPIED) && doc_get(result, m->key) == NULL)
            doc_add_member(a, result, *m);
    }
    add_provisioned(t, s, result);
    doc_add(a, result, "OnDemandThroughput",
            combine(a, setting(s, "ReadOnDemandThroughputSettings"),
                    setting(s, "WriteOnDemandThroughputSettings")));
    return result;
}

static const struct doc *find_index(struct template_draft *t, const struct doc *indexes,
                                    const char *name) {
    if (indexes == NULL || !template__spend(t->s.r, indexes->at, indexes->weight))
        return NULL;
    DOC_EACH(m, indexes) {
        if (doc_equals(doc_get(m->value, "IndexName"), name))
            return m->value;
    }
    return NULL;
}

static const struct doc *convert_indexes(struct template_draft *t, struct settings table) {
    const struct doc *shared = doc_get(table.shared, "GlobalSecondaryIndexes");
    const struct doc *own = doc_get(table.own, "GlobalSecondaryIndexes");
    DOC_EACH(m, own) {
        const char *name = doc_get_text(m->value, "IndexName");
        if (find_index(t, shared, name) == NULL)
            template__fail(t->s.r, m->at, "the table has no global index %.300s", name);
    }
    if (shared == NULL)
        return NULL;
    struct doc *list = doc_new(t->s.arena, DOC_LIST, shared->at);
    DOC_EACH(m, shared) {
        const char *name = doc_get_text(m->value, "IndexName");
        doc_add(t->s.arena, list, NULL,
                convert(t, (struct settings){m->value, find_index(t, own, name), name}));
    }
    return list;
}

/* A replica's key or stream settings extend those of the table, which must exist. */
static const struct doc *extend(struct template_draft *t, struct settings s, const char *name,
                                const char *own_name) {
    const struct doc *shared = doc_get(s.shared, name), *own = doc_get(s.own, own_name);
    if (shared == NULL && own && own->count > 0)
        template__fail(t->s.r, own->at, "a replica's %s needs %s in the table", own_name, name);
    return combine(t->s.arena, shared, own);
}

const struct doc *template__global_table(struct template_draft *t, const struct doc *properties) {
    struct template_resolver *r = t->s.r;
    const size_t errors = r->errors;
    struct settings s = {.shared = template__conform(r, properties, TEMPLATE_SHAPE_GLOBAL_TABLE)};
    if (s.shared == NULL)
        return NULL;
    s.own = choose_replica(t, doc_get(s.shared, "Replicas"));
    if (s.own == NULL)
        return NULL;
    struct doc *table = convert(t, s);
    doc_add(r->arena, table, "GlobalSecondaryIndexes", convert_indexes(t, s));
    doc_add(r->arena, table, "SSESpecification",
            extend(t, s, "SSESpecification", "SSESpecification"));
    doc_add(r->arena, table, "StreamSpecification",
            extend(t, s, "StreamSpecification", "ReplicaStreamSpecification"));
    return r->errors == errors ? table : NULL;
}
