/* Converts the floats of a search's response to decimal. */
#include "router/api/search/api_search.h"

#include "base/assert.h"
#include "core/json/json.h"
#include "core/number/number_float.h"

#include <float.h>
#include <math.h>
#include <stdio.h>

enum {
    FIRST_DIGIT = 100000000, /* its place value among FLT_DECIMAL_DIG digits */
};

void api_write_score(struct tc_buf *out, double score) {
    char text[32];
    const double limited = fmax(-(double)FLT_MAX, fmin(score, (double)FLT_MAX));
    (void)snprintf(text, sizeof text, "%.*g", DBL_DECIMAL_DIG, limited == 0 ? 0.0 : limited);
    json_add_raw(out, "Score", tc_slice_str(text));
    if (strpbrk(text, ".e") == NULL)
        tc_buf_append_str(out, ".0"); /* or Python's SDK would return an integer */
}

/* Make the number digits * 10^exponent, and return true if it converts to the float. */
static bool converts_to(float element, long digits, int exponent, struct number *ret_number) {
    char text[48];
    uint32_t bits;
    memcpy(&bits, &element, sizeof bits);
    (void)snprintf(text, sizeof text, "%lde%d", digits, exponent);
    const tc_err err = number_parse(tc_slice_str(text), ret_number, NULL);
    TC_ASSERT(err == TC_OK);
    return number_fits_float(number_slice(ret_number)) &&
           number_float_bits(number_slice(ret_number)) == bits;
}

/* Round to more and more digits. Doubles only propose a number, and the exact conversion decides.
 * The last attempt has enough digits for any float. */
static struct number shortest_number(float element) {
    struct number number;
    number_from_u64(0, &number);
    if (element == 0)
        return number;
    const int exponent = (int)floor(log10(fabs((double)element))) - (FLT_DECIMAL_DIG - 1);
    const double scale = pow(10, -exponent), scaled = (double)element * scale;
    const double reach = fmax(fabs(scaled) * (double)FLT_EPSILON / 2, (double)FLT_TRUE_MIN * scale);
    for (long place = FIRST_DIGIT; place > 0; place /= 10) {
        const long digits = lrint(scaled / (double)place) * place;
        if (fabs((double)digits - scaled) <= reach + 1 &&
            converts_to(element, digits, exponent, &number))
            break;
    }
    return number;
}

tc_err api_vector_unpack(struct tc_slice packed, struct tc_buf *out) {
    const size_t count = packed.len / sizeof(float);
    struct tc_buf elements = {0};
    size_t done = 0;
    for (; done < count; done++) {
        float element;
        memcpy(&element, packed.data + done * sizeof element, sizeof element);
        if (!isfinite(element))
            break;
        const struct number number = shortest_number(element);
        item_put_number_bytes(&elements, number_slice(&number));
    }
    if (done == count)
        item_put_container(out, ITEM_L, count, tc_buf_slice(&elements));
    tc_buf_deinit(&elements);
    return done == count ? TC_OK : TC_ECORRUPT;
}
