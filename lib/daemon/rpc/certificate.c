#include "daemon/rpc/certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <time.h>

#define S_NS INT64_C(1000000000)

static int64_t expiry_of(const X509 *cert) {
    struct tm tm = {0};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(cert), &tm) != 1)
        return 0;
    time_t end_s = timegm(&tm);
    return end_s < INT64_MAX / S_NS ? (int64_t)end_s * S_NS : INT64_MAX;
}

int64_t daemon_certificate_expiry_ns(const char *path) {
    FILE *f = path && path[0] ? fopen(path, "re") : NULL;
    int64_t first_ns = 0;
    X509 *cert;
    while (f && (cert = PEM_read_X509(f, NULL, NULL, NULL)) != NULL) {
        int64_t end_ns = expiry_of(cert);
        first_ns = first_ns == 0 || end_ns < first_ns ? end_ns : first_ns;
        X509_free(cert);
    }
    ERR_clear_error(); /* OpenSSL reports the end of the file as an error */
    if (f)
        (void)fclose(f);
    return first_ns;
}
