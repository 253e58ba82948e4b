/* Record keys, and access to the few fields that are read without unpacking a record. */
#ifndef TC_SERVICES_MEMDS_MAP_PRIVATE_H
#define TC_SERVICES_MEMDS_MAP_PRIVATE_H

#include "memds/map/map.h"

#define MAP__PARTITION_PREFIX "p/"

enum {
    MAP__PARTITION_START_AT = 2 + 8, /* in a key: after the prefix and the table id */
};

/* Protobuf wire types. */
enum {
    MAP__WIRE_VARINT = 0,
    MAP__WIRE_FIXED64 = 1,
    MAP__WIRE_BYTES = 2,
    MAP__WIRE_FIXED32 = 5,
};

/* Field numbers of Partition and TableRecord. */
enum {
    MAP__PARTITION_GID = 1,
    MAP__PARTITION_TABLE_ID = 2,
    MAP__PARTITION_START = 3,
    MAP__PARTITION_END = 4,
    MAP__PARTITION_EPOCH = 5,
    MAP__PARTITION_LEADER_ROUND = 6,
    MAP__PARTITION_MEMBERS = 7,
    MAP__PARTITION_SCHEMA = 9,
    MAP__PARTITION_MOVES = 10,
    MAP__TABLE_ID = 2,
};

/* map.c: set key to the tree key of a table record or a partition record. */
void map__table_key(struct tc_buf *key, const char *name);
void map__partition_key(struct tc_buf *key, uint64_t table_id, struct tc_slice start);
/* Append a protobuf field, unless its value is zero or empty. */
void map__append_varint(struct tc_buf *out, unsigned number, uint64_t value);
void map__append_bytes(struct tc_buf *out, unsigned number, struct tc_slice bytes);

/* map_compact.c: the codec of the tree. Free it after the tree. */
struct perkle_codec map__codec_new(void);
void map__codec_free(const struct perkle_codec *codec);
/* Return the last varint or bytes field with this number in a stored value, or zero or an empty
 * slice if it is absent. Of a partition, only the group id and the end can be read in this way. */
uint64_t map__varint_field(struct tc_slice stored, uint32_t number);
struct tc_slice map__bytes_field(struct tc_slice stored, uint32_t number);

/* map_lookup.c: like map_lookup, but the partition stays in its stored form. */
struct map__match {
    tc_err err;
    struct tc_slice table;
    struct perkle_record partition; /* its key is empty if there is none */
};
/* Reading a partition's end costs more than finding the partition, so the lookups of one request
 * share the ends that they have read. It starts zeroed, and is valid until the map changes. */
enum {
    MAP__ENDS_BITS = 6
};
struct map__ends {
    struct map__end {
        const uint8_t *record;
        struct tc_slice key;
    } at[1 << MAP__ENDS_BITS];
};
/* Hash a record's address to a slot among 2^bits. */
static inline size_t map__slot_of(const uint8_t *record, unsigned bits) {
    return (size_t)((uint64_t)(uintptr_t)record * UINT64_C(0x9e3779b97f4a7c15) >> (64 - bits));
}
struct map__match map__find(struct map *m, struct map__ends *ends, const Tercet__Pb__Lookup *lookup,
                            uint64_t now_ns);
/* Unpack the partition of a match. The result is valid until the next call. */
struct map_found map__unpack(struct map *m, const struct map__match *match);

#endif
