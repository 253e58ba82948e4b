/* The storage engine alone, with 30 times as much data as memory: sorted runs, the plain B-tree and
 * RocksDB. Each engine is filled in random order, overwritten at random, and read; then nine items
 * in ten are deleted. Bytes written are `wchar` of /proc/self/io, per byte of values.
 *
 * Usage: micro_engine [runs|btree|rocksdb|all [ITEM_BYTES [MEMORY_MIB]]]
 * The files go under TERCET_BENCH_DIR or /tmp. Exits with 1 if the runs miss a target for bytes.
 */
#include "engine.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/prng.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    DATA_TIMES = 30,
    KEY_BYTES = 27,
    ITEM_BYTES_MAX = 4096,
    GETS = 20000,
    BTREE_SAMPLE = 20000, /* writes per phase; a whole pass would write tens of gigabytes */
    WRITTEN_MAX = 6,
    SPACE_MAX = 3,
};

struct phase {
    double written;  /* per byte of values */
    double owner_us; /* CPU per operation on the thread that serves requests */
    double total_us;
};

struct result {
    struct phase in_memory; /* inserts until the data is as large as the memory */
    struct phase fill;      /* the later inserts */
    struct phase overwrite;
    struct phase get;
    double space;
    double space_after_deletes; /* 0: not measured */
};

static const struct engine *engine;
static size_t item_bytes;

/* ---- items */

struct key {
    uint8_t bytes[KEY_BYTES + 1];
};

/* A hash and a name, like a storage key. */
static struct key key_of(uint64_t n) {
    struct key k = {{0}};
    uint64_t hash = tc_hash64(tc_slice(&n, sizeof n), 0);
    memcpy(k.bytes, &hash, sizeof hash);
    (void)snprintf((char *)k.bytes + sizeof hash, sizeof k.bytes - sizeof hash, "user%012u",
                   (unsigned)n);
    return k;
}

static int by_key(const void *a, const void *b) {
    return memcmp(a, b, KEY_BYTES);
}

static void write_key(struct key k, size_t value_bytes) {
    static uint64_t value[ITEM_BYTES_MAX / 8];
    value[0]++;
    engine->write(tc_slice(k.bytes, KEY_BYTES), tc_slice(value, value_bytes));
}

static void insert_in_order(uint64_t from, uint64_t to) {
    struct key *keys = calloc(to - from, sizeof *keys);
    TC_ASSERT(keys != NULL);
    for (uint64_t n = from; n < to; n++)
        keys[n - from] = key_of(n);
    qsort(keys, to - from, sizeof *keys, by_key);
    for (uint64_t i = 0; i < to - from; i++)
        write_key(keys[i], item_bytes);
    free(keys);
    engine->settle();
}

/* ---- measuring */

static struct phase totals_now(void) {
    char text[256] = "";
    FILE *f = fopen("/proc/self/io", "re");
    TC_ASSERT(f != NULL);
    size_t len = fread(text, 1, sizeof text - 1, f);
    (void)fclose(f);
    const char *written = strstr(text, "wchar: ");
    TC_ASSERT(len > 0 && written != NULL);
    uint64_t owner_ns = engine_clock_ns(CLOCK_THREAD_CPUTIME_ID) - engine->background_ns();
    return (struct phase){.written = strtod(written + strlen("wchar: "), NULL),
                          .owner_us = (double)owner_ns / 1e3,
                          .total_us = (double)engine_clock_ns(CLOCK_PROCESS_CPUTIME_ID) / 1e3};
}

static struct phase phase_since(struct phase before, uint64_t count) {
    engine->settle();
    struct phase now = totals_now();
    return (struct phase){.written = (now.written - before.written) / (double)(count * item_bytes),
                          .owner_us = (now.owner_us - before.owner_us) / (double)count,
                          .total_us = (now.total_us - before.total_us) / (double)count};
}

static struct phase insert(uint64_t from, uint64_t to) {
    struct phase before = totals_now();
    for (uint64_t n = from; n < to; n++)
        write_key(key_of(n), item_bytes);
    return phase_since(before, to - from);
}

/* Return the disk space of the directory's files, and optionally delete them. */
static double visit_files(const char *dir, bool remove) {
    double bytes = 0;
    DIR *d = opendir(dir);
    TC_ASSERT(d != NULL);
    for (const struct dirent *e; (e = readdir(d)) != NULL;) {
        struct stat st;
        if (fstatat(dirfd(d), e->d_name, &st, 0) != 0 || !S_ISREG(st.st_mode))
            continue;
        bytes += (double)st.st_blocks * 512;
        if (remove)
            unlinkat(dirfd(d), e->d_name, 0);
    }
    closedir(d);
    return bytes;
}

static void measure(const char *dir, size_t memory_bytes, struct result *r) {
    const uint64_t small = memory_bytes / item_bytes, count = small * DATA_TIMES;
    const bool sampled = engine == &ENGINE_BTREE && count > small + BTREE_SAMPLE;
    const uint64_t writes = sampled ? BTREE_SAMPLE : count;
    struct tc_prng prng = tc_prng(1);
    engine->open(dir, memory_bytes);
    r->in_memory = insert(0, small);
    if (sampled)
        insert_in_order(small, count - writes);
    r->fill = insert(sampled ? count - writes : small, count);

    struct phase before = totals_now();
    for (uint64_t i = 0; i < writes; i++)
        write_key(key_of(tc_prng_below(&prng, count)), item_bytes);
    r->overwrite = phase_since(before, writes);
    r->space = visit_files(dir, false) / (double)(count * item_bytes);

    before = totals_now();
    for (uint64_t i = 0; i < GETS; i++) {
        bool found = engine->has(tc_slice(key_of(tc_prng_below(&prng, count)).bytes, KEY_BYTES));
        TC_ASSERT(found);
    }
    r->get = phase_since(before, GETS);
    if (sampled)
        return;
    for (uint64_t n = 0; n < count; n++)
        if (n % 10 != 0)
            write_key(key_of(n), 0);
    engine->settle();
    r->space_after_deletes = visit_files(dir, false) * 10 / (double)(count * item_bytes);
}

/* Each engine runs in a process of its own. */
static struct result run_engine(size_t memory_bytes) {
    char dir[512];
    const char *parent = getenv("TERCET_BENCH_DIR");
    (void)snprintf(dir, sizeof dir, "%s/micro-engine-XXXXXX", parent ? parent : "/tmp");
    struct result *shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    const char *made = mkdtemp(dir);
    TC_ASSERT(shared != MAP_FAILED && made != NULL);
    pid_t child = fork();
    if (child == 0) {
        measure(dir, memory_bytes, shared);
        _exit(0);
    }
    int status = -1;
    waitpid(child, &status, 0);
    (void)visit_files(dir, true);
    rmdir(dir);
    TC_ASSERT(status == 0);
    const struct result r = *shared;
    munmap(shared, sizeof *shared);
    printf("%-8s %5zu  %6.1f %9.1f  %6.2f %7.2f  %5.1f %5.1f  %5.1f %5.1f  %9.1f %5.1f\n",
           engine->name, item_bytes, r.fill.written, r.overwrite.written, r.space,
           r.space_after_deletes, r.in_memory.owner_us, r.fill.owner_us, r.in_memory.total_us,
           r.fill.total_us, r.overwrite.total_us, r.get.total_us);
    (void)fflush(stdout);
    return r;
}

/* Returns false if the runs miss a target. */
static bool compare_engines(const char *which, size_t memory_bytes) {
    static const struct engine *const engines[] = {
        &ENGINE_RUNS,
#ifdef WITH_ROCKSDB
        &ENGINE_ROCKSDB,
#endif
        &ENGINE_BTREE,
    };
    struct result runs = {0};
    bool met = true;
    for (size_t i = 0; i < sizeof engines / sizeof engines[0]; i++) {
        engine = engines[i];
        if (strcmp(which, "all") != 0 && strcmp(which, engine->name) != 0)
            continue;
        struct result r = run_engine(memory_bytes);
        runs = engine == &ENGINE_RUNS ? r : runs;
        met = met && runs.fill.written <= r.fill.written &&
              runs.overwrite.written <= r.overwrite.written;
    }
    return met && runs.fill.written <= WRITTEN_MAX && runs.overwrite.written <= WRITTEN_MAX &&
           runs.space_after_deletes <= SPACE_MAX;
}

int main(int argc, char **argv) {
    const char *which = argc > 1 ? argv[1] : "all";
    const size_t sizes[] = {argc > 2 ? strtoul(argv[2], NULL, 10) : 900, 200};
    const size_t memory_bytes = (argc > 3 ? strtoul(argv[3], NULL, 10) : 8) << 20;
    if (sizes[0] < 8 || sizes[0] > ITEM_BYTES_MAX || memory_bytes == 0) {
        (void)fprintf(stderr, "ITEM_BYTES must be 8 to 4096, and MEMORY_MIB at least 1\n");
        return 2;
    }
    printf("                written per byte  disk per live   CPU in us: insert at 1x and 30x\n"
           "engine    item    fill overwrite    full deleted   owner thread  all threads  overwrite"
           "   get\n");
    (void)fflush(stdout);
    bool met = true;
    for (size_t i = 0; i < (argc > 2 ? 1u : 2u); i++) {
        item_bytes = sizes[i];
        met = compare_engines(which, memory_bytes) && met;
    }
    return met ? 0 : 1;
}
