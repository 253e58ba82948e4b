/* JSON helpers shared by the response writers. */
#ifndef TC_ROUTER_API_WRITE_PRIVATE_H
#define TC_ROUTER_API_WRITE_PRIVATE_H

#include "core/json/json_item.h"
#include "router/api/api_write.h"
#include "schema/arn.h"

void api__member_arn(struct tc_buf *out, const char *name, struct api_arn arn);
/* The ConsumedCapacity member of a single-table operation. */
void api__member_consumed(struct tc_buf *out, struct api_consumed consumed);
void api__consumed(struct tc_buf *out, struct api_consumed consumed);
void api__collection(struct tc_buf *out, struct api_collection collection);

void api__member_definitions(struct tc_buf *out, const struct api_table_description *t);
/* The next three functions write, respectively, KeySchema, OnDemandThroughput (if set), and
 * ProvisionedThroughput without the history of its changes. */
void api__member_keys(struct tc_buf *out, const struct api_table_description *t);
void api__member_encryption(struct tc_buf *out, const struct api_table_description *t);
void api__member_maxima(struct tc_buf *out, const struct api_table_description *t);
void api__member_units(struct tc_buf *out, bool on_demand, uint64_t read_units,
                       uint64_t write_units);
/* Write the definitions of the indexes, without their status. */
void api__member_index_settings(struct tc_buf *out, const struct api_table_description *t);
/* Write a list for each kind of index that the table has. */
void api__member_indexes(struct tc_buf *out, const struct api_table_description *t);
/* Return the name of the member that lists the indexes of one kind. */
const char *api__index_list_name(enum api_index_kind kind);
/* Write a StreamSpecification, if the stream is enabled. */
void api__member_stream_specification(struct tc_buf *out, const char *name,
                                      const struct api_table_description *t);
/* Write LatestStreamLabel and LatestStreamArn, if the table has ever had a stream. */
void api__member_latest_stream(struct tc_buf *out, const struct api_table_description *t);
/* Write Replicas and the related members, if the table has replicas. */
void api__member_replicas(struct tc_buf *out, const struct api_table_description *t);
struct tc_slice api__table_status(enum api_table_status status);

#endif
