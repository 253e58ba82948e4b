/* The resource policies in a table's record. */
#ifndef TC_SCHEMA_POLICY_H
#define TC_SCHEMA_POLICY_H

#include "proto/table.pb-c.h"

/* Return true if the table or one of its streams has a resource policy. */
static inline bool schema_has_policy(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_captures; i++)
        if (d->captures[i]->policy)
            return true;
    return d->policy != NULL;
}

#endif
