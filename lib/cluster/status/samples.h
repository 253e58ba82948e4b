/* samples: read values from metrics in the Prometheus text format, as Tercet's daemons write it.
 * Lines that are comments or malformed are skipped. */
#ifndef TC_CLUSTER_STATUS_SAMPLES_H
#define TC_CLUSTER_STATUS_SAMPLES_H

#include "base/buf.h"
#include "base/slice.h"

struct sample {
    struct tc_slice labels; /* between the braces; points into the text */
    double value;
};

/* Find the next sample of the metric `name` in `*text`, and advance `*text` past that sample.
 * Returns false if no sample is left. */
bool samples_next(const char **text, const char *name, struct sample *ret_sample);
/* Return the value of the metric's first sample, or 0 if it has no samples. */
double samples_value(const char *text, const char *name);
/* Sum the metric's samples whose labels contain both `first` and `second`, for example
 * `outcome="ok"`. An empty string matches every sample. */
double samples_sum(const char *text, const char *name, const char *first, const char *second);
/* Append `pattern`, replacing "#" with the sample's rounded value and "{name}" with the value of
 * that label, or with "(unknown)" if it has no such label. Labels may contain control characters.
 */
void samples_describe(struct sample sample, const char *pattern, struct tc_buf *ret_text);

#endif
