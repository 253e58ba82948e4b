/* sim: an in-memory file system and clock with deterministic fault injection.
 *
 * The file system tracks which 512-byte sectors and which directory entries have been synced. A
 * crash randomly keeps, drops or tears whatever has not been synced. All randomness comes from the
 * seed, so the same seed gives the same run. Data whose durability env/fs.h does not guarantee is
 * often lost, which exposes code that relies on such data.
 *
 * A truncate that shrinks a file is durable immediately; losing one in a crash is not modeled.
 * The simulator is single-threaded.
 * Each 4 KiB page that is written is allocated on the heap. Prewritten zeros use no memory.
 */
#ifndef TC_ENV_SIM_H
#define TC_ENV_SIM_H

#include "base/prng.h"
#include "env/clock.h"
#include "env/fs.h"

struct sim_fs;

enum sim_fault_kind {
    SIM_READ_ERROR,  /* TC_EIO */
    SIM_WRITE_ERROR, /* TC_EIO; a random part was written */
    SIM_SYNC_ERROR,  /* TC_EIO; a random part is lost even if a later sync succeeds */
    SIM_SYNC_LIE,    /* TC_OK, but nothing becomes durable (includes TC_FS_DSYNC writes) */
    SIM_MISDIRECT,   /* TC_OK, but the data is written at another offset of the file */
    SIM_FULL,        /* writes that need space get TC_EFULL */
    SIM_OPEN_ERROR,  /* TC_EIO when opening an existing file */
    SIM_FAULT_KINDS,
};

struct sim_fault {
    enum sim_fault_kind kind;
    const char *path_part; /* match paths that contain this string (copied); NULL: all */
    uint64_t skip_count;   /* number of matching calls that succeed first */
    uint64_t hit_count;    /* number of calls that then fail; 0: all */
};

struct sim_latency {
    uint64_t read_ns; /* per call */
    uint64_t write_ns;
    uint64_t sync_ns; /* per sync; also added to each TC_FS_DSYNC write */
    uint64_t kib_ns;  /* per KiB transferred */
};

struct sim_counters {
    uint64_t reads, writes, syncs;
    uint64_t read_bytes, written_bytes;
    uint64_t faults_hit;
    uint64_t crashes, sectors_lost, sectors_kept, names_lost;
};

enum {
    SIM_FAULTS_MAX = 16,
};

struct sim_fs *sim_fs_new(uint64_t seed);
/* Every file must be closed. */
void sim_fs_free(struct sim_fs *s);
struct tc_fs *sim_fs_fs(struct sim_fs *s);

/* Simulate a power failure: a random subset of the unsynced sectors and directory entries survives.
 * On files that were open, every call except close returns TC_EIO. Injected faults and any
 * scheduled crash are cleared, but data that is already corrupted stays corrupted. */
void sim_fs_crash(struct sim_fs *s);
/* Simulate a process crash: all written data survives. Open files fail as after sim_fs_crash. */
void sim_fs_restart(struct sim_fs *s);
/* Schedule a crash. The next `skip_count` mutating calls run normally. The one after them is
 * performed partially and returns TC_EIO. All later calls also return TC_EIO until sim_fs_crash or
 * sim_fs_restart. */
void sim_fs_crash_after(struct sim_fs *s, uint64_t skip_count);
bool sim_fs_is_down(const struct sim_fs *s);

/* Inject a fault. Returns TC_ELIMIT if SIM_FAULTS_MAX faults are already registered. */
TC_MUST_USE tc_err sim_fs_fault(struct sim_fs *s, const struct sim_fault *fault);
void sim_fs_heal(struct sim_fs *s); /* clears all faults; existing damage remains */
/* Simulate bit rot: flip one bit in both the durable and the visible content of a file.
 *   Errors   TC_ENOTFOUND, TC_EEND (offset beyond the end)
 */
TC_MUST_USE tc_err sim_fs_flip(struct sim_fs *s, const char *path, uint64_t offset, unsigned bit);
/* Replace the disk with an empty one, without files or directories. Implies a restart. */
void sim_fs_wipe(struct sim_fs *s);
/* Limit the total size of all files; writes beyond it return TC_EFULL. 0 means no limit. */
void sim_fs_set_capacity(struct sim_fs *s, uint64_t bytes);

/* Limit the number of open files; opening more returns TC_ENOMEM. 0 means no limit. */
void sim_fs_set_files_max(struct sim_fs *s, size_t count);
size_t sim_fs_open_files(const struct sim_fs *s);

void sim_fs_set_latency(struct sim_fs *s, const struct sim_latency *latency);
/* Return the simulated time spent in I/O since the previous call. */
uint64_t sim_fs_take_busy_ns(struct sim_fs *s);
const struct sim_counters *sim_fs_counters(const struct sim_fs *s);

/* A simulated clock. The owner advances it by changing now_ns. */
struct sim_clock {
    struct tc_clock clock;
    uint64_t now_ns;
    uint64_t wall_offset_ns; /* wall time = now + offset, wrapping */
};

void sim_clock_init(struct sim_clock *c, uint64_t now_ns, uint64_t wall_unix_ns);

#endif
