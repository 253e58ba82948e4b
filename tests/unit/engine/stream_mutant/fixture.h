/* A group with a capture, in the cluster of coordinator.h, and a reader of its log. */
#ifndef TEST_STREAM_FIXTURE_H
#define TEST_STREAM_FIXTURE_H

#include "coordinator.h"

#include "core/stream/capture.h"
#include "engine/store/store_stream.h"

extern Tercet__Pb__ReadLogReply *page; /* the most recent response of ReadLog */

/* Start a cluster at format level 3 with a capture that wants old images. The mutant in tc_mutant
 * stays enabled. */
int stream_setup(void **state);
int stream_teardown(void **state);
#define STREAM_TEST(name) cmocka_unit_test_setup_teardown(name, stream_setup, stream_teardown)

/* Return a schema that is newer than all earlier ones, with the initial capture. */
struct index_schema next_schema(void);
void activate_schema(const struct index_schema *s);
/* Activate the schema, and wait until the capture row matches it. */
void install_schema(const struct index_schema *s);
/* Restart all stores with cluster.options. */
void restart_stores(void);
/* Return a string of that length, which is valid until the next call. */
const char *long_value(size_t len);

Tercet__Pb__ReadLogRequest log_request(uint64_t first);
uint64_t send_read(int node, Tercet__Pb__ReadLogRequest req);
/* Wait for the response, and store it in `page`. */
tc_err wait_for_page(uint64_t token);
tc_err read_log(int node, Tercet__Pb__ReadLogRequest req);
/* Describe the changes since the previous call, such as "I(>a) M(a>b) R(b>) ". The letters are the
 * first of attribute a in the old and the new image. */
const char *new_changes(void);

int change_tests(void);
int consistent_read_tests(void);
int period_tests(void);
int read_log_tests(void);
int reshape_tests(void);

#endif
