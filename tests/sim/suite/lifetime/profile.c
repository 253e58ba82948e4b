#include "sim/suite/lifetime/profile.h"

#include "core/cluster/format_levels.h"
#include "core/item/item.h"
#include "core/json/json.h"
#include "engine/system/system.h"
#include "sim/suite/lifetime/act_encryption.h"
#include "sim/suite/lifetime/vectors.h"
#include "sim/suite/lifetime/world.h"
#include "sim/suite/stream/feed.h"

#include <string.h>

enum {
    ODD_CHARACTERS = 12, /* in one name */
    MEDIUM_BODY_BYTES = 16 * 1024,
};

struct life_profile life_profile;

static const char *const short_names[LIFE_ATTRIBUTES] = {"l",       "g",     "h",    "pk",    "sk",
                                                         "expires", "stamp", "body", "vector"};
static struct tc_buf names[LIFE_ATTRIBUTES], json_names[LIFE_ATTRIBUTES];
static char index_names[LIFE_ALL_INDEXES][LIFE_NAME_BYTES];

static void append_odd_characters(struct tc_buf *name, struct tc_prng *prng) {
    static const char *const special[] = {
        "\"", "'", "\\", ".", "[0]", "%s", "#", "\xc3\xa9", "\xef\xbf\xbf", "\xf0\x9f\x8e\xb5"};
    for (int i = 0; i < ODD_CHARACTERS; i++)
        if (tc_prng_chance(prng, 1, 2))
            tc_buf_append_u8(name, (uint8_t)tc_prng_below(prng, 128));
        else
            tc_buf_append_str(name, special[tc_prng_below(prng, sizeof special / sizeof *special)]);
}

/* Names differ only at their end, so that they collide if anything shortens them. The stamp keeps
 * its name, because the checks of streams and of encryption search for it. */
static void spell_attribute(unsigned attribute, struct tc_slice prefix) {
    struct tc_buf *name = &names[attribute], json = {0};
    tc_buf_clear(name);
    if (attribute != LIFE_STAMP) {
        tc_buf_append_slice(name, prefix);
        while (life_profile.long_names &&
               name->len + strlen(short_names[attribute]) < API_NAME_BYTES_MAX)
            tc_buf_append_u8(name, '_');
    }
    tc_buf_append_str(name, short_names[attribute]);
    json_put_string(&json, tc_buf_slice(name));
    tc_buf_clear(&json_names[attribute]);
    suite_json_protect(&json_names[attribute], tc_buf_slice(&json));
    tc_buf_append_u8(&json_names[attribute], 0);
    tc_buf_deinit(&json);
}

static void spell_names(struct tc_slice prefix) {
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++)
        spell_attribute(i, prefix);
    for (unsigned i = 0; i < LIFE_ALL_INDEXES; i++) {
        const unsigned key = life_index_is_vector(i) ? LIFE_VECTOR : life_index_key(i);
        snprintf(index_names[i], LIFE_NAME_BYTES, "by-%s%u", short_names[key], i);
        life_lengthen_name(index_names[i]);
    }
    feed_set_sort_key(life_attribute_name(LIFE_SORT_KEY));
}

void life_profile_init(void) {
    life_profile = (struct life_profile){.first_level = FORMAT_LEVEL_NEWEST};
    spell_names(TC_SLICE_EMPTY);
}

/* Regions and encryption need level 3 from the start, and U+0000 in a schema needs level 4. */
static uint32_t draw_first_level(struct tc_prng *prng) {
    if (life_profile.odd_names || !tc_prng_chance(prng, 1, 3))
        return FORMAT_LEVEL_NEWEST;
    const bool needs_level_3 = life.suite->swarm.replicators > 0 || life_has_root_key();
    return (uint32_t)tc_prng_between(prng, needs_level_3 ? 3 : 2, FORMAT_LEVEL_NEWEST - 1);
}

void life_profile_draw(void) {
    struct tc_prng prng = sim_stream(life.suite->seed, "lifetime profile", 0);
    struct life_profile *p = &life_profile;
    struct suite_swarm *swarm = &life.suite->swarm;
    struct tc_buf prefix = {0};
    p->long_names = tc_prng_chance(&prng, 1, 6);
    p->odd_names = tc_prng_chance(&prng, 1, 4);
    p->long_keys = tc_prng_chance(&prng, 1, 6);
    p->zeros_in_keys = p->long_keys && tc_prng_chance(&prng, 1, 3);
    p->one_partition_key = tc_prng_chance(&prng, 1, 3);
    p->all_indexes = tc_prng_chance(&prng, 1, 20);
    if (tc_prng_chance(&prng, 1, 4))
        p->body_bytes_max = tc_prng_chance(&prng, 1, 2) ? ITEM_BYTES_MAX : MEDIUM_BODY_BYTES;
    if (!p->all_indexes && tc_prng_chance(&prng, 1, 2)) /* both together make too many groups */
        swarm->partition_bytes = p->body_bytes_max * 3 / 2;
    p->first_level = draw_first_level(&prng);
    if (p->odd_names) {
        append_odd_characters(&prefix, &prng);
        tc_buf_append_u8(&prefix, 0);
    }
    spell_names(tc_buf_slice(&prefix));
    tc_buf_deinit(&prefix);
    suite_trace(life.suite,
                "---- profile: long names %d, odd names %d, long keys %d, zeros in keys %d, one "
                "partition key %d, all indexes %d, bodies up to %u bytes, partitions up to %u "
                "bytes, format level %u",
                p->long_names, p->odd_names, p->long_keys, p->zeros_in_keys, p->one_partition_key,
                p->all_indexes, p->body_bytes_max, swarm->partition_bytes, p->first_level);
    life_vectors_draw();
}

struct tc_slice life_attribute_name(unsigned attribute) {
    return tc_buf_slice(&names[attribute]);
}

const char *life_attribute_json(unsigned attribute) {
    return (const char *)json_names[attribute].data;
}

unsigned life_attribute_find(struct tc_slice name) {
    unsigned attribute = 0;
    while (attribute < LIFE_ATTRIBUTES && !tc_slice_eq(name, life_attribute_name(attribute)))
        attribute++;
    return attribute;
}

const char *life_index_name(unsigned index) {
    return index_names[index];
}

void life_lengthen_name(char name[LIFE_NAME_BYTES]) {
    const size_t len = strlen(name);
    if (!life_profile.long_names)
        return;
    memset(name + len, '.', API_NAME_BYTES_MAX - len);
    name[API_NAME_BYTES_MAX] = 0;
}
