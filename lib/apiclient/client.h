/* client: requests to a DynamoDB API, many at a time, on one thread.
 *
 * Requests are signed. What is only a matter of time is asked again by itself: lost connections,
 * throttling, faults of the server. Memory: that of the calls, which are the caller's.
 */
#ifndef TC_APICLIENT_CLIENT_H
#define TC_APICLIENT_CLIENT_H

#include "base/buf.h"
#include "base/err.h"
#include "base/prng.h"

enum {
    CLIENT_PATIENCE_MS = 120000, /* how long a request is asked again */
};

struct client_target {
    const char *endpoint; /* "http://127.0.0.1:8000" */
    const char *region;
    const char *ca; /* PEM file for https; NULL: the system's */
    const char *key_id;
    const char *secret;
    const char *token; /* of a session; NULL: none */
};

/* What the environment says as it does for AWS's tools, else a local cluster's. */
void client_target_init(struct client_target *t);

/* One request at a time. A zeroed struct is ready; set what is public. */
struct client_call {
    const char *operation; /* "Scan" */
    struct tc_buf body;
    uint64_t patience_ms; /* 0: CLIENT_PATIENCE_MS */
    void (*done)(struct client_call *c);
    void *user;
    long status; /* 200; 400: refused; 0: no answer, and answer says why, in words */
    struct tc_buf answer;
    /* private */
    void *curl;
    void *headers;
    uint64_t began_ms, due_ms;
    unsigned tries;
    struct client_call *next;
};

struct client;
struct client *client_new(const struct client_target *t, uint32_t connections);
void client_free(struct client *c);
/* Waits for nothing: calls that are under way are given up. */
void client_call_deinit(struct client *c, struct client_call *call);

/* Send, delay_ms from now on. client_turn calls done, which may send again. */
void client_send(struct client *c, struct client_call *call, uint64_t delay_ms);
/* Do what there is to do; wait up to wait_ms if there is nothing. */
void client_turn(struct client *c, int wait_ms);
/* Send, and wait for the answer. */
void client_ask(struct client *c, struct client_call *call);

const char *client_endpoint(const struct client *c);

/* The error's short name in an answer ("ResourceNotFoundException"), and its text. Both are empty
 * where there is none. */
struct client_fault {
    char name[64];
    char text[1024];
};
struct client_fault client_fault(const struct client_call *call);

#endif
