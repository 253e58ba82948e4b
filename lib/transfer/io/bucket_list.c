#include "transfer/io/bucket_list.h"

#include <stdio.h>
#include <string.h>

enum {
    NAME_BYTES = 65, /* one byte extra, so that an overlong name stays invalid */
};

bool transfer_is_bucket(const char *name) {
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789.-");
    return len >= 3 && len <= 63 && name[len] == 0 && name[0] != '.' && strstr(name, "..") == NULL;
}

/* Copy the next name and advance *list past it. Returns false at the end of the list. */
static bool next_name(const char **list, char ret_name[NAME_BYTES]) {
    *list += strspn(*list, ", ");
    size_t len = strcspn(*list, ", ");
    (void)snprintf(ret_name, NAME_BYTES, "%.*s", (int)len, *list);
    *list += len;
    return len > 0;
}

bool transfer_bucket_list_has(const char *list, const char *bucket) {
    for (char name[NAME_BYTES]; next_name(&list, name);)
        if (strcmp(name, "*") == 0 || strcmp(name, bucket) == 0)
            return true;
    return false;
}

bool transfer_bucket_list_is_valid(const char *list) {
    for (char name[NAME_BYTES]; next_name(&list, name);)
        if (strcmp(name, "*") != 0 && !transfer_is_bucket(name))
            return false;
    return true;
}
