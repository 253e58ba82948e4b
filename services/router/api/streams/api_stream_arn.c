#include "router/api/streams/api_stream_arn.h"

#include <ctype.h>
#include <time.h>

#define LABEL_FORM "0000-00-00T00:00:00.000"

void api_stream_label_write(struct tc_buf *out, uint64_t id) {
    time_t seconds = (time_t)(id / 1000);
    struct tm t = {0};
    (void)gmtime_r(&seconds, &t);
    tc_buf_printf(out, "%04d-%02d-%02dT%02d:%02d:%02d.%03u", t.tm_year + 1900, t.tm_mon + 1,
                  t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec, (unsigned)(id % 1000));
}

static int number_at(struct tc_slice label, size_t start, size_t len) {
    int value = 0;
    for (size_t i = start; i < start + len; i++)
        value = value * 10 + (label.data[i] - '0');
    return value;
}

/* Formatting the result again rejects wrong characters and dates such as the 31st of June. */
static uint64_t id_of_label(struct tc_slice label) {
    if (label.len != strlen(LABEL_FORM))
        return 0;
    struct tm t = {.tm_year = number_at(label, 0, 4) - 1900,
                   .tm_mon = number_at(label, 5, 2) - 1,
                   .tm_mday = number_at(label, 8, 2),
                   .tm_hour = number_at(label, 11, 2),
                   .tm_min = number_at(label, 14, 2),
                   .tm_sec = number_at(label, 17, 2)};
    int64_t id = (int64_t)timegm(&t) * 1000 + number_at(label, 20, 3);
    if (id <= 0)
        return 0;
    struct tc_buf canonical = {0};
    api_stream_label_write(&canonical, (uint64_t)id);
    bool valid = tc_slice_eq(tc_buf_slice(&canonical), label);
    tc_buf_deinit(&canonical);
    return valid ? (uint64_t)id : 0;
}

bool api_stream_arn_read(struct tc_slice text, struct api_stream_arn *ret_arn) {
    struct api_arn arn;
    if (!api_arn_read(text, "stream", &arn))
        return false;
    *ret_arn = (struct api_stream_arn){text, arn.region, arn.table, id_of_label(arn.id)};
    return true;
}

bool api_iterator_read(struct tc_slice text, struct api_stream_arn *ret_arn,
                       struct tc_slice *ret_token) {
    const struct tc_slice separator = TC_SLICE_LIT(API_ITERATOR_SEPARATOR);
    size_t token_at = text.len;
    while (token_at > 0 && isxdigit(text.data[token_at - 1]))
        token_at--;
    if (token_at == text.len || token_at < separator.len)
        return false;
    size_t arn_len = token_at - separator.len;
    *ret_token = tc_slice_from(text, token_at);
    return tc_slice_has_prefix(tc_slice_from(text, arn_len), separator) &&
           api_stream_arn_read(tc_slice(text.data, arn_len), ret_arn) && ret_arn->id != 0;
}
