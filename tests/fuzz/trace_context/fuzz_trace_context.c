/* The trace headers that a router accepts are unchanged by being written and parsed again. The same
 * input is also read as a server's timing and as a collector's response. */
#include "base/assert.h"
#include "proto/tracing.pb-c.h"
#include "telemetry/tracing/otlp.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_parent(struct tc_slice input) {
    struct tracing_context context, again;
    char text[TRACING_PARENT_CHARS + 1];
    if (!tracing_parent_parse(input, &context))
        return;
    tracing_parent_format(&context, text);
    /* Only the two digits at each end, the version and the flags, may differ. */
    TC_ASSERT(memcmp(text + 2, input.data + 2, TRACING_PARENT_CHARS - 4) == 0);
    TC_ASSERT(tracing_parent_parse(tc_slice_str(text), &again));
    TC_ASSERT(again.is_sampled == context.is_sampled);
}

static void check_state(struct tc_slice headers) {
    struct tracing_state state = {0}, again = {0};
    while (headers.len > 0)
        tracing_state_add(&state, tc_slice_cut(&headers, '\n'));
    for (const char *c = state.text; *c; c++)
        TC_ASSERT(*c >= ' ' && *c <= '~');
    tracing_state_add(&again, tc_slice_str(state.text));
    TC_ASSERT(!again.is_invalid && strcmp(again.text, state.text) == 0);
}

static void read_extensions(struct tc_slice input) {
    Tercet__Pb__SlowestRequest *message =
        tercet__pb__slowest_request__unpack(NULL, input.len, input.data);
    if (message == NULL)
        return;
    (void)tracing_is_sampled(&message->base);
    (void)tracing_find_timing(&message->base);
    tercet__pb__slowest_request__free_unpacked(message, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct tc_slice input = tc_slice(data, size);
    check_parent(input);
    check_state(input);
    read_extensions(input);
    (void)tracing_find_packed_timing(input);
    TC_ASSERT(tracing_otlp_rejected(input) <= INT64_MAX);
    return 0;
}
