/* Reads the expiry time of the certificates in a PEM file, for metrics. */
#ifndef TC_DAEMON_RPC_CERTIFICATE_H
#define TC_DAEMON_RPC_CERTIFICATE_H

#include <stdint.h>

/* Return the earliest expiry of the file's certificates, as Unix time in ns. Returns 0 if path is
 * NULL or "", or if the file has no certificate. The file is read on every call. */
int64_t daemon_certificate_expiry_ns(const char *path);

#endif
