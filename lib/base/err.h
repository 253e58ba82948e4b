/* Error codes, shared by all modules, daemons and wire messages.
 *
 * Add a code only if some caller handles it specially. Each code has an outcome class, which tells
 * a remote caller whether it is safe to retry:
 *   NONE     the request is invalid and had no effect
 *   RETRY    the request had no effect and may be sent again
 *   UNKNOWN  the request may have taken effect, so only an idempotent retry is safe
 *   FATAL    this replica or process must stop serving
 *
 * The values are part of the wire protocol. Append new codes and never renumber existing ones.
 */
#ifndef TC_BASE_ERR_H
#define TC_BASE_ERR_H

#define TC_ERRORS(X)                                                                               \
    X(TC_EINVAL, -1, NONE, "invalid argument or request")                                          \
    X(TC_ENOMEM, -2, RETRY, "a memory limit was reached")                                          \
    X(TC_ELIMIT, -3, NONE, "a documented limit was exceeded")                                      \
    X(TC_ETHROTTLED, -4, RETRY, "throughput limit exceeded")                                       \
    X(TC_ENOTFOUND, -5, NONE, "no such key, table or object")                                      \
    X(TC_EEXISTS, -6, NONE, "already exists")                                                      \
    X(TC_ECONDITION, -7, NONE, "the condition was not met")                                        \
    X(TC_ETYPE, -8, NONE, "an operand has the wrong type")                                         \
    X(TC_ECORRUPT, -9, FATAL, "stored or received data is corrupt")                                \
    X(TC_EIO, -10, FATAL, "the storage device reported an error")                                  \
    X(TC_EUNKNOWN, -11, UNKNOWN, "the write may have been applied")                                \
    X(TC_ENOTLEADER, -12, RETRY, "this replica is not the leader")                                 \
    X(TC_EMOVED, -13, RETRY, "the key belongs to another group or epoch")                          \
    X(TC_EUNAVAILABLE, -14, RETRY, "the peer or quorum cannot be reached")                         \
    X(TC_ETIMEOUT, -15, UNKNOWN, "the deadline passed")                                            \
    X(TC_EBUSY, -16, RETRY, "a queue is full or the object is in use")                             \
    X(TC_EFULL, -17, RETRY, "no space left")                                                       \
    X(TC_ESTALE, -18, RETRY, "a newer version, ballot or configuration exists")                    \
    X(TC_EUNSUPPORTED, -19, NONE, "operation not supported")                                       \
    X(TC_EEND, -20, NONE, "no more data")                                                          \
    X(TC_EAUTH, -21, NONE, "identity or signature rejected")                                       \
    X(TC_ECLOSED, -22, UNKNOWN, "the connection was lost")                                         \
    X(TC_EINTERNAL, -23, UNKNOWN, "internal error")                                                \
    X(TC_ENOTALIGNED, -24, RETRY, "the two groups are on different stores; move one first")        \
    X(TC_ECONFLICT, -25, RETRY, "the item is locked by a transaction in progress")                 \
    X(TC_EPENDING, -26, RETRY, "the data must be read from disk first")                            \
    X(TC_EKEY, -27, RETRY, "the encryption key is missing or wrong")

enum tc_err_class {
    TC_CLASS_NONE,
    TC_CLASS_RETRY,
    TC_CLASS_UNKNOWN,
    TC_CLASS_FATAL,
};

typedef enum tc_err {
    TC_OK = 0,
#define X(name, value, class, text) name = value,
    TC_ERRORS(X)
#undef X
} tc_err;

#define TC_MUST_USE __attribute__((warn_unused_result))

/* Return from the enclosing function if expr fails. Use it only where no cleanup is needed. */
#define TC_TRY(expr)                                                                               \
    do {                                                                                           \
        tc_err tc_try_err_ = (expr);                                                               \
        if (tc_try_err_ != TC_OK)                                                                  \
            return tc_try_err_;                                                                    \
    } while (0)

/* Ignore an error deliberately. Explain why in a comment at the call site. */
#define TC_IGNORE(expr)                                                                            \
    do {                                                                                           \
        tc_err tc_ignored_err_ = (expr);                                                           \
        (void)tc_ignored_err_;                                                                     \
    } while (0)

/* Return the code's name without the TC_ prefix, such as "ETHROTTLED", or "E?" if it is unknown. */
const char *tc_err_name(tc_err err);
/* Return a one-line, human-readable description. */
const char *tc_err_text(tc_err err);
enum tc_err_class tc_err_class(tc_err err);
/* Convert a number received from the network to a code. Unknown numbers become TC_EINTERNAL. */
tc_err tc_err_from_wire(int value);

#endif
