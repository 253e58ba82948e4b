/* Distances between vectors: exact ones, and bounds that are computed from codes.
 *
 * A code has one byte for each dimension. Its scale records how far it is from its vector, so the
 * bounds hold for any data. A smaller distance is better, so a dot product is negated. All packed
 * vectors must have passed vector_is_valid.
 */
#ifndef TC_ENGINE_VECTOR_CODE_H
#define TC_ENGINE_VECTOR_CODE_H

#include "engine/vector/kernel.h"
#include "engine/vector/row.h"

/* The code times `step` approximates the rotated vector. */
struct vector_scale {
    double step;   /* 0 for the zero vector */
    double length; /* of the approximation */
    double error;  /* at least its distance from the rotated vector */
};

struct vector_query {
    const struct vector_shape *shape;
    double *elements;
    double square; /* of the length */
    int16_t *code;
    struct vector_scale scale;
};

struct vector_bounds {
    double lower;
    double upper;
};

static inline size_t vector_code_bytes(const struct vector_shape *shape) {
    return (shape->dimensions + VECTOR_KERNEL_STEP - 1) / VECTOR_KERNEL_STEP * VECTOR_KERNEL_STEP;
}
struct vector_scale vector_encode(const struct vector_shape *shape, struct tc_slice packed,
                                  int8_t *ret_code);

/* The shape must outlive the query. */
void vector_query_init(struct vector_query *q, const struct vector_shape *shape,
                       struct tc_slice packed);
void vector_query_deinit(struct vector_query *q);
/* Return the distance, computed in doubles. The cosine distance of a zero vector is 1. */
double vector_distance(const struct vector_query *q, struct tc_slice packed);
/* Return bounds of vector_distance, given a kernel's product of q->code and the vector's code. */
struct vector_bounds vector_distance_bounds(const struct vector_query *q,
                                            const struct vector_scale *scale, int32_t product);

#endif
