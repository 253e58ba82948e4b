/* TC_PROBE("name") marks a rare branch, so that simulations can check that they covered it.
 *
 * The counters are process-wide and lock-free. tc_probe_count returns the count for one name, and
 * tc_probe_each visits every probe that was hit at least once. A probe is registered only when it
 * is first hit, so the simulator keeps its own list of required probes.
 */
#ifndef TC_BASE_PROBE_H
#define TC_BASE_PROBE_H

#include <stdint.h>

struct tc_probe {
    const char *name;
    uint64_t count;
    struct tc_probe *next;
};

void tc_probe_hit(struct tc_probe *p);
uint64_t tc_probe_count(const char *name);
void tc_probe_each(void (*visit)(void *user, const struct tc_probe *p), void *user);

#define TC_PROBE(text)                                                                             \
    do {                                                                                           \
        static struct tc_probe tc_probe_ = {.name = text};                                         \
        tc_probe_hit(&tc_probe_);                                                                  \
    } while (0)

#endif
