/* Decodes the client-side monitoring (CSM) datagrams of the AWS SDKs.
 *
 * A datagram is one JSON object, as botocore/monitoring.py writes it. An SDK sends an
 * "ApiCallAttempt" for each HTTP request, and an "ApiCall" with the result after all retries. Only
 * the latter is decoded. Datagrams also carry access key IDs, session tokens and error messages,
 * but the client ID is the only text that is copied from them.
 *
 * The module does no I/O.
 */
#ifndef TC_SERVICES_CANARY_CSM_H
#define TC_SERVICES_CANARY_CSM_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"

enum {
    CSM_DATAGRAM_BYTES_MAX = 8192, /* botocore's limit */
    CSM_CLIENTS_MAX = 32,
    CSM_CLIENT_BYTES_MAX = 64,
};

enum csm_outcome {
    CSM_OK,
    CSM_THROTTLED,
    CSM_CLIENT_ERROR,
    CSM_SERVER_ERROR,
    CSM_NO_RESPONSE,
    CSM_OUTCOME_COUNT,
};

/* The client IDs seen so far. A zeroed struct is empty. */
struct csm_clients {
    char names[CSM_CLIENTS_MAX][CSM_CLIENT_BYTES_MAX + 1];
    size_t count;
};

/* The strings are static or belong to struct csm_clients, so they are safe as metric labels. */
struct csm_call {
    const char *client;    /* of [A-Za-z0-9._-]; "default" without an ID, "other" if too many */
    const char *operation; /* "other" if Tercet has no such operation */
    enum csm_outcome outcome;
    uint64_t retries, latency_ms;
};

/* Errors   TC_EUNSUPPORTED  the event is not a completed call to DynamoDB
 *          TC_EINVAL        the datagram is malformed */
TC_MUST_USE tc_err csm_decode(struct tc_slice datagram, struct csm_clients *clients,
                              struct tc_arena *scratch, struct csm_call *ret_call);
const char *csm_outcome_name(enum csm_outcome outcome);

#endif
