/* mirror: the newest image of the identities that a node knows, and when the system tables last
 * confirmed it. Routers exchange their mirrors with those of the memds nodes, so that a router that
 * cannot read the system tables still gets the identities. Secrets in the image are encrypted.
 *
 * A router first sends only its version and age. Whichever side has the older copy is then sent the
 * image. The module is pure; times are monotonic milliseconds. A zeroed struct holds no copy.
 */
#ifndef TC_IAM_MIRROR_MIRROR_H
#define TC_IAM_MIRROR_MIRROR_H

#include "base/buf.h"
#include "base/err.h"

enum {
    /* Network delays blur the ages of copies. The higher version wins, unless the lower one was
     * confirmed this much later, which means that the system tables were rewound. */
    MIRROR_REWIND_MS = 10000,
};

struct mirror_stamp {
    bool exists;
    uint64_t version;
    int64_t confirmed_ms; /* negative if that was before this machine started */
    /* On a router: how much later confirmed_ms is than its own last read of the system tables. */
    int64_t unverified_ms;
};

struct mirror {
    struct mirror_stamp stamp;
    struct tc_buf image;
};

void mirror_deinit(struct mirror *m);
/* Append a packed IdentityCopy. */
void mirror_describe(const struct mirror *m, bool with_image, uint64_t now_ms, struct tc_buf *out);
/* Handle a response of memds on a router. Its age counts from as_of_ms. If may_adopt is set, adopt
 * a newer copy, unless its version is lower. Set *ret_peer_is_behind if memds needs the image.
 *   Errors   TC_EINVAL  the message is malformed */
TC_MUST_USE tc_err mirror_receive(struct mirror *m, struct tc_slice message, uint64_t as_of_ms,
                                  bool may_adopt, bool *ret_peer_is_behind);
/* Handle a router's request on a memds node, and append the response. Errors: TC_EINVAL */
TC_MUST_USE tc_err mirror_serve(struct mirror *m, struct tc_slice request, uint64_t now_ms,
                                struct tc_buf *out);

#endif
