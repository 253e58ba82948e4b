/* Changes the schema of a group through a CONF entry. */
#include "engine/store/group/group.h"
#include "engine/store/group/members.h"
#include "engine/store/replica/schema.h"

#include <inttypes.h>

static tc_err propose_schema(struct replica *r, struct tc_slice schema) {
    const struct quorum_config *now = paxos_config(r->paxos);
    struct quorum_config next = *now;
    struct tc_buf driver = {0};
    struct paxos_event ev = {.type = PAXOS_EV_CONFIGURE};
    if (!store__members_settled(r))
        return TC_EBUSY;
    next.version++;
    store__members_encode(r, &next, schema, &driver);
    ev.configure.config = &next;
    ev.configure.driver = tc_buf_slice(&driver);
    tc_err err = store__group_step(r, &ev);
    TC_TRACE(&r->store->env.trace, "g%" PRIu64 " schema %" PRIu64 " -> %s", r->group_id,
             index_schema_version(schema), err == TC_OK ? "proposed" : tc_err_name(err));
    tc_buf_deinit(&driver);
    return err;
}

static uint64_t version_of(const struct replica *r) {
    return index_schema_version(proto_slice(r->desc->partition->schema));
}

tc_err store__schema_raise(struct replica *r, struct tc_slice schema) {
    if (!store__group_leads(r))
        return TC_ENOTLEADER;
    if (index_schema_version(schema) <= version_of(r))
        return TC_OK;
    if (r->status.seal_index)
        return TC_EMOVED;
    TC_TRY(propose_schema(r, schema));
    return version_of(r) >= index_schema_version(schema) ? TC_OK : TC_EBUSY;
}

tc_err store_set_schema(struct store *s, const Tercet__Pb__SetSchemaRequest *req,
                        struct tc_buf *out) {
    Tercet__Pb__SetSchemaReply reply = TERCET__PB__SET_SCHEMA_REPLY__INIT;
    struct replica *r = store__find(s, req->group_id);
    struct tc_slice schema = proto_slice(req->schema);
    if (r == NULL || r->paxos == NULL)
        return TC_ENOTFOUND;
    if (schema.len == 0 || !store__schema_valid(schema))
        return TC_EINVAL;
    tc_err err = store__schema_raise(r, schema);
    if (err != TC_OK && err != TC_ENOTLEADER)
        return err;
    reply.version = version_of(r);
    if (err == TC_ENOTLEADER)
        reply.moved = store__group_partition(r);
    proto_append(out, &reply.base);
    return err;
}
