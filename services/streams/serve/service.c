/* The set of cached streams, and the helpers of service_private.h. */
#include "streams/serve/service_private.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <stdarg.h>
#include <stdio.h>

struct stream_service *stream_service_new(const struct stream_options *options) {
    struct stream_service *s = tc_calloc(1, sizeof *s);
    s->options = *options;
    stream_cache_init(&s->cache, options->cache_bytes);
    return s;
}

static void free_stream(struct stream *stream) {
    tercet__pb__stream_record__free_unpacked(stream->record, NULL);
    stream_state_deinit(&stream->state);
    free(stream);
}

void stream_service_free(struct stream_service *s) {
    struct tc_slice name;
    void *stream;
    if (s == NULL)
        return;
    for (size_t at = 0; tc_map_next(&s->streams, &at, &name, &stream);)
        free_stream(stream);
    tc_map_deinit(&s->streams);
    stream_cache_deinit(&s->cache);
    free(s);
}

struct stream_stats stream_service_stats(const struct stream_service *s, uint64_t mono_ms) {
    struct stream_stats stats = s->stats;
    struct tc_slice name;
    void *value;
    for (size_t at = 0; tc_map_next(&s->streams, &at, &name, &value);) {
        const struct stream *stream = value;
        stats.streams += stream->maintained;
        stats.open_shards += stream->state.open_count;
        stats.stalled_streams +=
            stream->unfinished_ms != 0 && mono_ms >= stream->unfinished_ms + STREAM_STALLED_MS;
    }
    stats.cache_bytes = s->cache.bytes;
    return stats;
}

struct stream *stream__acquire(struct stream_service *s, const char *table, uint64_t capture_id) {
    const struct stream_name name = stream_name(table, capture_id);
    struct stream *known = tc_map_get(&s->streams, tc_slice_str(name.text));
    if (known && strcmp(known->table, table) == 0) {
        known->users++;
        return known;
    }
    struct stream *stream = tc_malloc(sizeof *stream);
    *stream = (struct stream){.name = name, .capture_id = capture_id, .users = 1};
    (void)snprintf(stream->table, sizeof stream->table, "%s", table);
    if (known ==
        NULL) /* otherwise two table names have the same hash, and this one is not cached */
        tc_map_put(&s->streams, tc_slice_str(name.text), stream);
    return stream;
}

void stream__release(struct stream_service *s, struct stream *stream) {
    TC_ASSERT(stream->users > 0);
    const bool cached = tc_map_get(&s->streams, tc_slice_str(stream->name.text)) == stream;
    if (--stream->users > 0 || (cached && stream->maintained))
        return;
    if (cached)
        tc_map_del(&s->streams, tc_slice_str(stream->name.text));
    free_stream(stream);
}

/* ---- tasks */

void stream__set_problem(struct stream_task *t, tc_err err, const char *format, ...) {
    char what[400];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(what, sizeof what, format, args);
    va_end(args);
    (void)snprintf(t->problem, sizeof t->problem, "%s (%s)", what, tc_err_name(err));
}

void *stream__alloc(struct stream_task *t, size_t count, size_t size) {
    void *memory = tc_arena_calloc(&t->arena, max_u64(count, 1), size);
    TC_ASSERT(memory != NULL);
    return memory;
}

char *stream__strdup(struct stream_task *t, const char *text) {
    const size_t size = strlen(text) + 1;
    return memcpy(stream__alloc(t, size, 1), text, size);
}

static void *allocate_in_task(void *task, size_t size) {
    return stream__alloc(task, size, 1);
}

static void keep_in_task(void *task, void *memory) {
    (void)task, (void)memory;
}

void *stream__unpack(struct stream_task *t, const ProtobufCMessageDescriptor *type,
                     struct tc_slice bytes) {
    ProtobufCAllocator allocator = {allocate_in_task, keep_in_task, t};
    return proto_unpack(type, &allocator, bytes.len, bytes.data);
}

void *stream__copy(struct stream_task *t, const ProtobufCMessage *message) {
    struct tc_buf packed = {0};
    proto_append(&packed, message);
    void *copy = stream__unpack(t, message->descriptor, tc_buf_slice(&packed));
    TC_ASSERT(copy != NULL);
    tc_buf_deinit(&packed);
    return copy;
}

tc_err stream__read_records(struct stream_task *t, const char *kind, const char *first,
                            const char *last, struct catalog_records *ret_records) {
    tc_err err = t->catalog.read(t->catalog.user, kind, first, last, &t->arena, ret_records);
    return err == TC_OK ? TC_OK : STREAM_FAIL(t, TC_EUNAVAILABLE, "cannot read the system tables");
}

tc_err stream__get_record(struct stream_task *t, const char *kind, const char *name,
                          struct system_record *ret_record) {
    tc_err err = catalog_io_get(&t->catalog, kind, name, &t->arena, ret_record);
    return err == TC_OK ? TC_OK : STREAM_FAIL(t, TC_EUNAVAILABLE, "cannot read the system tables");
}

tc_err stream__get_placement(struct stream_task *t, uint64_t group_id,
                             struct system_record *ret_record) {
    char name[24];
    (void)snprintf(name, sizeof name, "%020" PRIu64, group_id);
    return stream__get_record(t, SYSTEM_KIND_PARTITION, name, ret_record);
}

tc_err stream__write_record(struct stream_task *t, const char *kind, const char *name,
                            uint64_t expected, const ProtobufCMessage *message) {
    struct tc_buf packed = {0};
    proto_append(&packed, message);
    const struct system_record record = {tc_slice_str(kind), tc_slice_str(name), expected + 1,
                                         tc_buf_slice(&packed)};
    tc_err err = t->catalog.write(t->catalog.user, &record, expected);
    tc_buf_deinit(&packed);
    return err == TC_OK ? TC_OK : STREAM_FAIL(t, err, "cannot write to the system tables");
}
