/* The settings that all replicas of a global table share (docs/internals/protocols/global.md).
 *
 * Settings are a packed TableDescriptor with only the synchronized fields: keys, billing, capacity,
 * the auto scaling of writes, table class, encryption, indexes, TTL and the stream's view. The
 * functions are pure. The descriptors that they change or return belong to the arena
 * (proto/arena.h). */
#ifndef TC_SCHEMA_SETTINGS_H
#define TC_SCHEMA_SETTINGS_H

#include "base/err.h"
#include "proto/arena.h"
#include "proto/table.pb-c.h"

/* Return true if the settings have scalable targets, vector indexes, or names that contain U+0000.
 */
bool schema_settings_need_level_4(struct tc_slice settings);
/* Return the message without validating its fields, or NULL if the bytes are malformed. */
Tercet__Pb__TableDescriptor *schema_settings_decode(struct tc_slice settings,
                                                    struct tc_arena *arena);
/* Return the settings of a table without overrides. A table without a stream gets both images. */
struct tc_slice schema_settings_of(const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena);
/* Return true if settings and overrides (or NULL) from a peer describe a valid table. */
bool schema_settings_are_valid(struct tc_slice settings,
                               const Tercet__Pb__ReplicaOverrides *overrides);

/* Return the settings with a member's overrides applied, or NULL if they are invalid. `member` may
 * be NULL. */
Tercet__Pb__TableDescriptor *schema_settings_unpack(const Tercet__Pb__GlobalConfig *config,
                                                    const Tercet__Pb__GlobalMember *member,
                                                    struct tc_arena *arena);
/* Return the entry for an index in `overrides`, or NULL. `overrides` may be NULL. */
Tercet__Pb__IndexDescriptor *schema_index_override(const Tercet__Pb__ReplicaOverrides *overrides,
                                                   const Tercet__Pb__IndexDescriptor *x);
/* Return the entry for a global index, after adding an empty one if there is none. */
Tercet__Pb__IndexDescriptor *schema_add_index_override(Tercet__Pb__ReplicaOverrides *overrides,
                                                       const Tercet__Pb__IndexDescriptor *x,
                                                       struct tc_arena *arena);
/* Return a copy of a member's overrides, which is empty if it has none or `m` is NULL. */
Tercet__Pb__ReplicaOverrides *schema_copy_overrides(const Tercet__Pb__GlobalMember *m,
                                                    struct tc_arena *arena);
/* Give a member the read targets of `d`. The settings have none, so a member has only these. */
void schema_override_read_targets(Tercet__Pb__ReplicaOverrides *overrides,
                                  const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena);

/* Give a configuration new settings. As in DynamoDB, a value that changes applies to all members,
 * so their overrides of it are removed. */
void schema_settings_replace(Tercet__Pb__GlobalConfig *config, struct tc_slice settings,
                             struct tc_arena *arena);

/* Return the CREATING record of a new replica, with `global` and the first `version` set, or NULL
 * if the settings are invalid. Its stream is deferred. */
Tercet__Pb__TableDescriptor *schema_settings_new_table(const char *name,
                                                       Tercet__Pb__GlobalState *global,
                                                       const uint8_t random[16], uint64_t now_ms,
                                                       struct tc_arena *arena);
/* Change the record toward the settings and overrides in d->global, as far as work in progress
 * allows. After STAGE_FILLING, also enable the stream and the deferred captures. Return true if the
 * record has all settings and no capture is still being enabled; an index may still be building. */
bool schema_settings_apply(Tercet__Pb__TableDescriptor *d, uint64_t now_ms, struct tc_arena *arena);

#endif
