/* Numbers as the elements of vectors. All numbers must have been checked. */
#ifndef TC_CORE_NUMBER_FLOAT_H
#define TC_CORE_NUMBER_FLOAT_H

#include "core/number/number.h"

/* Return true if the number rounds to a finite 32-bit float. */
bool number_fits_float(struct tc_slice number);
/* Return the IEEE 754 bits of the float that is nearest to a number that fits. A number that agrees
 * with the midpoint of two floats in its first 17 digits may get the other one. */
uint32_t number_float_bits(struct tc_slice number);
/* Append the number with an exponent, such as "-3.5E+38". */
void number_append_scientific(struct tc_buf *out, struct tc_slice number);

#endif
