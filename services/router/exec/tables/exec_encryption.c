#include "router/exec/tables/exec_encryption.h"

#include "core/cluster/format_levels.h"
#include "router/exec/indexes/exec_table_index.h"
#include "router/exec/records/exec_level.h"
#include "router/exec/records/exec_record.h"
#include "schema/kms_key.h"

static bool enables(const struct api_sse_specification *sse) {
    return sse != NULL && (sse->enabled == API_TRUE || sse->type != 0);
}

struct encryption_check {
    void *substep; /* the caller's */
    void (*then)(struct exec_op *op);
};

static void on_generation_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                               const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct encryption_check *check = op->substep;
    struct system_record generation;
    bool found;
    (void)partition;
    op->substep = check->substep;
    err = exec__record_decode(err, reply, &generation, &found);
    if (err != TC_OK)
        exec__storage_error(op, err, NULL);
    else if (!found)
        exec__fail(op, API_VALIDATION,
                   EXEC_INVALID_VALUES "This cluster does not encrypt data at rest; omit "
                                       "SSESpecification, or have an operator run `tercet "
                                       "encryption enable`");
    else
        check->then(op);
}

static void read_generation(struct exec_op *op) {
    exec__record_read(op, SYSTEM_KIND_ENCRYPTION, TC_SLICE_LIT(SYSTEM_ENCRYPTION_GENERATION),
                      on_generation_read, 0);
}

void exec__require_encryption(struct exec_op *op, const struct api_sse_specification *sse,
                              void (*then)(struct exec_op *op)) {
    if (!enables(sse)) {
        then(op);
        return;
    }
    struct encryption_check *check = tc_arena_calloc(op->req->arena, 1, sizeof *check);
    TC_ASSERT(check != NULL);
    *check = (struct encryption_check){.substep = op->substep, .then = then};
    op->substep = check;
    exec__require_level(op, FORMAT_LEVEL_ENCRYPTION, "Encrypted tables", read_generation);
}

enum api_error exec__start_encryption(const struct exec_settings *c,
                                      const struct api_sse_specification *sse,
                                      Tercet__Pb__TableDescriptor *d) {
    if (!enables(sse))
        return API_OK;
    struct tc_slice key = schema_kms_key_resolve(c->kms_key_names, sse->key);
    if (key.len == 0)
        return exec__reject(c->diag, API_VALIDATION,
                            "KMS validation error: %.*s is not the key that encrypts this "
                            "cluster; " SCHEMA_KMS_KEY_ADVICE,
                            TC_SLICE_ARGS(sse->key));
    exec__set_text(&d->kms_key_arn, key);
    return API_OK;
}

enum api_error exec__change_encryption(const struct exec_settings *c,
                                       const struct api_sse_specification *sse,
                                       Tercet__Pb__TableDescriptor *d) {
    if (enables(sse))
        return exec__start_encryption(c, sse, d);
    if (!*d->kms_key_arn)
        return exec__reject(c->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES "Table is already encrypted by default");
    exec__set_text(&d->kms_key_arn, TC_SLICE_EMPTY);
    return API_OK;
}

/* The root key may have changed since the backup was taken. */
void exec__inherit_encryption(const struct exec_settings *c,
                              const Tercet__Pb__TableDescriptor *from,
                              Tercet__Pb__TableDescriptor *d) {
    struct tc_slice key = schema_kms_key_resolve(c->kms_key_names, tc_slice_str(from->kms_key_arn));
    if (*from->kms_key_arn)
        exec__set_text(&d->kms_key_arn, key.len ? key : TC_SLICE_LIT(SCHEMA_DEFAULT_KMS_KEY));
}
