/* A model of a global table's regions, which take writes, replicate them and raise their floors
 * between any two requests of the scrubber. */
#ifndef TC_TESTS_SCRUBBER_REGIONS_MODEL_H
#define TC_TESTS_SCRUBBER_REGIONS_MODEL_H

#include "base/prng.h"
#include "core/global/group.h"
#include "scrub/regions/compare.h"

enum {
    MODEL_REGIONS_MAX = 4,
    MODEL_KEYS = 120,
    MODEL_COLD_EVERY = 4, /* the keys whose number is a multiple of this are never written */
};

struct model_item {
    uint64_t time_ns;
    uint64_t value; /* 0: absent */
    bool has_version_row;
};

struct model_region {
    char name[2];
    struct global_group group;
    Tercet__Pb__GlobalProgress progress;
    struct model_item items[MODEL_KEYS];
    uint64_t calls_left; /* until it is unreachable */
};

struct model {
    struct tc_prng rng;
    struct tc_arena arena;
    struct model_region regions[MODEL_REGIONS_MAX];
    size_t count;
    uint64_t now_ms;
    uint64_t time_ns;     /* of the latest write */
    uint64_t complete_ns; /* every region has all writes up to here */
    uint64_t write_percent;
    bool loses_holds;
    bool garbles; /* responses have random errors */
};

void model_init(struct model *m, uint64_t seed, size_t regions);
void model_deinit(struct model *m);
void model_run(struct model *m, uint64_t steps);
struct tc_slice model_key(size_t number);
/* Return a session for a scrubber in the first region. */
struct regions_session model_session(struct model *m);
/* Build a reference with the first region's items in `range`. */
struct reference *model_reference(const struct model *m, struct tc_fs *fs,
                                  struct regions_range range);

#endif
