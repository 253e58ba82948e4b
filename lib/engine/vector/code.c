#include "engine/vector/code.h"

#include "base/alloc.h"

#include <math.h>

enum {
    LANES = 8, /* independent sums, which the compiler may add in parallel */
};

/* Added to each error, relative to the vector's length. The rounding of the floats in `quantize`
 * contributes less than a tenth of this. */
#define ROUNDING_MARGIN 1e-4
/* Adding this to a small float and subtracting it again rounds to an integer. */
#define ROUND_TO_INTEGER 0x1.8p23f

/* ---- exact distances
 *
 * Arrays are padded with zeros to the length of a code. */

static size_t unpack(const struct vector_shape *shape, struct tc_slice packed, float *ret) {
    const size_t count = vector_code_bytes(shape);
    memcpy(ret, packed.data, packed.len);
    memset(ret + shape->dimensions, 0, (count - shape->dimensions) * sizeof *ret);
    return count;
}

static double add_lanes(const double sums[LANES]) {
    double sum = 0;
    for (size_t k = 0; k < LANES; k++)
        sum += sums[k];
    return sum;
}

static double sum_squares(const float *x, size_t count) {
    double sums[LANES] = {0};
    for (size_t i = 0; i < count; i += LANES)
        for (size_t k = 0; k < LANES; k++)
            sums[k] += (double)x[i + k] * x[i + k];
    return add_lanes(sums);
}

static double sum_products(const double *q, const float *x, size_t count) {
    double sums[LANES] = {0};
    for (size_t i = 0; i < count; i += LANES)
        for (size_t k = 0; k < LANES; k++)
            sums[k] += q[i + k] * x[i + k];
    return add_lanes(sums);
}

static double sum_squared_differences(const double *q, const float *x, size_t count) {
    double sums[LANES] = {0};
    for (size_t i = 0; i < count; i += LANES)
        for (size_t k = 0; k < LANES; k++)
            sums[k] += (q[i + k] - x[i + k]) * (q[i + k] - x[i + k]);
    return add_lanes(sums);
}

static inline double at_least_zero(double value) {
    return value > 0 ? value : 0;
}

double vector_distance(const struct vector_query *q, struct tc_slice packed) {
    float x[INDEX_DIMENSIONS_MAX];
    const size_t count = unpack(q->shape, packed, x);
    if (q->shape->distance == INDEX_EUCLIDEAN)
        return sqrt(sum_squared_differences(q->elements, x, count));
    const double product = sum_products(q->elements, x, count);
    if (q->shape->distance == INDEX_DOT_PRODUCT)
        return -product;
    const double lengths = sqrt(q->square * sum_squares(x, count));
    return lengths == 0 ? 1 : fmin(at_least_zero(1 - product / lengths), 2);
}

/* ---- codes */

/* The transform would concentrate a regular vector, such as its own output, in a few elements. */
static void scramble_signs(float *x, size_t count) {
    for (uint32_t i = 0; i < (uint32_t)count; i++) {
        const uint32_t hash = i * 0x9e3779b1u;
        x[i] *= (float)((int32_t)((hash ^ hash >> 15) * 0x85ebca6bu >> 31) * 2 - 1);
    }
}

/* Apply a Walsh-Hadamard transform to every fourth element, for each of the four offsets. Mixing
 * neighbors too would gain little, and would not use vector instructions. */
static void transform(float *x, size_t count) {
    typedef float four __attribute__((vector_size(16), aligned(4), may_alias));
    four *v = (four *)x;
    scramble_signs(x, count);
    count /= 4;
    for (size_t half = 1; half < count; half *= 2)
        for (size_t at = 0; at < count; at += 2 * half)
            for (size_t i = at; i < at + half; i++) {
                const four a = v[i], b = v[i + half];
                v[i] = (a + b) * (float)M_SQRT1_2;
                v[i + half] = (a - b) * (float)M_SQRT1_2;
            }
}

/* Many models have a few dimensions that are far larger than the rest, which would make the steps
 * coarse. A rotation spreads them out, and changes no distance. */
static void rotate(float *x, size_t count) {
    size_t span = VECTOR_KERNEL_STEP;
    while (2 * span <= count)
        span *= 2;
    transform(x, span);
    if (span < count)
        transform(x + count - span, span);
}

/* Without their signs, floats are ordered like their bits, and integers are faster to compare. */
static float greatest_magnitude(const float *x, size_t count) {
    int32_t bits, greatest = 0;
    float magnitude;
    for (size_t i = 0; i < count; i++) {
        memcpy(&bits, &x[i], sizeof bits);
        bits &= INT32_MAX;
        greatest = bits > greatest ? bits : greatest;
    }
    memcpy(&magnitude, &greatest, sizeof magnitude);
    return magnitude;
}

/* Replace the elements with integers of at most `limit`. The vector is first scaled to length 1, so
 * that no float overflows. For the cosine distance, it keeps that length. */
static struct vector_scale quantize(const struct vector_shape *shape, float *x, float limit) {
    float rests[INDEX_DIMENSIONS_MAX];
    const size_t count = vector_code_bytes(shape);
    const double length = sqrt(sum_squares(x, count));
    if (length == 0)
        return (struct vector_scale){0};
    for (size_t i = 0; i < count; i++)
        x[i] = (float)(x[i] * (1 / length));
    rotate(x, count);
    const float steps_per_unit = limit / greatest_magnitude(x, count);
    for (size_t i = 0; i < count; i++) {
        const float exact = x[i] * steps_per_unit;
        x[i] = (exact + ROUND_TO_INTEGER) - ROUND_TO_INTEGER;
        rests[i] = exact - x[i];
    }
    const double unit = shape->distance == INDEX_COSINE ? 1 : length, step = unit / steps_per_unit;
    return (struct vector_scale){.step = step,
                                 .length = step * sqrt(sum_squares(x, count)),
                                 .error = step * sqrt(sum_squares(rests, count)) +
                                          unit * ROUNDING_MARGIN};
}

struct vector_scale vector_encode(const struct vector_shape *shape, struct tc_slice packed,
                                  int8_t *ret_code) {
    float x[INDEX_DIMENSIONS_MAX];
    const size_t count = unpack(shape, packed, x);
    const struct vector_scale scale = quantize(shape, x, VECTOR_CODE_MAX);
    for (size_t i = 0; i < count; i++)
        ret_code[i] = (int8_t)x[i];
    return scale;
}

void vector_query_init(struct vector_query *q, const struct vector_shape *shape,
                       struct tc_slice packed) {
    float x[INDEX_DIMENSIONS_MAX];
    const size_t count = unpack(shape, packed, x);
    *q = (struct vector_query){.shape = shape,
                               .elements = tc_calloc(count, sizeof *q->elements),
                               .square = sum_squares(x, count),
                               .code = tc_calloc(count, sizeof *q->code)};
    for (size_t i = 0; i < count; i++)
        q->elements[i] = x[i];
    q->scale = quantize(shape, x, VECTOR_QUERY_MAX);
    for (size_t i = 0; i < count; i++)
        q->code[i] = (int16_t)x[i];
}

void vector_query_deinit(struct vector_query *q) {
    free(q->elements);
    free(q->code);
}

/* The bounds follow from the Cauchy-Schwarz and the triangle inequality. The cosine distance is
 * half the squared distance between the unit vectors. */
struct vector_bounds vector_distance_bounds(const struct vector_query *q,
                                            const struct vector_scale *scale, int32_t product) {
    const struct vector_scale *a = &q->scale, *b = scale;
    const double dot = a->step * b->step * product;
    if (q->shape->distance == INDEX_DOT_PRODUCT) {
        const double error = a->length * b->error + a->error * (b->length + b->error);
        return (struct vector_bounds){-dot - error, -dot + error};
    }
    const double apart = sqrt(fabs(a->length * a->length + b->length * b->length - 2 * dot));
    const double lower = at_least_zero(apart - a->error - b->error);
    const double upper = apart + a->error + b->error;
    if (q->shape->distance == INDEX_EUCLIDEAN)
        return (struct vector_bounds){lower, upper};
    if (a->step == 0 || b->step == 0)
        return (struct vector_bounds){1, 1};
    return (struct vector_bounds){lower * lower / 2, upper * upper / 2};
}
