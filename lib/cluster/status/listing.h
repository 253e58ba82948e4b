/* Parser for the file that lists the daemons of a cluster.
 *
 *   # ROLE NODE ZONE ADDRESS [optional]
 *   storage  storage-a  a  10.0.0.1:7000
 *   router   router     a  dns+router:7000  optional
 *
 * An optional "dns+" name may have no instance. Lines end with LF, CRLF or CR. */
#ifndef TC_CLUSTER_STATUS_LISTING_H
#define TC_CLUSTER_STATUS_LISTING_H

enum {
    LISTING_BYTES_MAX = 1 << 20,
};

struct listing_entry {
    char line[1024]; /* without its comment and line ending */
    char role[129], node[129], zone[129], address[300];
    bool is_optional;
    bool is_valid; /* false if a field is missing */
};

/* Parse the next line that is not blank, and advance `*text` past it. Returns false at the end. */
bool listing_next(const char **text, struct listing_entry *ret_entry);

#endif
