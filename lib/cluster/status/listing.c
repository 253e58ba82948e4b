#include "cluster/status/listing.h"

#include "daemon/config/config_line.h"

#include <stdio.h>
#include <string.h>

bool listing_next(const char **text, struct listing_entry *ret_entry) {
    for (*text += daemon_config_bom_bytes(*text); **text;) {
        struct listing_entry e = {0};
        char flag[16] = "";
        snprintf(e.line, sizeof e.line, "%.*s", (int)strcspn(*text, "#\r\n"), *text);
        *text += daemon_config_line_bytes(*text);
        int fields =
            sscanf(e.line, "%128s %128s %128s %299s %15s", e.role, e.node, e.zone, e.address, flag);
        if (fields <= 0)
            continue;
        e.is_valid = fields >= 4;
        e.is_optional = strcmp(flag, "optional") == 0;
        *ret_entry = e;
        return true;
    }
    return false;
}
