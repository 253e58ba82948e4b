/* An archive on a simulated disk, and processes that use it. One process can be interrupted before
 * any of its file system calls, so that a test can try every interleaving with another. */
#ifndef TEST_OBJSTORE_ENCRYPTED_WORLD_H
#define TEST_OBJSTORE_ENCRYPTED_WORLD_H

#include "env/sim/sim.h"
#include "objstore/encrypted/manage.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define OK(expr)         assert_int_equal((expr), TC_OK)
#define FAILS(expr, err) assert_int_equal((expr), (err))
#define RING(n)          "keys/0000000000000000000" #n
#define RING_COPY(n)     "keys-copy/0000000000000000000" #n
#define A                "groups/1/a"
#define B                "groups/1/b"

enum root_choice {
    NO_KEY,
    OLD_KEY,
    NEW_KEY,
    BOTH_KEYS, /* the new one wraps */
    ROOT_CHOICES,
};

struct world {
    struct sim_fs *disk;
    struct objstore *raw;      /* the stored bytes */
    struct objstore *raw_copy; /* the same for the off-site copy */
    unsigned unwraps;          /* calls of the old key */
    bool key_service_is_down;
};

extern struct world world;

/* Begin again with an empty archive. */
void world_reset(uint64_t seed);
void world_end(void);
/* Start a process, or another thread of the last one, and return its store. */
struct objstore *world_process(enum root_choice root);
struct objstore *world_thread(void);
/* Start a process that requires encryption. */
struct objstore *world_archiver(enum root_choice root);
/* Start a process that uses the off-site copy, which is on the same disk. */
struct objstore *world_copy_process(enum root_choice root);
/* Begin again, and return the archiver of a new, encrypted archive that has the object A. */
struct objstore *begin_encrypted(uint64_t seed);
void world_wait(uint32_t ms);
/* Call `other` once, after this many further file system calls. */
void world_interrupt(unsigned calls, void (*other)(void));
/* Return whether that happened, and cancel it otherwise. */
bool world_was_interrupted(void);

tc_err put_text(struct objstore *o, const char *key, const char *text);
tc_err try_get(struct objstore *o, const char *key);
void expect_text(struct objstore *o, const char *key, const char *text);
/* Return the generation of a stored object, or 0 if it is plain. */
uint32_t generation_of(const char *key);
struct objstore_encryption_status current_status(void);
tc_err enable_and_migrate(struct objstore *o);

int loss_tests(void);
int migration_tests(void);
int thread_tests(void);

#endif
