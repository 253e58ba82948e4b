/* Scans many segments of a table concurrently into one export. */
#include "export.h"

#include "base/assert.h"
#include "base/name_text.h"
#include "cli/common/printable.h"
#include "core/json/json_fields.h"

#include <stdio.h>

/* Print the first error and stop the scan. The pages read so far are still written. */
static void fail_export(struct export_run *run, const char *what, const char *why) {
    if (run->failed)
        return;
    run->failed = true;
    progress_clear(&run->progress);
    printable_fprintf(stderr, "tercet export: %s: %s\n", what, why);
}

static void request_next_page(struct export_segment *s) {
    struct tc_buf *b = &s->call.body;
    tc_buf_clear(b);
    json_begin(b);
    json_add_text(b, "TableName", s->run->table.name);
    json_add_bool(b, "ConsistentRead", true);
    json_add_u64(b, "Segment", s->index);
    json_add_u64(b, "TotalSegments", s->run->segment_count);
    if (s->next.len > 0)
        json_add_raw(b, "ExclusiveStartKey", tc_buf_slice(&s->next));
    json_close(b, "}");
    s->busy = true;
    s->run->running++;
    client_send(s->run->client, &s->call, 0);
}

/* ---- what untyped CSV changes */

/* An import takes the types of the primary key from the table, and reads other cells as strings. */
static bool loses_type(const struct export_run *run, struct tc_slice name, struct item_value v) {
    return (v.type != ITEM_S || v.body.len == 0) && !tc_slice_eq(name, run->keys[0]) &&
           !tc_slice_eq(name, run->keys[1]);
}

static void warn_of_changes(struct export_run *run, struct tc_slice item) {
    const struct export_format *f = &EXPORT_FORMATS[run->format];
    struct tc_slice name;
    struct item_value v;
    if (f->format != TRANSFER_FORMAT_CSV || f->csv_style == TRANSFER_CSV_TYPED)
        return;
    for (struct item_iter it = item_iter(item); item_next(&it, &name, &v);) {
        if (!run->warned_of_types && loses_type(run, name, v)) {
            run->warned_of_types = true;
            progress_clear(&run->progress);
            printable_fprintf(stderr,
                              "tercet export: warning: this format loses types, for example of "
                              "\"%s\" (%s). An import will read the values as strings, and drop "
                              "NULL and empty values. Use --format typed-csv to keep them.\n",
                              tc_name_text(name).text,
                              v.type == ITEM_S ? "an empty string" : item_type_name(v.type));
        }
        if (!run->warned_of_formulas && transfer_csv_escapes(name, v)) {
            run->warned_of_formulas = true;
            progress_clear(&run->progress);
            printable_fprintf(stderr,
                              "tercet export: warning: some text looks like a formula, for example "
                              "in \"%s\". %s\n",
                              tc_name_text(name).text,
                              f->csv_style == TRANSFER_CSV_RAW
                                  ? "Do not open these files in a spreadsheet."
                                  : "It gets a leading apostrophe, which tercet import removes. "
                                    "Use --format raw-csv for programs other than spreadsheets.");
        }
    }
}

/* ---- pages */

static tc_err add_items(struct export_run *run, struct json_reader *r) {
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
        warn_of_changes(run, record.item);
        transfer_export_add(run->out, &record);
    }
}

static tc_err add_page(struct export_segment *s) {
    struct export_run *run = s->run;
    struct tc_slice items = TC_SLICE_EMPTY, next = TC_SLICE_EMPTY;
    tc_arena_reset(&run->arena);
    const struct json_field fields[] = {
        {"Items", .raw = &items}, {"LastEvaluatedKey", .raw = &next}, {0}};
    TC_TRY(json_fields_read(tc_buf_slice(&s->call.response), &run->arena, fields));
    if (items.len == 0)
        return TC_EINVAL;
    struct json_reader r = json_reader(items, &run->arena, JSON_DEPTH_MAX);
    TC_TRY(add_items(run, &r));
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
    fail_export(run, "cannot write", transfer_place_why(run->place, err));
    run->broken = true;
}

static bool start_next_segment(struct export_run *run) {
    while (run->next_segment < run->segment_count && run->segments[run->next_segment].done)
        run->next_segment++;
    if (run->next_segment == run->segment_count)
        return false;
    request_next_page(&run->segments[run->next_segment++]);
    return true;
}

static void on_page(struct client_call *call) {
    struct export_segment *s = call->user;
    struct export_run *run = s->run;
    s->busy = false;
    run->running--;
    if (run->failed)
        return;
    if (call->status != 200) {
        struct client_fault f = client_fault(call);
        fail_export(run, f.name[0] ? f.name : run->table.name, f.text);
        return;
    }
    if (add_page(s) != TC_OK) {
        fail_export(run, run->table.name, "the response is not a valid Scan page");
        run->broken = true; /* some of its items may have been added */
        return;
    }
    if (transfer_export_is_full(run->out))
        write_file(run);
}

/* ---- the scan loop */

static void send_requests(struct export_run *run) {
    for (uint32_t i = 0; i < run->next_segment; i++) {
        struct export_segment *s = &run->segments[i];
        if (!s->busy && !s->done)
            request_next_page(s);
    }
    while (run->running < run->connections && start_next_segment(run))
        ;
}

bool export_scan(struct export_run *run, const volatile int *stop) {
    for (uint32_t i = 0; i < run->segment_count; i++) {
        struct export_segment *s = &run->segments[i];
        s->run = run;
        s->index = i;
        s->call.operation = "Scan";
        s->call.done = on_page;
        s->call.user = s;
    }
    while (!run->failed && !*stop) {
        send_requests(run);
        if (run->running == 0)
            break;
        client_poll(run->client, 100);
        uint64_t items = transfer_export_items(run->out, true);
        progress_update(&run->progress, items, items);
    }
    /* Pages that are still in flight are read again when the export resumes. */
    if (!run->broken)
        write_file(run);
    for (uint32_t i = 0; i < run->segment_count; i++)
        client_call_deinit(run->client, &run->segments[i].call);
    progress_clear(&run->progress);
    return !run->failed;
}
