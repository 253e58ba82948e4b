/* Sends signed HTTP requests to the API layer, with an executor that keeps items in memory. */
#ifndef TC_TEST_API_FIXTURE_H
#define TC_TEST_API_FIXTURE_H

#include "test_api.h"

#include "base/map.h"
#include "http/sigv4/sigv4.h"
#include "router/api/api.h"

#include <pthread.h>
#include <string.h>

#define NOW_S 1700000000u
#define T     "DynamoDB_20120810."

/* One table with key attribute k. PutItem completes on another thread, to test that path. */
struct fake {
    struct tc_map items; /* encoded key value -> struct tc_buf with the item */
    pthread_mutex_t lock;
    bool ready;
};

struct fixture {
    struct fake fake;
    struct api *api;
    struct http_server *server;
    struct sigv4 *signer;
    bool time_unknown; /* the router has not learned the cluster's time yet */
    struct tc_buf in;
    int status;
    const char *body;
};

struct call {
    const char *target, *body, *key_id, *secret;
    int64_t skew_s;
    struct tc_slice packed;   /* sent instead of body */
    const char *more_headers; /* not signed */
    const char *type;
};

int fixture_setup(void **state);
int fixture_setup_local(void **state); /* unknown key ids are accepted */
int fixture_teardown(void **state);

/* Send the bytes, read until end of file, and split the response into status and body. */
void exchange_bytes(struct fixture *f, struct tc_slice bytes);
/* Like exchange_bytes, for a signed API call. */
void call_api(struct fixture *f, struct call c);
void expect_response(struct fixture *f, int status, const char *part);

#define FIXTURE_TEST(f) cmocka_unit_test_setup_teardown(f, fixture_setup, fixture_teardown)
#define FIXTURE_TEST_LOCAL(f)                                                                      \
    cmocka_unit_test_setup_teardown(f, fixture_setup_local, fixture_teardown)

#endif
