#include "local_keys.h"

#include "cli/common/files.h"
#include "http/sigv4/key_list.h"

#include <stdlib.h>

#define FILE_VARIABLE "TERCET_CREDENTIALS_FILE"
#define LIST_VARIABLE "TERCET_CREDENTIALS"

static const char *value_of(const char *variable) {
    const char *value = getenv(variable);
    return value ? value : "";
}

const char *local_keys_variable(void) {
    if (value_of(FILE_VARIABLE)[0])
        return FILE_VARIABLE;
    return value_of(LIST_VARIABLE)[0] ? LIST_VARIABLE : NULL;
}

bool local_keys_first(struct local_key *ret_key) {
    const char *path = value_of(FILE_VARIABLE);
    struct tc_buf file = {0};
    bool found = !path[0] || files_read(path[0] == '/' ? "" : ".", path, &file) == TC_OK;
    struct tc_slice rest = path[0] ? tc_buf_slice(&file) : tc_slice_str(value_of(LIST_VARIABLE));
    struct sigv4_credentials key;
    found = found && sigv4_key_list_next(&rest, &key) == TC_OK &&
            key.key_id.len < sizeof ret_key->id && key.secret.len < sizeof ret_key->secret;
    if (found) {
        *ret_key = (struct local_key){0};
        memcpy(ret_key->id, key.key_id.data, key.key_id.len);
        memcpy(ret_key->secret, key.secret.data, key.secret.len);
    }
    tc_buf_deinit(&file);
    return found;
}
