/* Responses of the AWS query protocol, which IAM and STS use: XML elements, errors and the
 * envelope around them.
 *
 * An action appends the elements of its result to a reply, or fails it. iam_reply_write then
 * produces the HTTP body, whose content type is text/xml. The module is pure.
 */
#ifndef TC_IAM_REPLY_H
#define TC_IAM_REPLY_H

#include "base/buf.h"

#define IAM_API_VERSION     "2010-05-08"
#define IAM_STS_API_VERSION "2011-06-15"

/* X(constant, code, HTTP status) */
#define IAM_ERRORS(X)                                                                              \
    X(IAM_ACCESS_DENIED, "AccessDenied", 403)                                                      \
    X(IAM_CONCURRENT_MODIFICATION, "ConcurrentModification", 409)                                  \
    X(IAM_DELETE_CONFLICT, "DeleteConflict", 409)                                                  \
    X(IAM_ENTITY_EXISTS, "EntityAlreadyExists", 409)                                               \
    X(IAM_EXPIRED_IDENTITY_TOKEN, "ExpiredTokenException", 400)                                    \
    X(IAM_EXPIRED_TOKEN, "ExpiredToken", 403)                                                      \
    X(IAM_IDP_COMMUNICATION, "IDPCommunicationError", 400)                                         \
    X(IAM_INCOMPLETE_SIGNATURE, "IncompleteSignature", 400)                                        \
    X(IAM_INVALID_ACTION, "InvalidAction", 400)                                                    \
    X(IAM_INVALID_CLIENT_TOKEN, "InvalidClientTokenId", 403)                                       \
    X(IAM_INVALID_IDENTITY_TOKEN, "InvalidIdentityToken", 400)                                     \
    X(IAM_INVALID_INPUT, "InvalidInput", 400)                                                      \
    X(IAM_LIMIT_EXCEEDED, "LimitExceeded", 409)                                                    \
    X(IAM_MALFORMED_POLICY, "MalformedPolicyDocument", 400)                                        \
    X(IAM_MALFORMED_QUERY, "MalformedQueryString", 400)                                            \
    X(IAM_MISSING_AUTHENTICATION, "MissingAuthenticationToken", 403)                               \
    X(IAM_NO_SUCH_ENTITY, "NoSuchEntity", 404)                                                     \
    X(IAM_PACKED_POLICY_TOO_LARGE, "PackedPolicyTooLarge", 400)                                    \
    X(IAM_SERVICE_FAILURE, "ServiceFailure", 500)                                                  \
    X(IAM_SERVICE_UNAVAILABLE, "ServiceUnavailable", 503)                                          \
    X(IAM_SIGNATURE_MISMATCH, "SignatureDoesNotMatch", 403)                                        \
    X(IAM_THROTTLING, "Throttling", 400)                                                           \
    X(IAM_UNSUPPORTED, "UnsupportedOperation", 400)                                                \
    X(IAM_VALIDATION, "ValidationError", 400)

enum iam_error {
    IAM_OK,
#define X(constant, code, status) constant,
    IAM_ERRORS(X)
#undef X
};

enum iam_service {
    IAM_SERVICE_IAM,
    IAM_SERVICE_STS,
};

/* A zeroed struct is a successful reply with an empty result. */
struct iam_reply {
    enum iam_error error;
    struct tc_buf text; /* the result's elements, or the error's unescaped message */
};

/* Return NULL for IAM_OK. */
const char *iam_error_code(enum iam_error error);
unsigned iam_error_status(enum iam_error error);

void iam_reply_deinit(struct iam_reply *r);
/* Replace the result with an error, and return false. */
bool iam_reply_fail(struct iam_reply *r, enum iam_error error, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Append elements to the result. Text is escaped, and whatever XML cannot represent becomes
 * U+FFFD. Element names are not escaped. */
void iam_reply_open(struct iam_reply *r, const char *name);
void iam_reply_close(struct iam_reply *r, const char *name);
void iam_reply_slice(struct iam_reply *r, const char *name, struct tc_slice text);
void iam_reply_text(struct iam_reply *r, const char *name, const char *text);
void iam_reply_number(struct iam_reply *r, const char *name, uint64_t number);
void iam_reply_bool(struct iam_reply *r, const char *name, bool value);
void iam_reply_time(struct iam_reply *r, const char *name, uint64_t unix_ms);
/* IAM returns policy documents percent-encoded. */
void iam_reply_document(struct iam_reply *r, const char *name, const char *document);

/* Append the HTTP body. `action` is used only if the reply is successful. */
void iam_reply_write(const struct iam_reply *r, enum iam_service service, const char *action,
                     const char *request_id, struct tc_buf *out);

#endif
