/* The network between local regions. Each region has a TCP relay, through which its replicator
 * connects to the others, so that links can fail without any support from the daemons.
 *
 * The file DIR/links holds one struct relay_link for each destination. The relay reads it before it
 * moves any bytes, so a change takes effect as soon as it is written. */
#ifndef TC_CLI_LOCAL_RELAY_H
#define TC_CLI_LOCAL_RELAY_H

#include "layout.h"

enum relay_state {
    RELAY_UP,
    RELAY_CUT,
    RELAY_DROPPING,
    RELAY_STATES,
};

struct relay_link {
    uint32_t state; /* enum relay_state */
    uint32_t round_trip_ms;
};

/* A link without a valid entry is up. */
struct relay_link relay_get_link(const struct layout *l, size_t to);
/* Returns false after printing an error. */
bool relay_set_link(const struct layout *l, size_t to, struct relay_link link);
/* Relay until the process is killed. Returns an exit status only if it cannot start. */
int relay_run(const struct layout *l, const char *links_path);

#endif
