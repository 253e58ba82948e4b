/* Internals of the simulated file system: file contents (node.c), directory entries and their
 * durability (names.c), fault injection (fault.c), file operations (file.c) and path operations
 * (fs.c). */
#ifndef TC_ENV_SIM_PRIVATE_H
#define TC_ENV_SIM_PRIVATE_H

#include "base/buf.h"
#include "base/map.h"
#include "env/sim/sim.h"

enum {
    SIM_PAGE_BYTES = 4096,
    SIM_PAGE_SECTORS = SIM_PAGE_BYTES / TC_FS_SECTOR_BYTES,
};

struct sim_page {
    uint8_t now[SIM_PAGE_BYTES]; /* what readers see */
    uint8_t *synced;             /* durable content of a dirty page; NULL if the page is clean */
    uint8_t dirty;               /* sectors not durable, one bit each */
    uint8_t lost;                /* dirty sectors whose writeback failed; never made durable */
};

/* A file or directory. Each current, durable or pending name holds a reference to it, as does each
 * open file. */
struct sim_node {
    uint32_t refs;
    bool is_dir;
    uint64_t size;
    uint64_t synced_size;
    struct sim_page **pages; /* NULL entries read as zeros */
    size_t page_cap;
    uint32_t *dirty; /* page numbers with dirty sectors, each once */
    size_t dirty_count;
    size_t dirty_cap;
    bool is_listed;        /* `listing` is current */
    struct tc_buf listing; /* a directory's sorted names, each ended by a NUL */
};

/* A directory change that has not been synced. A crash keeps or loses it atomically. */
struct sim_change {
    char *remove;          /* NULL: nothing */
    char *add;             /* NULL: nothing */
    struct sim_node *node; /* the node that `add` names; holds one reference */
};

struct sim_active_fault {
    struct sim_fault spec;
    char path_part[128];
};

struct sim_fs {
    struct tc_fs fs;
    struct tc_prng prng;
    struct tc_map names;   /* path -> sim_node, as seen now */
    struct tc_map durable; /* path -> sim_node, as after losing every pending change */
    struct sim_change *pending;
    size_t pending_count;
    size_t pending_cap;
    struct sim_active_fault faults[SIM_FAULTS_MAX];
    size_t fault_count;
    struct sim_latency latency;
    struct sim_counters counters;
    uint64_t busy_ns;
    uint64_t capacity_bytes;
    uint64_t used_bytes;
    uint64_t epoch; /* incremented by each crash; invalidates open files */
    uint64_t crash_skip_count;
    bool crash_armed;
    bool down;
    size_t open_count;
    size_t open_max; /* 0: no limit */
};

struct sim_node *sim__node_new(bool is_dir);
void sim__node_unref(struct sim_fs *s, struct sim_node *n);
void sim__node_read(const struct sim_node *n, uint64_t offset, uint8_t *to, size_t len);
/* Write data and mark its sector dirty. The range must be within one sector. */
void sim__node_write(struct sim_node *n, uint64_t offset, const uint8_t *from, size_t len);
void sim__node_resize(struct sim_fs *s, struct sim_node *n, uint64_t size);
void sim__node_sync(struct sim_node *n);
/* Model a failed sync: a random subset of the dirty sectors will never become durable. */
void sim__node_fail_sync(struct sim_fs *s, struct sim_node *n);
void sim__node_crash(struct sim_fs *s, struct sim_node *n);
bool sim__node_flip(struct sim_node *n, uint64_t offset, unsigned bit);

void sim__names_put(struct sim_fs *s, struct tc_map *map, const char *path, struct sim_node *n);
void sim__names_del(struct sim_fs *s, struct tc_map *map, const char *path);
struct sim_node *sim__names_get(const struct tc_map *map, const char *path);
/* Apply a directory change and record it as pending until the directory is synced. */
void sim__names_change(struct sim_fs *s, const char *remove, const char *add, struct sim_node *n);
void sim__names_sync_dir(struct sim_fs *s, const char *dir);
/* Choose which pending changes survive a crash, then reset the visible names to the durable
 * ones. */
void sim__names_crash(struct sim_fs *s, bool keep_all);
void sim__names_clear(struct sim_fs *s);
/* True when `path` is directly inside `dir`. */
bool sim__names_in_dir(const char *path, const char *dir);

/* Open a file on n, taking a new reference to n. */
struct tc_file *sim__file_new(struct sim_fs *s, struct sim_node *n, const char *path,
                              unsigned flags);

/* Return true if an injected fault of this kind applies to this call, and update its counters. */
bool sim__fault(struct sim_fs *s, enum sim_fault_kind kind, const char *path);
/* Call at the start of each mutating operation. Returns true if the machine crashes during it. */
bool sim__crashes_now(struct sim_fs *s);

#endif
