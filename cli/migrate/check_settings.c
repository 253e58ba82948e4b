/* Finds the settings of a source table that do not carry over. */
#include "check_private.h"

#include "base/name_text.h"
#include "core/json/json_view.h"

#include <inttypes.h>

enum {
    OPTIONAL_PATIENCE_MS = 10000,
};

/* ---- settings in the table's description */

static void add_throughput(struct check_table *t) {
    const struct definition *d = &t->source.definition;
    const uint64_t limit = t->plan->read_units;
    bool has_maximum = d->table.has_maximum;
    for (size_t i = 0; i < d->index_count; i++)
        has_maximum |= d->indexes[i].has_maximum;
    if (has_maximum)
        check__add(t, CHECK_NOT_CARRIED, "maximum throughput",
                   "It would throttle the copy. Set OnDemandThroughput after the cutover.");
    if (!d->is_provisioned)
        return;
    check__add(t, CHECK_NOT_CARRIED, "provisioned throughput",
               "%" PRIu64 " read and %" PRIu64 " write units, and any auto scaling. The target is "
               "on demand; change its billing mode after the cutover if you want a limit.",
               d->table.provisioned_reads, d->table.provisioned_writes);
    if (limit == 0 || limit >= d->table.provisioned_reads)
        check__add(t, CHECK_NOTE, "read capacity",
                   "The migration may use all %" PRIu64 " provisioned read units, and so throttle "
                   "the application and take longer. Lower --read-units, or raise the capacity.",
                   d->table.provisioned_reads);
}

static void add_replicas(struct check_table *t) {
    struct tc_arena *arena = &t->source.arena;
    struct tc_buf *text = check__add(t, CHECK_NOT_CARRIED, "replicas", "The table is global");
    const char *separator = ", with replicas in ";
    struct json_cursor c = json_view_open(json_view_get(t->source.description, "Replicas"), arena);
    for (; json_view_next(&c); separator = ", ")
        tc_buf_printf(
            text, "%s%s", separator,
            tc_name_text(json_view_text(json_view_get(c.value, "RegionName"), arena)).text);
    tc_buf_append_str(text, ". The target is in one region; add replicas after the cutover.");
    check__add(t, CHECK_NOTE, "replicas",
               "Pause the writers in all regions for the cutover, and wait for replication. The "
               "drain cannot be proven, because writes from other regions may still arrive.");
}

static void add_described(struct check_table *t) {
    const struct definition *d = &t->source.definition;
    add_throughput(t);
    if (d->is_global)
        add_replicas(t);
    if (d->kms_key.len > 0)
        check__add(t, CHECK_NOT_CARRIED, "KMS key", "%s. %s", tc_name_text(d->kms_key).text,
                   check__goes_to_tercet(t)
                       ? "Tercet encrypts all tables with the cluster's root key, if it has one."
                       : "Set SSESpecification on the target if you need your own key.");
}

/* ---- settings that have their own operation */

static bool has_text(struct tc_slice object, const char *name, const char *text) {
    char value[32];
    return json_view_copy(json_view_get(object, name), value, sizeof value) &&
           strcmp(value, text) == 0;
}

static bool has_policy(struct tc_slice response) {
    return json_view_type(json_view_get(response, "Policy")) == JSON_STRING;
}

static bool has_recovery(struct tc_slice response) {
    const struct tc_slice backups = json_view_get(response, "ContinuousBackupsDescription");
    return has_text(json_view_get(backups, "PointInTimeRecoveryDescription"),
                    "PointInTimeRecoveryStatus", "ENABLED");
}

/* Return true if an element has this member with this text, or if `name` is NULL, any element. */
static bool has_element(struct tc_slice list, const char *name, const char *text) {
    struct tc_arena arena = {0};
    bool found = false;
    for (struct json_cursor c = json_view_open(list, &arena); !found && json_view_next(&c);)
        found = name == NULL || has_text(c.value, name, text);
    tc_arena_deinit(&arena);
    return found;
}

static bool has_backups(struct tc_slice response) {
    return has_element(json_view_get(response, "BackupSummaries"), NULL, NULL);
}

static bool has_kinesis(struct tc_slice response) {
    const struct tc_slice list = json_view_get(response, "KinesisDataStreamDestinations");
    return has_element(list, "DestinationStatus", "ACTIVE") ||
           has_element(list, "DestinationStatus", "ENABLING") ||
           has_element(list, "DestinationStatus", "UPDATING");
}

static bool has_insights(struct tc_slice response) {
    const struct tc_slice list = json_view_get(response, "ContributorInsightsSummaries");
    return has_element(list, "ContributorInsightsStatus", "ENABLED") ||
           has_element(list, "ContributorInsightsStatus", "ENABLING");
}

static const struct setting {
    const char *subject, *operation;
    bool takes_arn;
    const char *absent_error; /* NULL if the response says that the setting is absent */
    bool (*is_present)(struct tc_slice response);
    const char *advice;
} SETTINGS[] = {
    {"resource policy", "GetResourcePolicy", true, "PolicyNotFoundException", has_policy,
     "Its principals and ARNs belong to the source's account. Write one for the target, and "
     "attach it with PutResourcePolicy before the cutover."},
    {"point-in-time recovery", "DescribeContinuousBackups", false, NULL, has_recovery,
     "Enable it on the target with UpdateContinuousBackups before the cutover. Earlier times can "
     "be restored only on the source."},
    {"backups", "ListBackups", false, NULL, has_backups,
     "They stay on the source. Schedule backups of the target."},
    {"Kinesis destination", "DescribeKinesisStreamingDestination", false, NULL, has_kinesis,
     "Enable one on the target during the cutover. Before that, it would receive every copied "
     "item."},
    {"Contributor Insights", "ListContributorInsights", false, NULL, has_insights,
     "Enable it on the target with UpdateContributorInsights."},
};

/* A server that lacks the operation also lacks the setting. */
static void add_setting(struct check_table *t, const struct setting *s) {
    struct tables_call c = {.call.patience_ms = OPTIONAL_PATIENCE_MS};
    json_close(s->takes_arn
                   ? tables__begin(&c, s->operation, "ResourceArn", t->source.definition.arn)
                   : tables__begin(&c, s->operation, "TableName", tc_slice_str(t->source_name)),
               "}");
    if (tables__send(t->plan->source, &c)) {
        if (s->is_present(c.json))
            check__add(t, CHECK_NOT_CARRIED, s->subject, "%s", s->advice);
    } else if (!tables__is_unsupported(&c) &&
               !(s->absent_error && tables__failed_with(&c, s->absent_error))) {
        const bool is_denied = tables__failed_with(&c, "AccessDeniedException");
        check__add(t, CHECK_UNKNOWN, s->subject,
                   "%s %s, so check this yourself. It does not carry over.", s->operation,
                   is_denied ? "was denied" : "failed");
        if (!is_denied)
            side_print_failure(t->plan->source, &c.call);
    }
    tables__call_deinit(t->plan->source, &c);
}

void check__add_settings(struct check_table *t) {
    add_described(t);
    for (size_t i = 0; i < sizeof SETTINGS / sizeof *SETTINGS; i++)
        add_setting(t, &SETTINGS[i]);
}
