/* Reports the options that are in effect, for support bundles.
 *
 * Numbers, Booleans and validated addresses are always reported. The value of a string option is
 * withheld unless settings.c lists it as public, so a new option cannot leak a secret. */
#ifndef TC_DAEMON_RPC_SETTINGS_H
#define TC_DAEMON_RPC_SETTINGS_H

#include "base/arena.h"
#include "daemon/options.h"
#include "proto/health.pb-c.h"

/* Set reply->settings, in an arena without a limit. Call this on the thread that reloads options.
 */
void daemon_settings_report(const struct daemon_options *o, struct tc_arena *arena,
                            Tercet__Pb__HealthReply *reply);

#endif
