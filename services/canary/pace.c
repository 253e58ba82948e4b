#include "pace.h"

#include "base/assert.h"

uint64_t pace_begin(struct pace *p, uint64_t interval, bool is_watched) {
    TC_ASSERT(p->skipped_count < p->slowdown);
    uint64_t weight = p->skipped_count + 1;
    bool is_due = is_watched || p->ok_count < p->slowdown || interval % p->slowdown == 0 ||
                  weight == p->slowdown;
    p->skipped_count = is_due ? 0 : weight;
    return is_due ? weight : 0;
}

void pace_end(struct pace *p, bool ok) {
    p->ok_count = ok ? p->ok_count + 1 : 0;
}
