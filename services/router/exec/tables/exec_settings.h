/* Applies the settings in a request to a table record.
 *
 * These functions are pure: the time is an argument. On error they put DynamoDB's message in
 * c->diag and may leave `d` partly changed, so the caller must not store it.
 */
#ifndef TC_ROUTER_EXEC_SETTINGS_H
#define TC_ROUTER_EXEC_SETTINGS_H

#include "router/exec/exec_private.h"
#include "schema/change.h"

enum {
    EXEC_FREE_DECREASES = 4, /* throughput decreases per UTC day; after that, one per hour */
    EXEC_ON_DEMAND_SWITCHES_MAX = 4, /* in 24 hours */
};

#define EXEC_MORE_LIMITS                                                                           \
    "Refer to the Amazon DynamoDB Developer Guide for current limits and how to request "          \
    "higher limits."

struct exec_settings {
    struct tc_buf *diag;
    uint64_t now_ms; /* wall clock */
    struct tc_slice region;
    const struct exec_limits *limits;
    const char *kms_key_names;
};

static inline bool exec__is_on_demand(const Tercet__Pb__TableDescriptor *d) {
    return d->billing == TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND;
}

/* The throughput that a table can serve immediately, reported as WarmThroughput. */
struct exec_warm {
    uint64_t read_units, write_units;
    bool growing; /* partitions are being added to reach a higher value */
};
struct exec_warm exec__warm_now(const Tercet__Pb__TableDescriptor *d);

/* Set the warm throughput of a new table, and the number of partitions that it requires. */
enum api_error exec__start_warm(const struct exec_settings *c, const struct api_warm *requested,
                                Tercet__Pb__TableDescriptor *d);
enum api_error exec__start_maxima(const struct exec_settings *c,
                                  const struct api_on_demand *requested,
                                  Tercet__Pb__TableDescriptor *d);
/* Check provisioned throughput against the per-table limit. */
enum api_error exec__check_units(const struct exec_settings *c,
                                 const struct api_throughput *requested);

/* Apply UpdateTable's BillingMode and ProvisionedThroughput. Either may be absent. */
enum api_error exec__set_billing(const struct exec_settings *c, const struct api_update_table *in,
                                 Tercet__Pb__TableDescriptor *d);
enum api_error exec__set_maxima(const struct exec_settings *c,
                                const struct api_on_demand *requested,
                                Tercet__Pb__TableDescriptor *d);
enum api_error exec__set_warm(const struct exec_settings *c, const struct api_warm *requested,
                              Tercet__Pb__TableDescriptor *d);
enum api_error exec__set_ttl(const struct exec_settings *c,
                             const struct api_ttl_specification *requested,
                             Tercet__Pb__TableDescriptor *d);

/* See schema/simple_settings.h. Requested values are as in api_create_table.settings. */
void exec__start_simple_settings(const unsigned requested[SCHEMA_SETTING_COUNT],
                                 Tercet__Pb__TableDescriptor *d);
void exec__restore_simple_settings(const Tercet__Pb__TableDescriptor *from,
                                   Tercet__Pb__TableDescriptor *d);
/* A request for the current value does not count toward the limit on changes. */
enum api_error exec__set_simple_setting(const struct exec_settings *c,
                                        const struct schema_setting *s, unsigned requested,
                                        Tercet__Pb__TableDescriptor *d);

/* Append the current time to a list of change times. Returns API_LIMIT_EXCEEDED, with the message
 * `what`, if the list already has `max` changes within the last `window_ms`. */
enum api_error exec__note_change(const struct exec_settings *c, uint64_t **at, size_t *count,
                                 uint64_t window_ms, size_t max, const char *what);

/* exec_tags.c: add or replace tags, keeping them sorted by key. Fails above API_TAGS_MAX tags. */
enum api_error exec__add_tags(const struct exec_settings *c, const struct api_list *tags,
                              Tercet__Pb__TableDescriptor *d);
void exec__drop_tags(const struct api_slices *keys, Tercet__Pb__TableDescriptor *d);

/* Count a throughput decrease, or reject it if it exceeds the limit. The first four decreases of a
 * UTC day are allowed at any time, and further ones at most once per hour. A table and each of its
 * indexes are counted separately. */
enum api_error exec__count_decrease(const struct exec_settings *c, uint64_t *last_ms,
                                    uint32_t *decreases);
/* Return the number of decreases in the current UTC day. */
uint32_t exec__decreases_today(uint64_t last_decrease_ms, uint32_t decreases, uint64_t now_ms);

#endif
