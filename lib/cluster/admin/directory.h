/* Create and delete directory trees. */
#ifndef TC_CLUSTER_ADMIN_DIRECTORY_H
#define TC_CLUSTER_ADMIN_DIRECTORY_H

enum {
    DIRECTORY_PATH_BYTES_MAX = 1024,
};

/* Like mkdir -p. Returns false, with errno set, if a directory cannot be created. */
bool directory_create_all(const char *path);
/* Like rm -rf. Failures are ignored. */
void directory_remove_tree(const char *path);
/* Return true for the entry that even a new disk has. It is not data, and must be kept. */
bool directory_is_lost_and_found(const char *name);

#endif
