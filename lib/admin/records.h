/* records: the system tables as the operator's commands see them: table names, marks of nodes,
 * orders, the directory. */
#ifndef TC_ADMIN_RECORDS_H
#define TC_ADMIN_RECORDS_H

#include "catalog/catalog.h"
#include "admin/cluster.h"
#include "admin/groups.h"
#include "proto/system.pb-c.h"
#include "proto/table.pb-c.h"

enum {
    RECORDS_ARENA_BYTES_MAX = 64 * 1024 * 1024,
};

struct records_name {
    uint64_t table_id;
    const char *text; /* "table" or "table/index" */
};

/* Zeroed: nothing is open. */
struct records {
    struct catalog catalog;
    const char *addrs[CLUSTER_NODES_MAX];
    struct tc_arena arena;
    bool open;
    struct catalog_records tables;
    struct catalog_records marks;
    struct catalog_records orders;
    struct records_name *names; /* of tables and global indexes, ascending by id */
    size_t name_count;
    Tercet__Pb__Directory *directory; /* NULL: none was ever published */
    uint32_t format_level;            /* that may be written */
};

/* Read them all. A leader of group 1 that no report shows may be taking over: it is looked for,
 * CATALOG_DEADLINE_MS at most. After an error the struct may be used (it is empty) and is to be
 * closed. Errors: TC_EUNAVAILABLE */
TC_MUST_USE tc_err records_open(struct records *r, struct cluster *c, const struct groups *g);
void records_close(struct records *r);

/* The table's name, or "table/index" for a global index; the id in digits if the records do not
 * say. Valid until the next call. */
const char *records_table_name(const struct records *r, uint64_t table_id);
bool records_draining(const struct records *r, const char *node);
/* The directory's entry of an address or of a name; NULL: none. */
const Tercet__Pb__DirectoryNode *records_at_addr(const struct records *r, const char *addr);
const Tercet__Pb__DirectoryNode *records_named(const struct records *r, const char *node);

/* Mark a node as draining, or take the mark away; both may be repeated. */
TC_MUST_USE tc_err records_mark(struct records *r, const char *node, bool draining);
/* Let formats up to this level be written. */
TC_MUST_USE tc_err records_set_level(struct records *r, uint32_t level);
/* Order a move in the place of an earlier order for the group; to NULL: take the order back
 * (TC_ENOTFOUND: there is none). */
TC_MUST_USE tc_err records_order(struct records *r, uint64_t group_id, const char *from,
                                 const char *to);

/* A command without arguments of its own that prints what the groups' leaders say. */
int records_report(int argc, char **argv, const char *usage,
                   void (*print)(const struct cluster *c, const struct groups *g,
                                 const struct records *records));
/* The same for one that may be given a name: about that it prints something else, and may ask the
 * nodes anew. print_of: returns the exit status; NULL: there is no such argument. */
int records_report_of(int argc, char **argv, const char *usage,
                      void (*print)(const struct cluster *c, const struct groups *g,
                                    const struct records *records),
                      int (*print_of)(struct cluster *c, const struct records *records,
                                      const char *name));

#endif
