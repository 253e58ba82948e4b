/* Scans of many segments at once, into one export. */
#include "export.h"

#include "base/assert.h"

#include <stdio.h>

/* What was read until now is whole, and written before the end. */
static void give_up(struct export_run *run, const char *what, const char *why) {
    if (run->failed)
        return;
    run->failed = true;
    progress_clear(&run->progress);
    fprintf(stderr, "tercet export: %s: %s\n", what, why);
}

static void send_next(struct export_segment *s) {
    struct tc_buf *b = &s->call.body;
    tc_buf_clear(b);
    tc_buf_printf(b,
                  "{\"TableName\":\"%s\",\"ConsistentRead\":true,\"Segment\":%u,"
                  "\"TotalSegments\":%u",
                  s->run->table.name, s->index, s->run->segment_count);
    if (s->next.len > 0) {
        tc_buf_append_str(b, ",\"ExclusiveStartKey\":");
        tc_buf_append_slice(b, tc_buf_slice(&s->next));
    }
    tc_buf_append_str(b, "}");
    s->busy = true;
    s->run->running++;
    client_send(s->run->client, &s->call, 0);
}

/* ---- pages */

static tc_err take_items(struct export_run *run, struct json_reader *r) {
    struct json_diag diag;
    TC_TRY(json_array_begin(r));
    for (;;) {
        bool more;
        TC_TRY(json_array_next(r, &more));
        if (!more)
            return TC_OK;
        tc_buf_clear(&run->item);
        TC_TRY(json_item_read(&run->reader, r, &run->item, &diag));
        const struct transfer_record record = {.item = tc_buf_slice(&run->item)};
        transfer_export_add(run->out, &record);
    }
}

static tc_err take_page(struct export_segment *s) {
    struct export_run *run = s->run;
    struct tc_slice key, items = TC_SLICE_EMPTY, next = TC_SLICE_EMPTY;
    tc_arena_reset(&run->arena);
    struct json_reader r = json_reader(tc_buf_slice(&s->call.answer), &run->arena, JSON_DEPTH_MAX);
    TC_TRY(json_object_begin(&r));
    for (;;) {
        bool more;
        TC_TRY(json_object_next(&r, &more, &key));
        if (!more)
            break;
        if (tc_slice_eq(key, TC_SLICE_LIT("Items")))
            TC_TRY(json_raw(&r, &items));
        else if (tc_slice_eq(key, TC_SLICE_LIT("LastEvaluatedKey")))
            TC_TRY(json_raw(&r, &next));
        else
            TC_TRY(json_skip(&r));
    }
    TC_TRY(json_end(&r));
    if (items.len == 0)
        return TC_EINVAL;
    r = json_reader(items, &run->arena, JSON_DEPTH_MAX);
    TC_TRY(take_items(run, &r));
    tc_buf_clear(&s->next);
    tc_buf_append_slice(&s->next, next);
    s->done = next.len == 0;
    return TC_OK;
}

static void write_file(struct export_run *run) {
    tc_err err = transfer_export_flush(run->out);
    if (err == TC_OK)
        err = export_state_save(run);
    if (err == TC_OK)
        return;
    give_up(run, "cannot write", transfer_place_why(run->place, err));
    run->broken = true;
}

static bool begin_next(struct export_run *run) {
    while (run->next_segment < run->segment_count && run->segments[run->next_segment].done)
        run->next_segment++;
    if (run->next_segment == run->segment_count)
        return false;
    send_next(&run->segments[run->next_segment++]);
    return true;
}

static void answered(struct client_call *call) {
    struct export_segment *s = call->user;
    struct export_run *run = s->run;
    s->busy = false;
    run->running--;
    if (run->failed)
        return;
    if (call->status != 200) {
        struct client_fault f = client_fault(call);
        give_up(run, f.name[0] ? f.name : run->table.name, f.text);
        return;
    }
    if (take_page(s) != TC_OK) {
        give_up(run, run->table.name, "an answer is no page of a scan");
        run->broken = true; /* part of it may have been taken */
        return;
    }
    if (transfer_export_is_full(run->out))
        write_file(run);
}

/* ---- all */

static void go_on(struct export_run *run) {
    for (uint32_t i = 0; i < run->next_segment; i++) {
        struct export_segment *s = &run->segments[i];
        if (!s->busy && !s->done)
            send_next(s);
    }
    while (run->running < run->connections && begin_next(run))
        ;
}

bool export_scan(struct export_run *run, const volatile int *stop) {
    for (uint32_t i = 0; i < run->segment_count; i++) {
        struct export_segment *s = &run->segments[i];
        s->run = run;
        s->index = i;
        s->call.operation = "Scan";
        s->call.done = answered;
        s->call.user = s;
    }
    while (!run->failed && !*stop) {
        go_on(run);
        if (run->running == 0)
            break;
        client_turn(run->client, 100);
        uint64_t items = transfer_export_items(run->out, true);
        progress_tell(&run->progress, items, items);
    }
    /* Pages that are under way are read again by whoever goes on. */
    if (!run->broken)
        write_file(run);
    for (uint32_t i = 0; i < run->segment_count; i++)
        client_call_deinit(run->client, &run->segments[i].call);
    progress_clear(&run->progress);
    return !run->failed;
}
