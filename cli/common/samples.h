/* samples: read values from metrics in the Prometheus text format, as Tercet's daemons write it.
 * Lines that are comments or malformed are skipped. */
#ifndef TC_CLI_COMMON_SAMPLES_H
#define TC_CLI_COMMON_SAMPLES_H

#include "base/slice.h"

struct sample {
    struct tc_slice labels; /* between the braces; points into the text */
    double value;
};

/* The next sample of that metric in *text, which is advanced beyond it. False: there is none. */
bool samples_next(const char **text, const char *name, struct sample *ret_sample);
/* The first sample's value, or 0. */
double samples_value(const char *text, const char *name);
/* The sum of the samples whose labels contain both texts, such as `outcome="ok"`. "" is in all. */
double samples_sum(const char *text, const char *name, const char *first, const char *second);

#endif
