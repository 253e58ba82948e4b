/* Encryption at rest in the first region. Of seven seeds, two encrypt from the start and two
 * migrate later. All four rotate data keys and root keys, with crashes. Nothing here draws from
 * life.prng. */
#ifndef TC_SIM_SUITE_LIFETIME_ACT_ENCRYPTION_H
#define TC_SIM_SUITE_LIFETIME_ACT_ENCRYPTION_H

#include "crypto/root.h"

/* ---- root_key.c */

/* Give the root keys with these numbers to all processes that start from now on. 0 means none. */
void life_set_root_keys(uint32_t primary, uint32_t previous);
bool life_has_root_key(void);
/* Return the root that a new process would get, or NULL. The caller frees it. */
struct crypto_root *life_root_new(void);

/* ---- act_encryption.c */

/* Call before the daemons start. */
void life_encryption_init(void);
/* Call between actions. The stores may still be rewriting their files afterwards. */
void life_encryption_step(void);
/* Complete the migration, and at least one rotation. */
void life_encryption_finish(void);
/* After that, search all disks and the archive for plain items. */
void life_check_nothing_is_plain(void);

#endif
