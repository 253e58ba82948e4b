/* Positions in a shard, and the forms in which clients see them. The functions are pure.
 *
 *    sequence number  "1" | shard number (10 digits) | log index (20) | mutation number (4)
 *    iterator token   seven numbers of 16 hex digits: group id, shard number, index, mutation
 * number, chain hash, time of issue, and a checksum over these and the stream's name
 *
 * The checksum detects accidents. It is no secret, because a forged token gives access to nothing
 * that GetShardIterator would not. */
#ifndef TC_CORE_STREAM_POSITION_H
#define TC_CORE_STREAM_POSITION_H

#include "base/slice.h"

enum {
    STREAM_SEQUENCE_BYTES = 36, /* with the terminating zero, like the next size */
    STREAM_TOKEN_BYTES = 7 * 16 + 1,
    STREAM_NUMBER_MAX = 9999,
    STREAM_ITERATOR_LIFE_MS = 15 * 60 * 1000,
};

struct stream_position {
    uint64_t shard;
    uint64_t index;
    uint64_t number; /* of the mutation within the entry */
};

struct stream_iterator {
    uint64_t group_id;           /* only for the router's choice of a daemon */
    struct stream_position next; /* the first position that has not been read */
    uint64_t chain;              /* of the entry before next.index; 0: unknown */
    uint64_t issued_ms;
};

void stream_sequence_format(struct stream_position p, char ret_text[STREAM_SEQUENCE_BYTES]);
/* Return false if the text is not a sequence number. Leading zeros are ignored. */
bool stream_sequence_parse(struct tc_slice text, struct stream_position *ret_position);

void stream_token_format(const struct stream_iterator *it, struct tc_slice stream_name,
                         char ret_text[STREAM_TOKEN_BYTES]);
/* Return false if the text is not a token of this stream. */
bool stream_token_parse(struct tc_slice text, struct tc_slice stream_name,
                        struct stream_iterator *ret_iterator);

#endif
