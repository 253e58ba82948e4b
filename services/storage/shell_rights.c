#include "shell_rights.h"

#include "engine/system/system.h"
#include "proto/bytes.h"
#include "proto/storage.pb-c.h"

static bool is_api_record(struct tc_slice key) {
    return system_key_is_of(key, SYSTEM_KIND_TABLE) || system_key_is_of(key, SYSTEM_KIND_BACKUP) ||
           system_key_is_of(key, SYSTEM_KIND_EXPORT) || system_key_is_of(key, SYSTEM_KIND_IMPORT) ||
           system_key_is_of(key, SYSTEM_KIND_BULK) || system_key_is_of(key, SYSTEM_KIND_IDENTITY) ||
           system_key_is_of(key, SYSTEM_KIND_IAM);
}

bool shell_rights_allow(enum rpc_role role, const ProtobufCMessage *request) {
    if (role == RPC_ROLE_UNRESTRICTED)
        return true;
    if (request->descriptor == &tercet__pb__txn_request__descriptor)
        return ((const Tercet__Pb__TxnRequest *)request)->group_id != SYSTEM_GID;
    if (request->descriptor != &tercet__pb__item_request__descriptor)
        return request->descriptor == &tercet__pb__range_request__descriptor;
    const Tercet__Pb__ItemRequest *item = (const Tercet__Pb__ItemRequest *)request;
    return item->group_id != SYSTEM_GID || item->op == TERCET__PB__ITEM_OP__ITEM_GET ||
           is_api_record(proto_slice(item->key));
}
