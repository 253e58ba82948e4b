/* The definitions of a seed's vector indexes, and the vectors of its items. */
#include "sim/suite/lifetime/vectors.h"

#include "base/assert.h"

enum {
    GLOBAL_KEY = LIFE_LOCAL + 1,
    FILTERS = 1 << LIFE_LOCAL | 1 << GLOBAL_KEY | 1 << LIFE_STAMP | 1 << LIFE_EXPIRES,
    ZERO_VECTOR_PERIOD = 23,
};

static struct tc_prng prng;
static struct life_vector_index definitions[LIFE_VECTOR_INDEXES];

uint32_t life_vector_below(uint64_t bound) {
    return (uint32_t)tc_prng_below(&prng, bound);
}

static struct life_vector_index draw_definition(bool has_hash) {
    static const unsigned hashes[] = {LIFE_LOCAL, GLOBAL_KEY, LIFE_PARTITION_KEY};
    struct life_vector_index d = {.hash = has_hash ? hashes[life_vector_below(3)] : LIFE_NO_HASH};
    d.distance = (enum index_distance)life_vector_below(3);
    d.projection = (enum index_projection)(INDEX_ALL + life_vector_below(4) % 3);
    if (life_vector_below(4) != 0)
        d.filters = life_vector_below(1 << LIFE_ATTRIBUTES) & FILTERS & ~(1U << d.hash);
    return d;
}

void life_vectors_draw(void) {
    static const uint32_t dimensions[] = {1, 2, 3, 3, 4, 8, 33, 70};
    struct suite *s = life.suite;
    prng = sim_stream(s->seed, "lifetime vectors", 0);
    if (life_vector_below(3) != 0)
        return;
    life_profile.dimensions = dimensions[life_vector_below(sizeof dimensions / sizeof *dimensions)];
    if (life_vector_below(3) == 0)
        s->swarm.vector_cache_bytes = 1 + life_vector_below(life_profile.long_keys ? 40000 : 4000);
    for (unsigned i = 0; i < LIFE_VECTOR_INDEXES; i++)
        definitions[i] = draw_definition(/* has_hash= */ i % 2 == 1);
    suite_trace(s, "---- profile: vectors of %u dimensions, a cache of %u bytes (0: the default)",
                life_profile.dimensions, s->swarm.vector_cache_bytes);
}

const struct life_vector_index *life_vector_index(unsigned index) {
    TC_ASSERT(life_index_is_vector(index) && index < LIFE_ALL_INDEXES);
    return &definitions[index - LIFE_FIRST_VECTOR];
}

unsigned life_schema_attributes(unsigned indexes) {
    unsigned attributes = indexes & ((1U << LIFE_INDEXES) - 1);
    for (unsigned i = LIFE_FIRST_VECTOR; i < LIFE_ALL_INDEXES; i++)
        if (indexes >> i & 1)
            attributes |= life_vector_index(i)->filters | 1U << life_vector_index(i)->hash;
    return attributes & ~(1U << LIFE_NO_HASH);
}

unsigned life_checked_attributes(unsigned indexes) {
    return life_schema_attributes(indexes) | (indexes & LIFE_EVERY_VECTOR ? 1U << LIFE_SPOILER : 0);
}

bool life_item_violates(const struct life_item *item, unsigned indexes) {
    for (unsigned i = 0; i < LIFE_INDEXES; i++)
        if (item->attributes[i] == LIFE_NUMBER && life_checked_attributes(indexes) >> i & 1)
            return true;
    return false;
}

void life_vector_index_write(struct tc_buf *b, unsigned index) {
    static const char *const distances[] = {"COSINE", "EUCLIDEAN", "DOT_PRODUCT"};
    static const char *const projections[] = {"'ALL'", "'KEYS_ONLY'",
                                              "'INCLUDE','NonKeyAttributes':['stamp']"};
    const struct life_vector_index *d = life_vector_index(index);
    size_t count = 0;
    suite_json_append(b,
                      "'VectorAttribute':{'AttributeName':%s},'Dimensions':%u,"
                      "'DistanceFunction':'%s','Projection':{'ProjectionType':%s}",
                      life_attribute_json(LIFE_VECTOR), life_profile.dimensions,
                      distances[d->distance], projections[d->projection - INDEX_ALL]);
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++)
        if (i == d->hash || d->filters >> i & 1)
            suite_json_append(b, ",%s{'AttributeName':%s,'SearchSchemaElementType':'%s'}",
                              count++ ? "" : "'SearchSchema':[", life_attribute_json(i),
                              i == d->hash ? "HASH" : "INLINE_FILTER");
    if (count > 0)
        suite_json_append(b, "]");
}

int life_vector_element(uint32_t key, uint32_t stamp, uint32_t position) {
    struct tc_prng element = tc_prng((uint64_t)stamp << 32 | key << 16 | position);
    return stamp % ZERO_VECTOR_PERIOD == 0 ? 0 : (int)tc_prng_below(&element, 199) - 99;
}
