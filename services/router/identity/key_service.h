/* Wraps and unwraps the identity ring on a separate thread, because a key service can hang.
 *
 * A function starts its job and waits briefly. If the job fails or takes longer, the function
 * returns false, and the caller repeats the call later. Repeated calls do not wait. One thread may
 * call these functions.
 */
#ifndef TC_ROUTER_IDENTITY_KEY_SERVICE_H
#define TC_ROUTER_IDENTITY_KEY_SERVICE_H

#include "crypto/wrap.h"
#include "daemon/log.h"

struct identity_key_service;

/* `root` may be NULL. Failed jobs are logged. */
TC_MUST_USE tc_err identity_key_service_new(const struct crypto_root *root, struct daemon_log *log,
                                            struct identity_key_service **ret_service);
/* Wait for the job in progress. NULL is a no-op. */
void identity_key_service_free(struct identity_key_service *s);

bool identity_key_service_unwrap(struct identity_key_service *s, struct tc_slice wrapped,
                                 struct crypto_ring **ret_ring);
/* Append a new ring in its wrapped form. */
bool identity_key_service_create(struct identity_key_service *s, struct tc_buf *ret_wrapped);

#endif
