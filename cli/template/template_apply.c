/* Applies a plan to an endpoint. Everything that can be checked is checked before the first table
 * is created. The tables then advance together, in rounds of concurrent requests. */
#include "template_private.h"

#include "base/alloc.h"
#include "base/backoff.h"
#include "cli/common/printable.h"
#include "core/json/json_view.h"
#include "env/posix/millis.h"

#include <stdlib.h>

enum {
    ROUND_CALLS_MAX = 16,
    FIRST_PATIENCE_MS = 3000, /* short, so that a wrong endpoint is noticed quickly */
    PATIENCE_MS = 15000,      /* LimitExceededException is retried, but may be permanent */
    WAIT_MS_MAX = 300000,
    POLL_MS = 5,
    POLL_MS_MAX = 500,
};

struct job {
    const struct template_table *table;
    struct client_call call;
    struct tc_buf description; /* empty if the table does not exist */
    bool is_queued;
    bool is_created; /* by this process */
    bool has_failed;
};

struct apply {
    struct client *client;
    struct job *jobs;
    size_t count;
    size_t in_flight;
};

#define EACH_JOB(j, a) for (struct job *j = (a)->jobs; j < (a)->jobs + (a)->count; j++)

/* ---- requests */

static void on_response(struct client_call *call) {
    ((struct apply *)call->user)->in_flight--;
}

/* Returns the body, which the caller fills. */
static struct tc_buf *queue(struct job *j, const char *operation) {
    j->is_queued = true;
    j->call.operation = operation;
    j->call.patience_ms = PATIENCE_MS;
    tc_buf_clear(&j->call.body);
    return &j->call.body;
}

static void queue_for_table(struct job *j, const char *operation, const char *other_members) {
    tc_buf_printf(queue(j, operation), "{\"TableName\":\"%s\"%s}", j->table->name, other_members);
}

/* Send the queued calls, and wait for their responses. Returns false if there were none. */
static bool run_round(struct apply *a) {
    bool has_sent = false;
    EACH_JOB(j, a) {
        if (!j->is_queued)
            continue;
        while (a->in_flight == ROUND_CALLS_MAX)
            client_poll(a->client, 1000);
        j->call.done = on_response;
        j->call.user = a;
        a->in_flight++;
        has_sent = true;
        client_send(a->client, &j->call, 0);
    }
    while (a->in_flight > 0)
        client_poll(a->client, 1000);
    return has_sent;
}

/* Return true if the job took part in the last round, and remove it from the queue. */
static bool take_response(struct job *j) {
    const bool was_queued = j->is_queued;
    j->is_queued = false;
    return was_queued;
}

static bool failed_with(const struct client_call *call, const char *name) {
    return call->status != 200 && strcmp(client_fault(call).name, name) == 0;
}

static void print_rejection(const struct client_call *call, const char *place, const char *level,
                            const char *table) {
    const struct client_fault f = client_fault(call);
    printable_fprintf(stderr, "%s: %s: %s failed for %s: %s%s%s\n", place, level, call->operation,
                      table, f.name, f.name[0] ? ": " : "", f.text);
}

static void fail_job(struct job *j, const char *place) {
    print_rejection(&j->call, place, "error", j->table->name);
    j->has_failed = true;
}

static bool all_succeeded(const struct apply *a) {
    EACH_JOB(j, a) {
        if (j->has_failed)
            return false;
    }
    return true;
}

static bool has_text(struct tc_slice object, const char *name, const char *text) {
    char value[1024];
    (void)json_view_copy(json_view_get(object, name), value, sizeof value);
    return strcmp(value, text) == 0;
}

static struct tc_slice response_member(const struct client_call *call, const char *name) {
    return json_view_get(json_view_document(tc_buf_slice(&call->response)), name);
}

/* ---- describing */

static bool are_usable(struct tc_slice indexes) {
    struct tc_arena arena = {0};
    bool ok = true;
    struct json_cursor c = json_view_open(indexes, &arena);
    while (ok && json_view_next(&c))
        ok = has_text(c.value, "IndexStatus", "ACTIVE") ||
             has_text(c.value, "IndexStatus", "UPDATING");
    tc_arena_deinit(&arena);
    return ok;
}

/* A table of this process must be ACTIVE, because more changes follow. */
static bool is_usable(const struct job *j) {
    const struct tc_slice table = tc_buf_slice(&j->description);
    return (has_text(table, "TableStatus", "ACTIVE") ||
            (!j->is_created && has_text(table, "TableStatus", "UPDATING"))) &&
           are_usable(json_view_get(table, "GlobalSecondaryIndexes")) &&
           are_usable(json_view_get(table, "VectorIndexes"));
}

/* Describe the tables for which DescribeTable is queued, until each is usable or does not exist. */
static void await_tables(struct apply *a) {
    const uint64_t began_ms = posix_mono_ms();
    for (uint64_t round = 0; run_round(a); round++) {
        bool is_waiting = false;
        EACH_JOB(j, a) {
            if (!take_response(j))
                continue;
            tc_buf_clear(&j->description);
            tc_buf_append_slice(&j->description, response_member(&j->call, "Table"));
            if (!j->is_created && failed_with(&j->call, "ResourceNotFoundException"))
                continue;
            if (j->description.len == 0) {
                fail_job(j, j->table->place);
            } else if (!is_usable(j) && posix_mono_ms() - began_ms > WAIT_MS_MAX) {
                printable_fprintf(stderr,
                                  "%s: error: %s is not active after %d s; run `tercet status`\n",
                                  j->table->place, j->table->name, WAIT_MS_MAX / 1000);
                j->has_failed = true;
            } else if (!is_usable(j)) {
                j->is_queued = is_waiting = true;
            }
        }
        if (is_waiting)
            posix_sleep_ms(tc_backoff(POLL_MS, round / 2, POLL_MS_MAX));
    }
}

static void compare_schema(struct job *j) {
    struct tc_buf why = {0};
    const enum template_match match =
        template_compare(j->table, tc_buf_slice(&j->description), &why);
    j->has_failed = match == TEMPLATE_SCHEMA_DIFFERS;
    if (match != TEMPLATE_MATCHES)
        printable_fprintf(stderr,
                          "%s: %s: %s already exists, and %.*s; delete it to create it again\n",
                          j->table->place, j->has_failed ? "error" : "note", j->table->name,
                          TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&why);
}

static void compare_time_to_live(struct job *j) {
    const struct tc_slice ttl = response_member(&j->call, "TimeToLiveDescription");
    const bool is_enabled = has_text(ttl, "TimeToLiveStatus", "ENABLED") ||
                            has_text(ttl, "TimeToLiveStatus", "ENABLING");
    const char *wanted = j->table->ttl_attribute;
    if (j->call.status != 200)
        print_rejection(&j->call, j->table->place, "note", j->table->name);
    else if (is_enabled ? !has_text(ttl, "AttributeName", wanted) : wanted[0] != 0)
        printable_fprintf(stderr,
                          "%s: note: %s already exists, and its time to live differs from the "
                          "template; delete it to create it again\n",
                          j->table->place, j->table->name);
}

static bool inspect_tables(struct apply *a) {
    EACH_JOB(j, a) {
        queue_for_table(j, "DescribeTable", "");
    }
    await_tables(a);
    EACH_JOB(j, a) {
        if (!j->has_failed && j->description.len > 0) {
            compare_schema(j);
            queue_for_table(j, "DescribeTimeToLive", "");
        }
    }
    (void)run_round(a);
    EACH_JOB(j, a) {
        if (take_response(j) && !j->has_failed)
            compare_time_to_live(j);
    }
    return all_succeeded(a);
}

/* ---- creating */

static void create_tables(struct apply *a) {
    EACH_JOB(j, a) {
        if (j->description.len == 0)
            tc_buf_append_str(queue(j, "CreateTable"), j->table->calls[0].body);
    }
    (void)run_round(a);
    EACH_JOB(j, a) {
        if (!take_response(j))
            continue;
        /* Either a response was lost, or another process applies the same template. */
        const bool exists = failed_with(&j->call, "ResourceInUseException");
        j->is_created = j->call.status == 200 || (exists && j->call.attempts_not_rejected > 0);
        if (j->call.status == 200 || exists)
            queue_for_table(j, "DescribeTable", "");
        else
            fail_job(j, j->table->place);
    }
    await_tables(a);
}

static void queue_setting(struct job *j, const struct template_call *call) {
    struct tc_buf *body = queue(j, call->operation);
    const struct tc_slice arn = json_view_get(tc_buf_slice(&j->description), "LatestStreamArn");
    if (call->is_for_stream && arn.len > 0)
        tc_buf_printf(body, "{\"ResourceArn\":%.*s,%s", TC_SLICE_ARGS(arn), call->body + 1);
    else
        tc_buf_append_str(body, call->body);
}

static void apply_settings(struct apply *a) {
    for (size_t step = 1;; step++) {
        EACH_JOB(j, a) {
            if (j->is_created && !j->has_failed && step < j->table->call_count)
                queue_setting(j, &j->table->calls[step]);
        }
        if (!run_round(a))
            return;
        EACH_JOB(j, a) {
            if (!take_response(j) || j->call.status == 200)
                continue;
            const struct template_call *call = &j->table->calls[step];
            if (call->is_optional && j->call.status == 400)
                print_rejection(&j->call, call->place, "note", j->table->name);
            else
                fail_job(j, call->place);
        }
    }
}

/* The next run would keep a table that lacks some of its settings, so such a table is deleted. */
static void delete_incomplete(struct apply *a) {
    EACH_JOB(j, a) {
        if (!j->is_created || !j->has_failed)
            continue;
        if (j->table->is_protected) {
            queue_for_table(j, "UpdateTable", ",\"DeletionProtectionEnabled\":false");
            (void)run_round(a);
            queue_for_table(j, "DescribeTable", "");
            await_tables(a);
        }
        queue_for_table(j, "DeleteTable", "");
        (void)run_round(a);
        if (take_response(j) && j->call.status != 200)
            fprintf(stderr, "error: %s is incomplete; delete it before you try again\n",
                    j->table->name);
    }
}

static bool create_missing(struct apply *a, FILE *report) {
    bool *was_missing = tc_calloc(a->count + 1, sizeof *was_missing);
    for (size_t i = 0; i < a->count; i++)
        was_missing[i] = a->jobs[i].description.len == 0;
    create_tables(a);
    apply_settings(a);
    delete_incomplete(a);
    for (size_t i = 0; i < a->count; i++) {
        struct job *j = &a->jobs[i];
        if (was_missing[i] && !j->is_created && !j->has_failed)
            compare_schema(j);
        if (!j->has_failed)
            printable_fprintf(report, "%s %s (%s)\n", j->is_created ? "created" : "kept",
                              j->table->name, j->table->logical_id);
    }
    free(was_missing);
    return all_succeeded(a);
}

/* ---- seed data */

static bool needs_seed(struct apply *a, const struct template_work *w, struct template_seed *seed) {
    seed->is_needed = true;
    if (seed->table && a->jobs[seed->table - w->plan.tables].description.len == 0)
        return true;
    struct client_call call = {.operation = "Scan", .patience_ms = PATIENCE_MS};
    struct tc_arena arena = {0};
    struct tc_slice start = TC_SLICE_EMPTY;
    do { /* a page can be empty although the table has items */
        tc_buf_clear(&call.body);
        tc_buf_printf(&call.body, "{\"TableName\":\"%s\",\"Limit\":1,\"ConsistentRead\":true",
                      seed->name);
        if (start.len > 0)
            json_add_raw(&call.body, "ExclusiveStartKey", start);
        json_close(&call.body, "}");
        client_send_and_wait(a->client, &call);
        struct json_cursor items = json_view_open(response_member(&call, "Items"), &arena);
        seed->is_needed = !json_view_next(&items);
        start = response_member(&call, "LastEvaluatedKey");
    } while (seed->is_needed && json_view_type(start) == JSON_OBJECT);
    const bool ok = call.status == 200;
    if (failed_with(&call, "ResourceNotFoundException"))
        fprintf(stderr, "--seed: error: the table %s does not exist, and no template defines it\n",
                seed->name);
    else if (!ok)
        print_rejection(&call, "--seed", "error", seed->name);
    tc_arena_deinit(&arena);
    client_call_deinit(a->client, &call);
    return ok;
}

static bool check_seeds(struct apply *a, struct template_work *w) {
    bool ok = true;
    for (size_t i = 0; i < w->seed_count; i++) {
        struct template_seed *seed = &w->seeds[i];
        if (!needs_seed(a, w, seed) || (seed->is_needed && !template_seed_check(seed, a->client)))
            ok = false;
    }
    return ok;
}

static bool import_seeds(struct apply *a, struct template_work *w, FILE *report) {
    for (size_t i = 0; i < w->seed_count; i++) {
        if (!w->seeds[i].is_needed)
            fprintf(report, "did not seed %s, because it has items\n", w->seeds[i].name);
        else if (!template_seed_import(&w->seeds[i], a->client, report))
            return false;
    }
    return true;
}

/* ---- everything */

/* Any response will do, because the caller may lack the permission for this operation. */
static bool is_reachable(struct client *client) {
    struct client_call call = {.operation = "DescribeEndpoints", .patience_ms = FIRST_PATIENCE_MS};
    tc_buf_append_str(&call.body, "{}");
    client_send_and_wait(client, &call);
    const bool responds = call.status != 0;
    if (!responds)
        printable_fprintf(stderr, "%s: error: %s; start a cluster, or check --endpoint\n",
                          client_endpoint(client), client_fault(&call).text);
    client_call_deinit(client, &call);
    return responds;
}

static bool apply_work(struct client *client, struct template_work *w, FILE *report) {
    struct apply a = {.client = client,
                      .jobs = tc_calloc(w->plan.table_count + 1, sizeof *a.jobs),
                      .count = w->plan.table_count};
    for (size_t i = 0; i < a.count; i++)
        a.jobs[i].table = &w->plan.tables[i];
    template_work_print_notes(w);
    const bool ok = inspect_tables(&a) && check_seeds(&a, w) && create_missing(&a, report) &&
                    import_seeds(&a, w, report);
    EACH_JOB(j, &a) {
        client_call_deinit(client, &j->call);
        tc_buf_deinit(&j->description);
    }
    free(a.jobs);
    return ok;
}

bool template_apply(const struct template_options *o, const struct client_target *target,
                    FILE *report) {
    if (!template_is_given(o))
        return true;
    struct template_work w = {0};
    struct client *client = client_new(target, ROUND_CALLS_MAX);
    const bool ok = is_reachable(client) && template_work_open(o, target->region, target, &w) &&
                    apply_work(client, &w, report);
    template_work_deinit(&w);
    client_free(client);
    return ok;
}
