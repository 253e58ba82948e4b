#include "crypto/random.h"

#include "base/assert.h"

#include <errno.h>
#include <sys/random.h>

/* Nothing is buffered: two clones of a virtual machine would draw the same salts from a buffer,
 * whereas the kernel reseeds itself. */
static void fill_from_kernel(struct crypto_random *r, void *ret_bytes, size_t len) {
    (void)r;
    for (size_t done = 0; done < len;) {
        ssize_t got = getrandom((uint8_t *)ret_bytes + done, len - done, 0);
        TC_ASSERT(got > 0 || errno == EINTR);
        done += got > 0 ? (size_t)got : 0;
    }
}

struct crypto_random *crypto_random_system(void) {
    static struct crypto_random kernel = {fill_from_kernel};
    return &kernel;
}

static void fill_from_seed(struct crypto_random *r, void *ret_bytes, size_t len) {
    struct crypto_random_seeded *s = TC_CONTAINER(r, struct crypto_random_seeded, random);
    uint8_t *bytes = ret_bytes;
    for (size_t i = 0; i < len; i++)
        bytes[i] = (uint8_t)tc_prng_u64(&s->prng);
}

struct crypto_random *crypto_random_seeded(struct crypto_random_seeded *s, uint64_t seed) {
    *s = (struct crypto_random_seeded){.random = {fill_from_seed}, .prng = tc_prng(seed)};
    return &s->random;
}
