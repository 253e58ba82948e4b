/* A consumer that behaves like the Kinesis Client Library. */
#include "world.h"

#include "proto/bytes.h"

#include <stdio.h>

#define COPY(array, text) snprintf(array, sizeof(array), "%s", text)

static Tercet__Pb__StreamRef stream = {PROTOBUF_C_MESSAGE_INIT(&tercet__pb__stream_ref__descriptor),
                                       table_name, CAPTURE_ID};

static struct lease *find_lease(struct consumer *c, const char *id) {
    for (size_t i = c->count; id[0] && i-- > 0;)
        if (strcmp(c->leases[i].id, id) == 0)
            return &c->leases[i];
    return NULL;
}

/* Lists only the shards after the last known one, so it misses an id that is out of order. */
struct outcome consumer_list(struct consumer *c, struct daemon *d) {
    Tercet__Pb__DescribeStreamRequest request = TERCET__PB__DESCRIBE_STREAM_REQUEST__INIT;
    Tercet__Pb__DescribeStreamReply reply = TERCET__PB__DESCRIBE_STREAM_REPLY__INIT;
    struct stream_task t = task_begin(d);
    request.stream = &stream;
    if (c->count > 0)
        request.after_shard_id = c->leases[c->count - 1].id;
    tc_err err = stream_describe(&t, &request, &reply);
    for (size_t i = 0; i < reply.n_shards; i++) {
        TC_ASSERT(c->count < SHARDS_MAX);
        COPY(c->leases[c->count].id, reply.shards[i]->id);
        COPY(c->leases[c->count].parent_id, reply.shards[i]->parent_id);
        COPY(c->leases[c->count].first, reply.shards[i]->first_sequence);
        c->count++;
    }
    task_end(&t);
    return (struct outcome){err, reply.fault};
}

struct outcome consumer_seek(struct lease *l, struct daemon *d, Tercet__Pb__IteratorType type,
                             uint64_t timestamp_ms) {
    Tercet__Pb__GetIteratorRequest request = TERCET__PB__GET_ITERATOR_REQUEST__INIT;
    Tercet__Pb__GetIteratorReply reply = TERCET__PB__GET_ITERATOR_REPLY__INIT;
    struct stream_task t = task_begin(d);
    request.stream = &stream;
    request.shard_id = l->id;
    request.type = type;
    request.sequence = l->gap_end[0] ? l->gap_end : l->checkpoint[0] ? l->checkpoint : l->first;
    request.timestamp_ms = timestamp_ms;
    request.now_ms = world.now_ms;
    tc_err err = stream_get_iterator(&t, &request, &reply);
    COPY(l->token, reply.token);
    if (reply.fault == TERCET__PB__STREAM_FAULT__FAULT_TRIMMED)
        COPY(l->gap_end, reply.resume_after);
    task_end(&t);
    return (struct outcome){err, reply.fault};
}

static void take_record(struct consumer *c, struct lease *l, const Tercet__Pb__ChangeRecord *r) {
    struct item_value value, key;
    uint64_t number;
    TC_ASSERT(item_get(proto_slice(r->new_image), TC_SLICE_LIT("v"), &value));
    TC_ASSERT(item_get(proto_slice(r->keys), TC_SLICE_LIT("k"), &key));
    memcpy(&number, value.body.data, sizeof number);
    struct version *v = &world.versions[number];
    world_require(tc_slice_eq(key.body, tc_slice_str(world.keys[v->key].name)), "a key is wrong");
    world_require(number > c->newest[v->key], "a record is repeated or out of order");
    world_require(strcmp(r->sequence, l->checkpoint) > 0, "a sequence number does not rise");
    world_require(r->old_image.len > 0, "an old image is missing");
    c->newest[v->key] = number;
    c->records++;
    v->seen = true;
    l->gap_end[0] = '\0';
    l->version = number;
    COPY(l->checkpoint, r->sequence);
}

static void require_children(struct lease *l, struct daemon *d) {
    Tercet__Pb__DescribeStreamRequest request = TERCET__PB__DESCRIBE_STREAM_REQUEST__INIT;
    Tercet__Pb__DescribeStreamReply reply = TERCET__PB__DESCRIBE_STREAM_REPLY__INIT;
    struct stream_task t = task_begin(d);
    request.stream = &stream;
    request.parent_shard_id = l->id;
    world_require(stream_describe(&t, &request, &reply) != TC_OK || reply.n_shards > 0,
                  "a finished shard has no child");
    task_end(&t);
}

void consumer_check_endings(struct consumer *c, struct daemon *d, enum expected_ending expected) {
    for (size_t i = 0; i < c->count; i++) {
        Tercet__Pb__DescribeStreamRequest request = TERCET__PB__DESCRIBE_STREAM_REQUEST__INIT;
        Tercet__Pb__DescribeStreamReply reply = TERCET__PB__DESCRIBE_STREAM_REPLY__INIT;
        struct stream_task t = task_begin(d);
        const struct lease *l = &c->leases[i];
        request.stream = &stream;
        request.limit = 1;
        if (i > 0)
            request.after_shard_id = c->leases[i - 1].id;
        if (stream_describe(&t, &request, &reply) != TC_OK || reply.n_shards != 1) {
            world_require(false, "a shard is not listed");
        } else if (!world.versions[l->version].lost) {
            const Tercet__Pb__ShardInfo *s = reply.shards[0];
            const int order =
                strcmp(s->last_sequence, l->version ? l->checkpoint : s->first_sequence);
            struct stream_position end = {0};
            (void)stream_sequence_parse(tc_slice_str(s->last_sequence), &end);
            const bool may_be_after = expected != ENDS_AT_LAST_RECORD || world.dropped[end.index];
            world_require(order == 0 ? expected != ENDS_AFTER_LAST_RECORD
                                     : order > 0 && may_be_after,
                          "a shard has a wrong ending number");
        }
        task_end(&t);
    }
}

struct outcome consumer_read(struct consumer *c, struct lease *l, struct daemon *d,
                             uint32_t limit) {
    Tercet__Pb__GetRecordsRequest request = TERCET__PB__GET_RECORDS_REQUEST__INIT;
    Tercet__Pb__GetRecordsReply reply = TERCET__PB__GET_RECORDS_REPLY__INIT;
    struct stream_task t = task_begin(d);
    request.stream = &stream;
    request.token = l->token;
    request.limit = limit;
    request.now_ms = world.now_ms;
    tc_err err = stream_get_records(&t, &request, &reply);
    if (err == TC_OK && reply.fault == TERCET__PB__STREAM_FAULT__FAULT_NONE) {
        world_require(reply.n_records <= limit, "a page exceeds its limit");
        for (size_t i = 0; i < reply.n_records; i++)
            take_record(c, l, reply.records[i]);
        COPY(l->token, reply.next_token);
        l->finished = l->token[0] == '\0';
    } else if (reply.fault == TERCET__PB__STREAM_FAULT__FAULT_TRIMMED) {
        COPY(l->gap_end, reply.resume_after);
    }
    task_end(&t);
    return (struct outcome){err, reply.fault};
}

static struct daemon *any_daemon(void) {
    return &world.daemons[tc_prng_below(&world.random, DAEMONS)];
}

static void require_no_fault(struct outcome o) {
    world_require(o.fault == TERCET__PB__STREAM_FAULT__FAULT_NONE, "a valid request is rejected");
    world_require(o.err != TC_ECORRUPT, "a request reports damage");
}

static void note_loss(struct consumer *c, struct lease *l, struct outcome o) {
    if (!world.has_gaps || o.fault != TERCET__PB__STREAM_FAULT__FAULT_TRIMMED) {
        require_no_fault(o);
        return;
    }
    c->losses++;
    l->token[0] = '\0';
    l->finished = l->gap_end[0] == '\0';
}

static void resume(struct consumer *c, struct lease *l) {
    Tercet__Pb__IteratorType type = TERCET__PB__ITERATOR_TYPE__ITERATOR_TRIM_HORIZON;
    if (l->checkpoint[0] || l->gap_end[0])
        type = TERCET__PB__ITERATOR_TYPE__ITERATOR_AFTER_SEQUENCE;
    else if (world.has_gaps)
        type = TERCET__PB__ITERATOR_TYPE__ITERATOR_AT_SEQUENCE;
    note_loss(c, l, consumer_seek(l, any_daemon(), type, 0));
}

void consumer_step(struct consumer *c, uint32_t limit) {
    require_no_fault(consumer_list(c, any_daemon()));
    for (struct lease *l = c->leases; l < c->leases + c->count; l++) {
        const struct lease *parent = l->finished ? NULL : find_lease(c, l->parent_id);
        if (l->finished || (parent && !parent->finished))
            continue;
        if (l->token[0] == '\0' || chance(10))
            resume(c, l);
        if (l->token[0] != '\0')
            note_loss(c, l, consumer_read(c, l, any_daemon(), limit));
        if (l->finished && table_state() == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED)
            require_children(l, any_daemon());
    }
}
