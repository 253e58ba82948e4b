#include "engine/store/replica/schema.h"

#include "base/assert.h"
#include "engine/store/replica/replica.h"

#include <stdlib.h>

void store__schema_free(struct replica *r) {
    free(r->data.schema);
    r->data.schema = NULL;
}

void store__schema_load(struct replica *r) {
    struct tc_slice bytes = proto_slice(r->desc->partition->schema);
    store__schema_free(r);
    r->data.schema_reloaded = true;
    r->data.schema_unknown = false;
    if (bytes.len == 0)
        return;
    r->data.schema = malloc(sizeof *r->data.schema);
    TC_ASSERT(r->data.schema != NULL);
    if (index_schema_decode(bytes, r->data.schema) == TC_OK)
        return;
    store__schema_free(r);
    r->data.schema_unknown = true; /* from a newer release; writes are rejected until an upgrade */
}

bool store__schema_valid(struct tc_slice schema) {
    if (schema.len == 0)
        return true;
    struct index_schema *s = malloc(sizeof *s);
    TC_ASSERT(s != NULL);
    tc_err err = index_schema_decode(schema, s);
    free(s);
    return err == TC_OK;
}

void store__schema_keep_newer(Tercet__Pb__Partition *to, struct tc_slice schema) {
    if (index_schema_version(schema) > index_schema_version(proto_slice(to->schema)))
        store__set_bytes(&to->schema, schema);
}

bool store__schema_splits_at_hashes(const struct replica *r) {
    return r->data.schema && index_schema_has_local(r->data.schema);
}
