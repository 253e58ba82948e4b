/* `tercet operations`, and the submission of requests for `tercet split` and `tercet merge`. */
#include "operations.h"

#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/catalog/reshape.h"
#include "cluster/emit/emit.h"
#include "core/reshape/reshape.h"
#include "env/posix/millis.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    WAIT_MS = 60000,
    POLL_MS = 50,
    SLOW_MS = 60000, /* a step that takes longer needs the operator's attention */
};

static struct {
    bool all;
} options;

static const char *kind_of(const Tercet__Pb__ReshapeOrder *o) {
    return o->kind == TERCET__PB__RESHAPE_KIND__RESHAPE_MERGE ? "merge" : "split";
}

static const char *step_of(const Tercet__Pb__ReshapeOrder *o) {
    return reshape_step_name((enum reshape_step)o->step);
}

static void append_group_ids(char *out, size_t len, const uint64_t *group_ids, size_t count) {
    size_t at = 0;
    out[0] = 0;
    for (size_t i = 0; i < count && at < len; i++) {
        int n = snprintf(out + at, len - at, "%s%" PRIu64, i ? "," : "", group_ids[i]);
        at += n > 0 ? (size_t)n : 0;
    }
}

/* ---- submitting a request */

static int print_result(const Tercet__Pb__ReshapeOrder *request, tc_err err) {
    if (err == TC_OK)
        return 0;
    fprintf(stderr, "tercet %s: group %" PRIu64 ": %s\n", kind_of(request), request->parents[0],
            err == TC_EBUSY ? "another operation on it is in progress; `tercet operations` shows it"
                            : tc_err_text(err));
    return 1;
}

/* Print the outcome and return true if the new groups are serving or the request was rejected. */
static bool is_settled(const Tercet__Pb__ReshapeOrder *o, int *ret_code) {
    char parents[64], children[64];
    enum reshape_step step = (enum reshape_step)o->step;
    append_group_ids(parents, sizeof parents, o->parents, o->n_parents);
    append_group_ids(children, sizeof children, o->children, o->n_children);
    if (step == RESHAPE_REFUSED) {
        fprintf(stderr, "tercet %s: group %s: %s\n", kind_of(o), parents, o->waits);
        *ret_code = 1;
        return true;
    }
    if (reshape_is_urgent(step))
        return false;
    printf("%s of %s: %s now serving and in the catalog\n", kind_of(o), parents, children);
    *ret_code = 0;
    return true;
}

static void report_step(const Tercet__Pb__ReshapeOrder *o, int *last_step) {
    if (*last_step == (int)o->step)
        return;
    *last_step = (int)o->step;
    printf("%s of %" PRIu64 ": %s\n", kind_of(o), o->parents[0], step_of(o));
    fflush(stdout);
}

static int wait_for_operation(struct catalog *c, const Tercet__Pb__ReshapeOrder *request) {
    uint64_t until_ms = posix_mono_ms() + WAIT_MS;
    int last_step = -1, code = 1;
    while (posix_mono_ms() < until_ms) {
        Tercet__Pb__ReshapeOrder *o = NULL;
        tc_err err = catalog_reshape_read(c, request->parents[0], &o);
        bool settled = err == TC_OK && o && is_settled(o, &code);
        if (o && !settled)
            report_step(o, &last_step);
        if (o)
            tercet__pb__reshape_order__free_unpacked(o, NULL);
        if (settled)
            return code;
        posix_sleep_ms(POLL_MS);
    }
    fprintf(stderr,
            "tercet %s: group %" PRIu64 " has not finished after %d s. The request remains active; "
            "`tercet operations` shows what it is waiting for\n",
            kind_of(request), request->parents[0], WAIT_MS / 1000);
    return 1;
}

int operations_submit(struct catalog *c, const Tercet__Pb__ReshapeOrder *request, bool wait) {
    int code = print_result(request, catalog_reshape_submit(c, request));
    if (code == 0 && wait)
        return wait_for_operation(c, request);
    if (code == 0)
        printf("requested: %s of %" PRIu64 "; `tercet operations` shows the progress\n",
               kind_of(request), request->parents[0]);
    return code;
}

/* ---- listing */

static double seconds_since(uint64_t ms) {
    uint64_t now = posix_wall_ms();
    return now > ms ? (double)(now - ms) / 1000 : 0;
}

static const char *waiting_reason(const Tercet__Pb__ReshapeOrder *o) {
    if (o->waits[0])
        return o->waits;
    bool slow = seconds_since(o->step_ms) * 1000 > SLOW_MS;
    return slow && !catalog_reshape_is_closed(o) ? "is an autoadmin running? see its log" : "";
}

static void print_operation_json(const Tercet__Pb__ReshapeOrder *o, const char *table) {
    emit_object(NULL);
    emit_text("kind", kind_of(o));
    emit_uint_array("parents", o->parents, o->n_parents);
    emit_uint_array("children", o->children, o->n_children);
    emit_text("step", step_of(o));
    emit_text("table", table);
    emit_fixed("step_s", seconds_since(o->step_ms), 1);
    emit_fixed("age_s", seconds_since(o->asked_ms), 1);
    emit_text("waits", waiting_reason(o));
    emit_end();
}

static void print_operation(const Tercet__Pb__ReshapeOrder *o, const char *table) {
    char parents[64], children[64];
    append_group_ids(parents, sizeof parents, o->parents, o->n_parents);
    append_group_ids(children, sizeof children, o->children, o->n_children);
    printf("%-6s %-12s %-12s %-18s %-10s %7.0fs  %s\n", kind_of(o), parents, children, table,
           step_of(o), seconds_since(o->step_ms), waiting_reason(o));
}

static tc_err list_operations(struct records *r, bool all, bool json) {
    struct catalog_records requests = {0};
    TC_TRY(catalog_read(&r->catalog, SYSTEM_KIND_RESHAPE, &r->arena, &requests));
    if (json)
        emit_array(NULL);
    else
        printf("%-6s %-12s %-12s %-18s %-10s %8s  %s\n", "KIND", "GROUP", "INTO", "TABLE", "STEP",
               "SINCE", "WAITS FOR");

    for (size_t i = 0; i < requests.count; i++) {
        struct tc_slice data = requests.at[i].data;
        Tercet__Pb__ReshapeOrder *o = tercet__pb__reshape_order__unpack(NULL, data.len, data.data);
        if (o && (all || !catalog_reshape_is_closed(o))) {
            const char *table = records_table_name(r, o->table_id);
            if (json)
                print_operation_json(o, table);
            else
                print_operation(o, table);
        }
        if (o)
            tercet__pb__reshape_order__free_unpacked(o, NULL);
    }
    if (json)
        emit_end();
    return TC_OK;
}

static int run_operations(const struct command_call *call) {
    struct view v;
    tc_err err = view_open(&v, call->cluster);
    if (err == TC_OK)
        err = list_operations(&v.records, options.all, call->json);
    if (err != TC_OK)
        fprintf(stderr, "tercet operations: cannot read the system tables: %s\n", tc_err_text(err));
    view_close(&v);
    return err == TC_OK ? 0 : 1;
}

static const struct command_option operations_option_table[] = {
    {"--all", .flag = &options.all,
     .help = "Include operations that ended within the last few minutes."},
    {0},
};

const struct command operations_command = {
    .name = "operations",
    .summary = "List the splits and merges that are in progress.",
    .usage = "operations [--all] [options]",
    .description =
        "List the splits and merges that are in progress. Each is a request in the system tables "
        "that autoadmin carries out. If that autoadmin stops, another one resumes the work.\n"
        "\n"
        "STEP is one of:\n"
        "  asked\tThe request is waiting for the group's leader.\n"
        "  making\tThe leader is creating the new groups.\n"
        "  aligning\tFor a merge, replicas are moving until both groups are on the same nodes.\n"
        "  sealing\tFor a merge, the right group is paused until the new group is serving.\n"
        "  recording\tThe table's catalog record is being updated.\n"
        "  retiring\tThe new groups are serving. The old replicas are deleted after 30 seconds.\n"
        "  refused\tThe request can never be carried out. The last column gives the reason.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tThe system tables could not be read.",
    .options = operations_option_table,
    .access = COMMAND_READS_CLUSTER,
    .alias = "orders",
    .run = run_operations,
};
