/* Decides which requests a client with a restricted certificate may send (rpc/role.h).
 *
 * Drains, moves, splits and format level changes are requested by writing system records. To keep a
 * router from requesting such changes, it may write only those system records that the DynamoDB and
 * IAM APIs manage.
 */
#ifndef TC_SERVICES_STORAGE_SHELL_RIGHTS_H
#define TC_SERVICES_STORAGE_SHELL_RIGHTS_H

#include "rpc/role.h"

#include <protobuf-c/protobuf-c.h>

bool shell_rights_allow(enum rpc_role role, const ProtobufCMessage *request);

#endif
