#include "certificates.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

enum {
    PATH_BYTES = 4200,
    DAYS_VALID = 3650,
    SERIAL_BYTES = 16,
};

/* A certificate and its key, in files that have the same name but for .crt and .key. */
struct pair {
    X509 *cert;
    EVP_PKEY *key;
};

static void pair_deinit(struct pair *p) {
    X509_free(p->cert);
    EVP_PKEY_free(p->key);
}

static FILE *open_part(const char *folder, const char *name, const char *mode) {
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    if (mode[0] == 'r')
        return fopen(path, "re");
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    return fd < 0 ? NULL : fdopen(fd, "w");
}

static tc_err pair_load(const char *folder, const char *crt, const char *key, struct pair *ret) {
    FILE *c = open_part(folder, crt, "r"), *k = open_part(folder, key, "r");
    tc_err err = TC_ENOTFOUND;
    if (c && k) {
        ret->cert = PEM_read_X509(c, NULL, NULL, NULL);
        ret->key = PEM_read_PrivateKey(k, NULL, NULL, NULL);
        err = ret->cert && ret->key ? TC_OK : TC_ECORRUPT;
    }
    if (c)
        (void)fclose(c);
    if (k)
        (void)fclose(k);
    return err;
}

static tc_err pair_save(const char *folder, const char *crt, const char *key,
                        const struct pair *p) {
    FILE *k = open_part(folder, key, "w");
    bool done = k && PEM_write_PrivateKey(k, p->key, NULL, NULL, 0, NULL, NULL) == 1;
    if (k && fclose(k) != 0)
        done = false;
    FILE *c = done ? open_part(folder, crt, "w") : NULL;
    done = c && PEM_write_X509(c, p->cert) == 1;
    if (c && fclose(c) != 0)
        done = false;
    return done ? TC_OK : TC_EIO;
}

static bool extend(X509 *cert, X509 *issuer, int nid, const char *value) {
    X509V3_CTX context;
    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, issuer, cert, NULL, NULL, 0);
    X509_EXTENSION *e = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    bool done = e && X509_add_ext(cert, e, -1) == 1;
    X509_EXTENSION_free(e);
    return done;
}

static bool set_serial(X509 *cert) {
    unsigned char bytes[SERIAL_BYTES];
    BIGNUM *number = RAND_bytes(bytes, sizeof bytes) == 1 ? BN_new() : NULL;
    bytes[0] &= 0x7f; /* it may not be negative */
    bool done = number && BN_bin2bn(bytes, sizeof bytes, number) &&
                BN_to_ASN1_INTEGER(number, X509_get_serialNumber(cert));
    BN_free(number);
    return done;
}

/* issuer NULL: signed by itself. usage, names: of the extensions. */
static bool fill(struct pair *p, const struct pair *issuer, const char *subject, const char *usage,
                 const char *names) {
    const struct pair *by = issuer ? issuer : p;
    p->key = EVP_EC_gen("P-256");
    p->cert = X509_new();
    if (p->key == NULL || p->cert == NULL)
        return false;
    X509_NAME *name = X509_get_subject_name(p->cert);
    return X509_set_version(p->cert, X509_VERSION_3) && set_serial(p->cert) &&
           X509_gmtime_adj(X509_getm_notBefore(p->cert), -86400) && /* clocks differ */
           X509_time_adj_ex(X509_getm_notAfter(p->cert), DAYS_VALID, 0, NULL) &&
           X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, (const unsigned char *)subject, -1,
                                      -1, 0) &&
           X509_set_issuer_name(p->cert, X509_get_subject_name(by->cert)) &&
           X509_set_pubkey(p->cert, p->key) &&
           extend(p->cert, by->cert, NID_basic_constraints,
                  issuer ? "CA:FALSE" : "critical,CA:TRUE") &&
           extend(p->cert, by->cert, NID_subject_key_identifier, "hash") &&
           extend(p->cert, by->cert, issuer ? NID_ext_key_usage : NID_key_usage, usage) &&
           (names == NULL || extend(p->cert, by->cert, NID_subject_alt_name, names)) &&
           X509_sign(p->cert, by->key, EVP_sha256()) != 0;
}

tc_err certificates_authority(const char *folder, const char *cluster) {
    struct pair p = {0};
    char subject[128];
    snprintf(subject, sizeof subject, "Tercet %s authority", cluster);
    tc_err err = pair_load(folder, "ca.crt", "ca.key", &p);
    if (err == TC_ENOTFOUND)
        err = fill(&p, NULL, subject, "critical,keyCertSign,cRLSign", NULL)
                  ? pair_save(folder, "ca.crt", "ca.key", &p)
                  : TC_ENOMEM;
    pair_deinit(&p);
    return err;
}

tc_err certificates_node(const char *folder, const char *to, const char *host) {
    struct pair authority = {0}, p = {0};
    struct in6_addr address;
    char names[512];
    bool number =
        inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
    snprintf(names, sizeof names, "%s:%s,DNS:localhost,IP:127.0.0.1,IP:::1", number ? "IP" : "DNS",
             host);
    tc_err err = pair_load(to, "node.crt", "node.key", &p);
    if (err == TC_ENOTFOUND) {
        err = pair_load(folder, "ca.crt", "ca.key", &authority);
        if (err == TC_OK)
            err = fill(&p, &authority, host, "serverAuth,clientAuth", names)
                      ? pair_save(to, "node.crt", "node.key", &p)
                      : TC_ENOMEM;
    }
    pair_deinit(&authority);
    pair_deinit(&p);
    return err;
}
