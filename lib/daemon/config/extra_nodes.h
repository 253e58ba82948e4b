/* A cluster on one machine runs two extra storage nodes, for the second and third replica of each
 * group. The name of such a node is also that of its systemd instance, and of a section in
 * tercet.conf that the node reads in addition to [storage]. */
#ifndef TC_DAEMON_CONFIG_EXTRA_NODES_H
#define TC_DAEMON_CONFIG_EXTRA_NODES_H

#include <string.h>

enum {
    DAEMON_EXTRA_NODES = 2,
};

static inline const char *daemon_extra_node(size_t index) {
    return index == 0 ? "storage-extra1" : "storage-extra2";
}

static inline const char *daemon_extra_zone(size_t index) {
    return daemon_extra_node(index) + strlen("storage-");
}

static inline bool daemon_is_extra_node(const char *name) {
    return strcmp(name, daemon_extra_node(0)) == 0 || strcmp(name, daemon_extra_node(1)) == 0;
}

/* Return the kind of daemon that a section configures, such as "storage". */
static inline const char *daemon_section_kind(const char *section) {
    return daemon_is_extra_node(section) ? "storage" : section;
}

#endif
