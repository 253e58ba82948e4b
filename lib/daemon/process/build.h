/* The identity of this build, from tools/package/version.sh.
 *
 * Installed programs link a generated definition. Tests get the placeholder in build.c instead, so
 * that a new commit does not relink them. */
#ifndef TC_DAEMON_PROCESS_BUILD_H
#define TC_DAEMON_PROCESS_BUILD_H

struct daemon_build {
    const char *version; /* "0.2.20270103023528" */
    const char *commit;  /* "a81e6d3", "a81e6d3-dirty" or "unknown" */
    const char *text;    /* "VERSION (COMMIT)" */
};

extern const struct daemon_build daemon_build;

#endif
