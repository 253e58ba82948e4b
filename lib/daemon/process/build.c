/* The linker takes this file from the library only if the program lacks the symbol, so the file
 * must define nothing else. */
#include "daemon/process/build.h"

const struct daemon_build daemon_build = {"0.0.0", "unknown", "0.0.0 (unknown)"};
