/* A vector index in an array, as the source of a search and as its reference. */
#ifndef TESTS_VECTOR_MODEL_H
#define TESTS_VECTOR_MODEL_H

#include "base/prng.h"
#include "engine/vector/search.h"

enum model_data {
    DATA_UNIFORM,
    DATA_OUTLIER,   /* one dimension is far larger than the others */
    DATA_CLUSTERED, /* closer together than a code can tell */
    DATA_EXTREME,   /* from denormal to the greatest floats */
    DATA_REPEATED,  /* three vectors, one of them zero */
    DATA_COUNT,
};

enum {
    MODEL_MISSING = -3, /* filter values are greater, and at most 2 */
};

struct model_row {
    uint8_t key[2];
    struct tc_buf stored;
    float *vector;  /* NULL if the row does not exist */
    int filters[2]; /* n, a number; s, the same text as a string */
    bool is_changed;
};

struct model {
    struct vector_source source;
    struct tc_prng prng;
    enum model_data data;
    size_t dimensions;
    enum index_distance distance;
    size_t count;
    size_t padding_bytes;
    bool defers_reads;
    struct model_row *rows;
    struct vector_cache *cache;
};

/* Complete a model whose fields from `prng` to `count` are set. It starts without rows. */
void model_init(struct model *m, struct vector_pool *pool);
void model_deinit(struct model *m);
/* Return a random vector, which the caller frees. */
float *model_vector(struct model *m);
struct tc_slice model_packed(const struct model *m, const float *vector);
void model_put_filter(struct tc_buf *out, size_t attribute, int value);
void model_write(struct model *m, size_t row, bool exists);

int code_tests(void);

#endif
