/* `tercet trigger`: list and delete triggers. trigger_create.c creates them. */
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/view.h"
#include "cluster/emit/emit.h"
#include "schema/capture.h"
#include "stream/trigger/definition.h"
#include "trigger_create.h"

enum {
    URL_BYTES_MAX = 2100,
};

struct url {
    char text[URL_BYTES_MAX];
};

/* Some receivers expect a token in the query. */
static struct url without_query(const char *url) {
    struct url shown;
    size_t len = strcspn(url, "?");
    snprintf(shown.text, sizeof shown.text, "%.*s%s", (int)len, url, url[len] ? "?..." : "");
    return shown;
}

static void emit_trigger(const char *name, const char *sink, const Tercet__Pb__TriggerRecord *d) {
    emit_object(NULL);
    emit_text("name", name);
    emit_text("table", d->table);
    emit_text("sink", sink);
    emit_text("endpoint", without_query(d->endpoint).text);
    emit_text("topic", d->topic);
    emit_bool("signed", d->signing_secret[0] != '\0');
    emit_uint("created_ms", d->created_ms);
    emit_text("starting_position", d->start_s ? "LATEST" : "TRIM_HORIZON");
    emit_array("filters");
    for (size_t i = 0; i < d->n_filters; i++)
        emit_text(NULL, d->filters[i]);
    emit_end();
    emit_uint("batch_size", d->batch_size);
    emit_uint("batch_window_ms", d->window_ms);
    emit_uint("timeout_s", d->timeout_ms / 1000);
    emit_uint_or_null("maximum_retry_attempts", d->attempts_max ? d->attempts_max - 1 : UINT64_MAX);
    emit_uint_or_null("maximum_record_age_s",
                      d->record_age_max_s ? d->record_age_max_s : UINT64_MAX);
    emit_bool("bisect_batch_on_error", d->bisect);
    emit_text("on_failure", without_query(d->failure_url).text);
    emit_end();
}

static bool print_trigger(const struct system_record *r, int name_width, bool json) {
    char name[SYSTEM_NAME_BYTES_MAX + 1];
    snprintf(name, sizeof name, "%.*s", TC_SLICE_ARGS(r->name));
    Tercet__Pb__TriggerRecord *d =
        tercet__pb__trigger_record__unpack(NULL, r->data.len, r->data.data);
    const char *sink = d ? trigger_sink_name(d->sink) : NULL;
    if (sink == NULL)
        fprintf(stderr, "tercet trigger: '%s' is damaged, or needs a newer version of tercet\n",
                name);
    else if (json)
        emit_trigger(name, sink, d);
    else
        printf("%-*s  %-20s %-8s %s%s%s\n", name_width, name, d->table[0] ? d->table : "-", sink,
               without_query(d->endpoint).text, d->topic[0] ? " topic " : "", d->topic);
    tercet__pb__trigger_record__free_unpacked(d, NULL);
    return sink != NULL;
}

static int list_triggers(const struct catalog_records *all, bool json) {
    int name_width = 4, code = 0;
    for (size_t i = 0; i < all->count; i++)
        if ((int)all->at[i].name.len > name_width)
            name_width = (int)all->at[i].name.len;
    if (json)
        emit_array(NULL);
    else
        printf("%-*s  %-20s %-8s %s\n", name_width, "NAME", "TABLE", "SINK", "ENDPOINT");
    for (size_t i = 0; i < all->count; i++)
        code |= !print_trigger(&all->at[i], name_width, json);
    if (json)
        emit_end();
    return code;
}

/* Without its endpoint, a Kinesis destination would stay ACTIVE and deliver nothing. */
static bool check_unused(const struct catalog_records *records, const char *name) {
    struct tc_arena arena = {0};
    struct catalog_tables tables;
    bool used = catalog_decode_tables(records, &arena, &tables) != TC_OK; /* it may be */
    if (tables.damaged)
        fprintf(stderr, "tercet trigger: the record of table '%s' is damaged\n", tables.damaged);
    for (size_t i = 0; i < tables.count && !used; i++) {
        const Tercet__Pb__TableDescriptor *d = tables.at[i];
        for (size_t k = 0; k < d->n_captures; k++)
            used |= schema_wants_capture(d, d->captures[k]) &&
                    strcmp(d->captures[k]->kinesis_arn, name) == 0;
        if (used)
            fprintf(stderr,
                    "tercet trigger: table '%s' uses this destination; call "
                    "DisableKinesisStreamingDestination first\n",
                    d->name);
    }
    tc_arena_deinit(&arena);
    return !used;
}

static int delete_trigger(struct records *records, const struct catalog_records *all,
                          const char *name, bool json) {
    size_t i = 0;
    while (i < all->count && !tc_slice_eq(all->at[i].name, tc_slice_str(name)))
        i++;
    if (i == all->count) {
        fprintf(stderr,
                "tercet trigger: there is no trigger '%s'; `tercet trigger list` lists them\n",
                name);
        return 1;
    }
    if (!check_unused(&records->tables, name))
        return 1;
    tc_err err =
        catalog_delete(&records->catalog, SYSTEM_KIND_TRIGGER, all->at[i].name, all->at[i].version);
    if (err != TC_OK) {
        fprintf(stderr, "tercet trigger: could not delete '%s': %s; try again\n", name,
                tc_err_text(err));
        return 1;
    }
    if (json) {
        emit_object(NULL);
        emit_text("deleted", name);
        emit_end();
    } else {
        printf("deleted trigger %s; its deliveries stop within a few seconds\n", name);
    }
    return 0;
}

static int list_or_delete(const struct command_call *call) {
    struct view v;
    int code = 1;
    if (view_open_or_report(&v, call->cluster)) {
        struct catalog_records all = {0};
        tc_err err = catalog_read(&v.records.catalog, SYSTEM_KIND_TRIGGER, &v.records.arena, &all);
        if (err != TC_OK)
            fprintf(stderr, "tercet trigger: could not read the triggers: %s; try again\n",
                    tc_err_text(err));
        else if (call->arg_count == 1)
            code = list_triggers(&all, call->json);
        else
            code = delete_trigger(&v.records, &all, call->args[1], call->json);
    }
    view_close(&v);
    return code;
}

static int run_trigger(const struct command_call *call) {
    const char *verb = call->args[0];
    const bool has_name = call->arg_count == 2;
    if (has_name && strcmp(verb, "create") == 0)
        return trigger_create(call);
    if (strcmp(verb, has_name ? "delete" : "list") != 0)
        return command_usage_error(call, "expected `create NAME`, `list` or `delete NAME`");
    if (!command_check_form(call, COMMAND_FIRST_FORM))
        return COMMAND_EXIT_USAGE;
    return connect_and_run(call, has_name ? COMMAND_CHANGES_CLUSTER : COMMAND_READS_CLUSTER,
                           list_or_delete);
}

const struct command trigger_command = {
    .name = "trigger",
    .summary = "Send the changes of a table to a webhook, Kafka or Kinesis.",
    .usage = "trigger create NAME --table TABLE --webhook URL [options]\n"
             "trigger create NAME --table TABLE --kafka BROKERS --topic TOPIC [options]\n"
             "trigger create ARN --kinesis URL --credentials-file FILE [options]\n"
             "trigger list [options]\n"
             "trigger delete NAME [options]",
    .description =
        "A trigger delivers the records of a table's stream at least once, and in order for each "
        "item. The table must have a stream, and tercet-trigger must be running.\n"
        "\n"
        "A Kinesis trigger is named after the ARN of the Kinesis stream. It serves every table for "
        "which a client then calls EnableKinesisStreamingDestination with that ARN.\n"
        "\n"
        "The contents of the files are stored in the cluster, and are never printed. Deleting a "
        "trigger discards its position in the stream.",
    .exit_status =
        "  0\tSuccess.\n"
        "  1\tThe request was rejected, or a file or the system tables could not be accessed.",
    .options = trigger_create_option_table,
    .args_min = 1,
    .args_max = 2,
    .access = COMMAND_CONNECTS_ITSELF,
    .run = run_trigger,
};
