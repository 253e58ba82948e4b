/* The identity ring, for programs that reach the system tables through a catalog.
 *
 * The ring is created on first use, so there is nothing to enable. It has one stored copy, and
 * keeps all its generations. The functions block, and append the reason for a failure to ret_why.
 *   Errors   TC_ENOTFOUND  the cluster has no identity ring yet; nothing is appended
 *            TC_ESTALE     another program changed the ring at the same time
 *            TC_EKEY, TC_EUNAVAILABLE, TC_EUNKNOWN, TC_ECORRUPT
 */
#ifndef TC_IAM_ADMIN_ADMIN_H
#define TC_IAM_ADMIN_ADMIN_H

#include "cluster/catalog/catalog.h"
#include "crypto/wrap.h"

TC_MUST_USE tc_err identity_admin_inspect(struct catalog *catalog,
                                          struct crypto_ring_info *ret_info,
                                          struct tc_buf *ret_why);
/* Add a generation, which encrypts new secrets and session tokens. Tokens of older generations are
 * rejected from the wall time sessions_end_ms on. Below format level 4, that must be UINT64_MAX. */
TC_MUST_USE tc_err identity_admin_rotate(struct catalog *catalog, const struct crypto_root *root,
                                         uint64_t sessions_end_ms, struct tc_buf *ret_why);
/* Wrap the ring with the first key of `root`. */
TC_MUST_USE tc_err identity_admin_rewrap(struct catalog *catalog, const struct crypto_root *root,
                                         struct tc_buf *ret_why);
/* Replace a ring that `root` cannot unwrap, which makes all existing secrets unreadable. The new
 * ring continues the numbering of the generations. Errors: also TC_EINVAL if `root` unwraps it. */
TC_MUST_USE tc_err identity_admin_reset(struct catalog *catalog, const struct crypto_root *root,
                                        struct tc_buf *ret_why);
/* Create the ring unless it exists. The cluster must be at format level 3. */
TC_MUST_USE tc_err identity_admin_create(struct catalog *catalog, const struct crypto_root *root,
                                         struct tc_buf *ret_why);
/* Unwrap the ring. The caller frees it. */
TC_MUST_USE tc_err identity_admin_open(struct catalog *catalog, const struct crypto_root *root,
                                       struct crypto_ring **ret_ring, struct tc_buf *ret_why);

#endif
