/* A view: one version of the identities, compiled for request threads. It is immutable and
 * reference-counted. The module does no I/O. */
#ifndef TC_ROUTER_IDENTITY_VIEW_H
#define TC_ROUTER_IDENTITY_VIEW_H

#include "iam/account.h"
#include "iam/registry/registry.h"

struct identity_view {
    _Atomic int refs;
    uint64_t version;
    bool is_empty; /* there are no identity records */
    struct iam_account *account;
    struct crypto_ring *ring; /* the last ring that the router has unwrapped, or NULL */
    bool lacks_ring;          /* the version has a ring that is not unwrapped yet */
    size_t retirement_count;
    Tercet__Pb__IdentityRetirement retirements[];
};

struct identity_view *identity_view_ref(struct identity_view *view);
/* NULL is a no-op. */
void identity_view_unref(struct identity_view *view);
/* Return the time from which session tokens of a generation are rejected, or UINT64_MAX. A token's
 * own expiry is not enough, because anyone who has the generation's key can choose it. */
uint64_t identity_view_sessions_end_ms(const struct identity_view *view, uint32_t generation);

/* Builds successive views, and compiles only the records that have changed. A zeroed struct is
 * valid. One thread may use it. */
struct identity_builder {
    struct crypto_ring *ring;
    struct tc_buf wrapped;       /* the stored form of `ring` */
    struct iam_account *account; /* NULL: every record must be compiled */
    struct tc_map records;       /* those in `account`; name to struct tc_blob */
};

void identity_builder_deinit(struct identity_builder *b);
/* Return true if the registry has a ring other than the builder's. */
bool identity_builder_lacks_ring(const struct identity_builder *b, const struct registry *r);
/* Take ownership of the registry's ring, unwrapped. */
void identity_builder_set_ring(struct identity_builder *b, const struct registry *r,
                               struct crypto_ring *ring);
/* Errors: those of iam_account_apply. */
TC_MUST_USE tc_err identity_builder_build(struct identity_builder *b, const struct registry *r,
                                          struct identity_view **ret_view);

#endif
