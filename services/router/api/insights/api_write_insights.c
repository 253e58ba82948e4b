/* Responses to the Contributor Insights operations. */
#include "base/assert.h"
#include "base/minmax.h"
#include "router/api/api_write_private.h"

#include <inttypes.h>

enum {
    TIME_BYTES = 21,        /* a dash and the largest uint64_t */
    INDEX_BYTES_LEAST = 40, /* space reserved for the index name if the table name is long */
};

static void begin_summary(struct tc_buf *out, const struct api_insights_description *d) {
    json_begin(out);
    json_add_string(out, "TableName", d->table_name);
    if (d->index_name.data)
        json_add_string(out, "IndexName", d->index_name);
}

static void end_summary(struct tc_buf *out, const struct api_insights_description *d,
                        const char *status) {
    static const char *const modes[] = {"", "ACCESSED_AND_THROTTLED_KEYS", "THROTTLED_KEYS"};
    TC_ASSERT(d->mode <= API_INSIGHTS_THROTTLED);
    json_add_text(out, "ContributorInsightsStatus", status);
    if (d->mode)
        json_add_text(out, "ContributorInsightsMode", modes[d->mode]);
    json_close(out, "}");
}

void api_write_insights(struct tc_buf *out, const struct api_insights_description *d,
                        const char *status) {
    json_add_key(out, NULL);
    begin_summary(out, d);
    end_summary(out, d, status);
}

/* Write DynamoDBContributorInsights-KIND-TABLE[-INDEX]-MS. The table and index names are truncated
 * to fit the length limit of a rule name. */
static void write_rule(struct tc_buf *out, const struct api_insights_description *d,
                       const char *kind) {
    struct tc_buf name = {0};
    tc_buf_printf(&name, "DynamoDBContributorInsights-%s-", kind);
    size_t room = API_INSIGHTS_RULE_BYTES_MAX - TIME_BYTES - name.len;
    size_t index_least = d->index_name.len ? min_u64(d->index_name.len, INDEX_BYTES_LEAST) + 1 : 0;
    size_t table = min_u64(d->table_name.len, room - index_least);
    size_t index = min_u64(d->index_name.len, index_least ? room - table - 1 : 0);
    tc_buf_append(&name, d->table_name.data, table);
    if (index) {
        tc_buf_append_u8(&name, '-');
        tc_buf_append(&name, d->index_name.data, index);
    }
    tc_buf_printf(&name, "-%" PRIu64, d->changed_ms);
    json_add_string(out, NULL, tc_buf_slice(&name));
    tc_buf_deinit(&name);
}

static void write_rules(struct tc_buf *out, const struct api_insights_description *d) {
    json_add_array(out, "ContributorInsightsRuleList");
    if (d->mode == API_INSIGHTS_ALL)
        write_rule(out, d, "PKC"); /* partition keys by consumed capacity */
    if (d->mode == API_INSIGHTS_ALL && d->has_sort_key)
        write_rule(out, d, "SKC"); /* partition and sort keys */
    write_rule(out, d, "PKT");     /* throttled */
    if (d->has_sort_key)
        write_rule(out, d, "SKT");
    json_close(out, "]");
}

void api_write_insights_description(struct tc_buf *out, const struct api_insights_description *d) {
    begin_summary(out, d);
    if (d->mode)
        write_rules(out, d);
    if (d->changed_ms)
        json_add_milli(out, "LastUpdateDateTime", d->changed_ms);
    end_summary(out, d, d->mode ? "ENABLED" : "DISABLED");
}

void api_write_insights_begin(struct tc_buf *out) {
    json_begin(out);
    json_add_array(out, "ContributorInsightsSummaries");
}

void api_write_insights_end(struct tc_buf *out, struct tc_slice next_token) {
    json_close(out, "]");
    if (next_token.data)
        json_add_string(out, "NextToken", next_token);
    json_close(out, "}");
}
