/* profile: the shape of one seed's data, between the smallest and the largest that the API allows.
 *
 * The model knows keys and attributes only by number. The profile decides how they are spelled, so
 * every action and check works with every profile. Each property is drawn independently.
 */
#ifndef TC_SIM_SUITE_LIFETIME_PROFILE_H
#define TC_SIM_SUITE_LIFETIME_PROFILE_H

#include "sim/suite/lifetime/model.h"

/* The attributes of an item. The first LIFE_INDEXES are the keys of the indexes. */
enum {
    LIFE_PARTITION_KEY = LIFE_INDEXES,
    LIFE_SORT_KEY,
    LIFE_EXPIRES,
    LIFE_STAMP,
    LIFE_BODY,
    LIFE_VECTOR,
    LIFE_ATTRIBUTES,
};

struct life_profile {
    bool long_names;        /* tables, indexes, backups and attributes have names of 255 bytes */
    bool odd_names;         /* attribute names contain any character */
    bool long_keys;         /* some key values have the greatest length */
    bool zeros_in_keys;     /* those of the table consist of U+0000, which is escaped */
    bool one_partition_key; /* all items of a table share it */
    bool all_indexes;       /* the first table has the greatest number of indexes */
    uint32_t body_bytes_max;
    uint32_t dimensions;  /* unless 0, items have vectors and tables are on-demand */
    uint32_t first_level; /* the format level until `tercet upgrade finalize` */
};

extern struct life_profile life_profile;

/* Select short names, short keys, small items and the newest format level. */
void life_profile_init(void);
/* Draw the seed's own profile instead. Call after life_encryption_init. */
void life_profile_draw(void);

struct tc_slice life_attribute_name(unsigned attribute);
/* The same as a JSON string, with its quotes. */
const char *life_attribute_json(unsigned attribute);
/* Return the attribute that has this name, or LIFE_ATTRIBUTES. */
unsigned life_attribute_find(struct tc_slice name);
const char *life_index_name(unsigned index);
/* Extend the name of a table, index or backup to the greatest length if the profile says so. */
void life_lengthen_name(char name[LIFE_NAME_BYTES]);

#endif
