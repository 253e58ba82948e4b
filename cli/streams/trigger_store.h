/* Gives a new definition its identity and its starting position, and writes it to the catalog. */
#ifndef TC_CLI_STREAMS_TRIGGER_STORE_H
#define TC_CLI_STREAMS_TRIGGER_STORE_H

#include "cli/common/view.h"
#include "stream/trigger/definition.h"

struct trigger_request {
    const char *name;
    Tercet__Pb__TriggerRecord definition;
    const char *root_key; /* the value of --root-key, or NULL */
    bool latest;
    bool replace;
};

/* Returns false after explaining the failure on standard error. */
bool trigger_store(struct view *v, struct trigger_request *r);

#endif
