/* `tercet health [ADMIN_PORT]`: a health check that needs no curl in the image. */
#include "ctl.h"
#include "process.h"

#include <stdio.h>
#include <stdlib.h>

static const char usage[] =
    "usage: tercet health [ADMIN_PORT]   exit status 0: ready; says why not (default port: 7001)\n"
    "\n"
    "A router is ready while storage leaders answer it; a storage node while its groups have "
    "leaders.\n";

int ctl_health(int argc, char **argv) {
    if (ctl_help_asked(argc, argv)) {
        fputs(usage, stdout);
        return 0;
    }
    unsigned long port = argc == 1 ? strtoul(argv[0], NULL, 10) : 7001;
    if (argc > 1 || port == 0 || port > 65535) {
        fputs(usage, stderr);
        return 2;
    }
    char says[PROCESS_SAYS_BYTES];
    bool ready = process_ready((uint16_t)port, says);
    printf("%s%s\n", ready ? "" : "not ready: ", says);
    return ready ? 0 : 1;
}
