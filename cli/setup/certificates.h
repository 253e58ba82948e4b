/* certificates: a private certificate authority, and the certificates of each machine, as PEM
 * files.
 *
 *   DIRECTORY/ca.crt        every authority that is trusted: one, or two during a rotation
 *             ca.key        the key of the authority that signs new certificates
 *             ca-next.key   the key of an authority that is already trusted but does not sign yet
 *
 * Only the calling user can read the files. Failures are reported on standard error.
 */
#ifndef TC_CLI_SETUP_CERTIFICATES_H
#define TC_CLI_SETUP_CERTIFICATES_H

#include "balancer.h"
#include "base/err.h"

enum {
    CERTIFICATES_NODE_DAYS = 365,
};

/* The holder of a certificate, which also determines the file names. rpc/role.h describes the
 * roles. */
enum certificates_holder {
    CERTIFICATES_NODE, /* unrestricted */
    CERTIFICATES_ROUTER,
    CERTIFICATES_MONITOR,
    CERTIFICATES_REGION, /* presented to other regions */
    CERTIFICATES_HOLDERS,
};

TC_MUST_USE tc_err certificates_create_authority(const char *directory, const char *cluster);
/* Write a new key and certificate into the directory `to`. The certificate is valid for localhost
 * and for `host`, which is an address or a name, and for `balancer` unless it is NULL. For
 * CERTIFICATES_REGION, `host` is the name of the region, and the certificate is valid for nothing
 * else. */
TC_MUST_USE tc_err certificates_issue(const char *directory, const char *to, const char *host,
                                      const struct balancer *balancer,
                                      enum certificates_holder holder);
bool certificates_exist(const char *machine, enum certificates_holder holder);
/* Return true if the certificate in the directory `machine` was signed by the current signing
 * authority. */
bool certificates_is_current(const char *directory, const char *machine,
                             enum certificates_holder holder);

enum certificates_rotation {
    CERTIFICATES_ONE_AUTHORITY,
    CERTIFICATES_ADDED,    /* both authorities are trusted, and the old one signs */
    CERTIFICATES_SWITCHED, /* both are trusted, and the new one signs */
};

enum certificates_rotation certificates_rotation(const char *directory);
/* The three steps that rotate the certificate authority. Call them in this order. */
TC_MUST_USE tc_err certificates_add_authority(const char *directory, const char *cluster);
TC_MUST_USE tc_err certificates_switch_authority(const char *directory);
TC_MUST_USE tc_err certificates_drop_old_authorities(const char *directory);

#endif
