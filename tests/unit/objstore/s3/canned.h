/* A server on loopback that gives answers which the test wrote before, in their order, and keeps
 * what it was asked. Each answer is for one request. */
#ifndef TEST_ARCHIVE_S3_CANNED_H
#define TEST_ARCHIVE_S3_CANNED_H

#include "base/buf.h"

#include <pthread.h>

enum {
    CANNED_MAX = 32,
};

enum canned_way {
    CANNED_WHOLE,  /* the answer; the connection stays open */
    CANNED_CLOSE,  /* the answer, and the connection ends */
    CANNED_SILENT, /* no byte, and the connection ends: nobody knows what became of the request */
};

struct canned_answer {
    enum canned_way way;
    const char *text; /* whole, with its head; see canned_reply */
};

struct canned {
    int listener;
    unsigned port;
    pthread_t thread;
    struct canned_answer answers[CANNED_MAX];
    size_t answer_count;
    struct tc_buf requests[CANNED_MAX]; /* zero-ended; for after canned_stop */
    size_t request_count;
    size_t connection_count;
    char texts[CANNED_MAX][4096];
    size_t text_count;
};

/* Take a port. Then the answers, then canned_start; what was asked is read after canned_stop, which
 * waits until the client has closed its connections. */
void canned_open(struct canned *c);
/* An answer with status ("200 OK"), further head lines (each ended by \r\n) and body. */
void canned_reply(struct canned *c, enum canned_way way, const char *status, const char *head,
                  const char *body);
void canned_start(struct canned *c);
void canned_stop(struct canned *c);
void canned_free(struct canned *c);

#endif
