/* A loopback HTTP server that sends prepared responses in order, one per request, and records the
 * requests. */
#ifndef TEST_OBJSTORE_S3_CANNED_H
#define TEST_OBJSTORE_S3_CANNED_H

#include "base/buf.h"

#include <pthread.h>

enum {
    CANNED_MAX = 32,
};

enum canned_way {
    CANNED_KEEP_OPEN,   /* respond and keep the connection open */
    CANNED_CLOSE,       /* respond and close the connection */
    CANNED_NO_RESPONSE, /* close without responding, so the outcome is unknown */
};

struct canned_answer {
    enum canned_way way;
    const char *text; /* the entire response; see canned_reply */
};

struct canned {
    int listener;
    unsigned port;
    pthread_t thread;
    struct canned_answer answers[CANNED_MAX];
    size_t answer_count;
    struct tc_buf requests[CANNED_MAX]; /* NUL-terminated; read them after canned_stop */
    size_t request_count;
    size_t connection_count;
    char texts[CANNED_MAX][4096];
    size_t text_count;
};

/* Bind a port. Then add responses and call canned_start. Read the requests after canned_stop, which
 * waits until the client has closed its connections. */
void canned_open(struct canned *c);
/* Add a response with a status ("200 OK"), extra header lines (each ending in CRLF) and a body. */
void canned_reply(struct canned *c, enum canned_way way, const char *status, const char *head,
                  const char *body);
void canned_start(struct canned *c);
void canned_stop(struct canned *c);
void canned_free(struct canned *c);

#endif
