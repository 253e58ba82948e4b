/* Shared by the registry's reader and writer. */
#ifndef TC_IAM_REGISTRY_REGISTRY_PRIVATE_H
#define TC_IAM_REGISTRY_REGISTRY_PRIVATE_H

#include "iam/registry/registry.h"

enum {
    REGISTRY__PAGE_NAME_BYTES = 21,
    REGISTRY__PAGE_REVISION = 1, /* the version of every page's system record */
};

struct tc_slice registry__page_name(uint64_t id, char ret_name[REGISTRY__PAGE_NAME_BYTES]);
/* Cache a packed page. Errors: TC_ECORRUPT */
TC_MUST_USE tc_err registry__add_page(struct registry *r, struct tc_slice packed);
/* Take ownership of `head` and make it current. All its pages must be cached. */
void registry__adopt(struct registry *r, Tercet__Pb__IdentityHead *head);

#endif
