/* Treats the input as a sequence number, as an iterator token, and as a shard journal in which each
 * record is preceded by its length. */
#include "base/assert.h"
#include "base/reader.h"
#include "core/stream/position.h"
#include "stream/state.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_sequence(struct tc_slice input) {
    struct stream_position position;
    char text[STREAM_SEQUENCE_BYTES];
    if (!stream_sequence_parse(input, &position))
        return;
    stream_sequence_format(position, text);
    TC_ASSERT(tc_slice_eq(tc_slice_str(text), tc_slice_from(input, input.len - strlen(text))));
}

/* Even a rejected token gives fields, which must survive a round trip for one stream only. */
static void check_token(struct tc_slice input) {
    struct stream_iterator it, again;
    char text[STREAM_TOKEN_BYTES];
    (void)stream_token_parse(input, TC_SLICE_LIT("a"), &it);
    stream_token_format(&it, TC_SLICE_LIT("a"), text);
    TC_ASSERT(!stream_token_parse(tc_slice_str(text), TC_SLICE_LIT("b"), &again));
    TC_ASSERT(stream_token_parse(tc_slice_str(text), TC_SLICE_LIT("a"), &again));
    TC_ASSERT(memcmp(&it, &again, sizeof it) == 0);
}

static void check_journal(struct tc_slice input, uint64_t deleted_through) {
    struct stream_state state;
    size_t open_count = 0;
    stream_state_init(&state, deleted_through);
    for (struct tc_reader r = tc_reader(input); tc_reader_ok(&r);) {
        const struct tc_slice data = tc_reader_lenbytes(&r);
        Tercet__Pb__JournalRecord *record =
            tercet__pb__journal_record__unpack(NULL, data.len, data.data);
        if (record)
            TC_IGNORE(stream_state_apply(&state, record)); /* an error changes nothing */
        tercet__pb__journal_record__free_unpacked(record, NULL);
    }
    for (size_t i = 0; i < state.count; i++) {
        TC_ASSERT(stream_state_find(&state, state.shards[i].number) == &state.shards[i]);
        TC_ASSERT(stream_state_after_id(&state, state.shards[i].id) == i + 1);
        open_count += state.shards[i].closed_by == 0;
    }
    TC_ASSERT(open_count == state.open_count);
    stream_state_deinit(&state);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    check_sequence(tc_slice(data, size));
    check_token(tc_slice(data, size));
    check_journal(tc_slice(data, size), 0);
    check_journal(tc_slice(data, size), 3);
    return 0;
}
