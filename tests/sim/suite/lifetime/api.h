/* api: a client of the DynamoDB API that retries as an SDK does.
 *
 * Functions that wait run the simulation in the meantime. They return at once after the run has
 * failed. JSON formats use ' in place of ", to be readable in C strings.
 */
#ifndef TC_SIM_SUITE_LIFETIME_API_H
#define TC_SIM_SUITE_LIFETIME_API_H

#include "sim/suite/client/json.h"
#include "sim/suite/lifetime/profile.h"
#include "sim/suite/suite.h"

struct suite_key;

/* A zeroed struct is valid, and can be reused after the response. */
struct life_call {
    const char *operation;
    const struct suite_key *key; /* set only by life_query; `operation` is then the service */
    struct tc_buf request;
    struct tc_buf response;
    struct life_span span; /* from the first attempt to the response */
    bool done;
    bool ok;
    bool retried; /* an earlier attempt may have taken effect */
};

/* Start a request. It is retried in the background until it succeeds or is permanently rejected. */
void life_call_start(struct life_call *c, const char *operation, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Wait for the response; return true on success. */
bool life_call_wait(struct life_call *c);
/* Start a request and wait for it. */
#define life_call(c, ...) (life_call_start(c, __VA_ARGS__), life_call_wait(c))
/* Like life_call, for a form-encoded request to the service "iam" or "sts". */
bool life_query(struct life_call *c, const struct suite_key *key, const char *service,
                const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* Fail the run unless the request succeeded, or a retry was rejected with an error that contains
 * `already` (may be NULL) because an earlier attempt had taken effect. */
bool life_call_require(struct life_call *c, const char *already);
/* Return true if the response contains one of the texts, which are separated by |. */
bool life_call_contains(const struct life_call *c, const char *text);
struct tc_slice life_call_get(const struct life_call *c, const char *path);
void life_call_deinit(struct life_call *c);

/* ---- items.c */

bool life_item_has(const struct life_item *item, unsigned attribute);
/* Append the value of an attribute that the item has, and return its size. The table's key
 * attributes need no item. */
size_t life_value_write(struct tc_buf *b, unsigned attribute, uint32_t key,
                        const struct life_item *item);
/* Append the valid vector of this key and stamp, as a bare array. */
void life_vector_write(struct tc_buf *b, uint32_t key, uint32_t stamp);
void life_key_write(struct tc_buf *b, uint32_t key);
void life_item_write(struct tc_buf *b, uint32_t key, const struct life_item *item);
/* The size of the body that brings an item without one to exactly 400 KB, including its row in a
 * local index. */
uint32_t life_body_room(const struct life_table *t, uint32_t key, const struct life_item *item);
/* Parse an item or a key. Return false if the functions above cannot have written it. */
bool life_item_read(struct tc_slice json, uint32_t *ret_key, struct life_item *ret_item);
/* Return true if `json` is one of the table's items, reduced to a set of attributes that includes
 * the sort key. */
bool life_item_find(struct tc_slice json, const struct life_content *table, unsigned attributes,
                    uint32_t *ret_key);

/* ---- reads.c */

/* Read the Items of a Scan or Query response and of its later pages. Fails the run on an item that
 * no client wrote. An item that occurs twice, as it may in a global index that lags, gets the stamp
 * UINT32_MAX. */
void life_items_read(struct life_call *c, struct life_content *ret_content);
/* Scan a table, or with index >= 0 one of its indexes. Strongly consistent where the API allows. */
bool life_scan(const char *table, int index, struct life_content *ret_content);
/* Read all keys of a table with a strongly consistent BatchGetItem. */
bool life_batch_get(const char *table, struct life_content *ret_content);
/* If a batch has returned unprocessed requests in `member`, send them again and return true. */
bool life_batch_continue(struct life_call *c, const char *member, uint64_t since_ns);

/* ---- statements.c */

/* Return true if the request with this stamp should be in PartiQL. Draws no random number. */
bool life_uses_partiql(uint32_t stamp);
/* Append an INSERT, UPDATE or DELETE with its parameters, as a JSON object. Returns false and
 * appends nothing if TTL may have deleted the old item, because the right verb is then unknown. */
bool life_statement_write(struct tc_buf *b, const struct life_table *t, uint32_t key,
                          const struct life_item *item);
/* Append a consistent SELECT from the local index, for the partition key value of `key`. */
void life_statement_query(struct tc_buf *b, const struct life_table *t, uint32_t key);

#endif
