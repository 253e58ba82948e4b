#include "certificates.h"

#include "cli/common/files.h"
#include "rpc/region.h"
#include "rpc/role.h"

#include <arpa/inet.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <unistd.h>

#define NEXT_KEY "ca-next.key"

enum {
    AUTHORITY_DAYS = 3650,
    SERIAL_BYTES = 16,
    SUBJECT_BYTES = 65, /* X.509 limits a common name to 64 characters */
};

struct pair {
    X509 *cert;
    EVP_PKEY *key;
};

static void pair_deinit(struct pair *p) {
    X509_free(p->cert);
    EVP_PKEY_free(p->key);
}

/* ---- files */

/* NULL: the file is missing or unreadable. */
static BIO *open_file(const char *directory, const char *name) {
    char path[FILES_PATH_BYTES];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    return BIO_new_file(path, "r");
}

static X509 *read_cert(BIO *file) {
    return file ? PEM_read_bio_X509(file, NULL, NULL, NULL) : NULL;
}

/* Load a key and the certificate in ca.crt that belongs to it. */
static tc_err load_authority(const char *directory, const char *key_name, struct pair *ret) {
    BIO *key = open_file(directory, key_name), *certs = open_file(directory, "ca.crt");
    ret->key = key ? PEM_read_bio_PrivateKey(key, NULL, NULL, NULL) : NULL;
    while (ret->key && (ret->cert = read_cert(certs)) != NULL &&
           X509_check_private_key(ret->cert, ret->key) != 1)
        X509_free(ret->cert);
    BIO_free(key);
    BIO_free(certs);
    if (ret->cert)
        return TC_OK;
    fprintf(stderr, "tercet: %s/%s is unreadable, or is not the key of any certificate in ca.crt\n",
            directory, key_name);
    return TC_ECORRUPT;
}

/* Write `before`, followed by the certificate or the key, whichever is not NULL. */
static tc_err save_pem(const char *directory, const char *name, struct tc_slice before,
                       const struct pair *p) {
    BIO *pem = BIO_new(BIO_s_mem());
    char *data = NULL;
    bool encoded = pem && BIO_write(pem, before.data, (int)before.len) == (int)before.len &&
                   (p->cert ? PEM_write_bio_X509(pem, p->cert)
                            : PEM_write_bio_PrivateKey(pem, p->key, NULL, NULL, 0, NULL, NULL));
    long len = encoded ? BIO_get_mem_data(pem, &data) : 0;
    tc_err err =
        len > 0 ? files_replace(directory, name, tc_slice(data, (size_t)len), NULL) : TC_ENOMEM;
    BIO_free(pem);
    return err;
}

static tc_err save_cert(const char *directory, const char *name, struct tc_slice before,
                        X509 *cert) {
    return save_pem(directory, name, before, &(struct pair){.cert = cert});
}

static tc_err save_key(const char *directory, const char *name, EVP_PKEY *key) {
    return save_pem(directory, name, TC_SLICE_EMPTY, &(struct pair){.key = key});
}

/* ---- signing */

static bool add_extension(X509 *cert, X509 *issuer, int nid, const char *value) {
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

static bool add_extensions(X509 *cert, X509 *issuer, const char *names) {
    if (issuer == cert)
        return add_extension(cert, issuer, NID_basic_constraints, "critical,CA:TRUE") &&
               add_extension(cert, issuer, NID_key_usage, "critical,keyCertSign,cRLSign");
    return add_extension(cert, issuer, NID_basic_constraints, "CA:FALSE") &&
           add_extension(cert, issuer, NID_ext_key_usage, "serverAuth,clientAuth") &&
           add_extension(cert, issuer, NID_authority_key_identifier, "keyid") &&
           add_extension(cert, issuer, NID_subject_alt_name, names);
}

/* Create a key and its certificate. An authority is its own issuer and has no names. */
static tc_err generate_pair(struct pair *p, const struct pair *issuer, const char *subject,
                            const char *names) {
    int days = issuer == p ? AUTHORITY_DAYS : CERTIFICATES_NODE_DAYS;
    p->key = EVP_EC_gen("P-256");
    p->cert = X509_new();
    bool done = p->key && p->cert && X509_set_version(p->cert, X509_VERSION_3) &&
                set_serial(p->cert) &&
                X509_gmtime_adj(X509_getm_notBefore(p->cert), -86400) && /* clocks differ */
                X509_time_adj_ex(X509_getm_notAfter(p->cert), days, 0, NULL) &&
                X509_NAME_add_entry_by_txt(X509_get_subject_name(p->cert), "CN", MBSTRING_UTF8,
                                           (const unsigned char *)subject, -1, -1, 0) &&
                X509_set_issuer_name(p->cert, X509_get_subject_name(issuer->cert)) &&
                X509_set_pubkey(p->cert, p->key) &&
                add_extension(p->cert, issuer->cert, NID_subject_key_identifier, "hash") &&
                add_extensions(p->cert, issuer->cert, names) &&
                X509_sign(p->cert, issuer->key, EVP_sha256()) != 0;
    if (!done)
        fprintf(stderr, "tercet: OpenSSL cannot create a certificate for '%s'\n", subject);
    return done ? TC_OK : TC_EINTERNAL;
}

/* Each authority gets a name of its own, because TLS libraries look issuers up by name. */
static tc_err generate_authority(const char *cluster, struct pair *ret) {
    char subject[SUBJECT_BYTES];
    uint32_t random = 0;
    (void)RAND_bytes((unsigned char *)&random, sizeof random); /* or generate fails as well */
    snprintf(subject, sizeof subject, "Tercet %.32s authority %08x", cluster, random);
    return generate_pair(ret, ret, subject, /* names= */ NULL);
}

tc_err certificates_create_authority(const char *directory, const char *cluster) {
    struct pair p = {0};
    tc_err err = generate_authority(cluster, &p);
    if (err == TC_OK)
        err = save_key(directory, "ca.key", p.key);
    if (err == TC_OK)
        err = save_cert(directory, "ca.crt", TC_SLICE_EMPTY, p.cert);
    pair_deinit(&p);
    return err;
}

static const struct holder {
    const char *key, *cert, *role_name;
} holders[] = {
    [CERTIFICATES_NODE] = {"node.key", "node.crt", ""},
    [CERTIFICATES_ROUTER] = {"router.key", "router.crt", ",URI:" RPC_ROLE_PREFIX "router"},
    [CERTIFICATES_MONITOR] = {"monitor.key", "monitor.crt", ",URI:" RPC_ROLE_PREFIX "monitor"},
    [CERTIFICATES_REGION] = {"region.key", "region.crt", ""},
};

bool certificates_exist(const char *machine, enum certificates_holder holder) {
    return files_exists(machine, holders[holder].key) &&
           files_exists(machine, holders[holder].cert);
}

static void append_name(const char *host, struct tc_buf *names) {
    struct in6_addr address;
    bool is_address =
        inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
    tc_buf_printf(names, "%s:%s,", is_address ? "IP" : "DNS", host);
}

tc_err certificates_issue(const char *directory, const char *to, const char *host,
                          const struct balancer *balancer, enum certificates_holder holder) {
    const struct holder *h = &holders[holder];
    struct pair authority = {0}, p = {0};
    struct tc_buf names = {0};
    char subject[SUBJECT_BYTES];
    if (holder == CERTIFICATES_REGION) {
        tc_buf_printf(&names, "DNS:%s" RPC_REGION_DNS_SUFFIX ",URI:" RPC_REGION_URI_PREFIX "%s",
                      host, host);
    } else {
        append_name(host, &names);
        for (size_t i = 0; balancer && i < balancer->count; i++)
            append_name(balancer->addresses[i].host, &names);
        tc_buf_printf(&names, "DNS:localhost,IP:127.0.0.1,IP:::1%s", h->role_name);
    }
    snprintf(subject, sizeof subject, "%.64s", host);
    tc_err err = load_authority(directory, "ca.key", &authority);
    if (err == TC_OK)
        err = generate_pair(&p, &authority, subject, files_text(&names));
    if (err == TC_OK)
        err = save_key(to, h->key, p.key);
    if (err == TC_OK)
        err = save_cert(to, h->cert, TC_SLICE_EMPTY, p.cert);
    tc_buf_deinit(&names);
    pair_deinit(&authority);
    pair_deinit(&p);
    return err;
}

/* ---- rotation of the authority */

enum certificates_rotation certificates_rotation(const char *directory) {
    if (files_exists(directory, NEXT_KEY))
        return CERTIFICATES_ADDED;
    BIO *certs = open_file(directory, "ca.crt");
    X509 *first = read_cert(certs), *second = read_cert(certs);
    enum certificates_rotation state = second ? CERTIFICATES_SWITCHED : CERTIFICATES_ONE_AUTHORITY;
    X509_free(first);
    X509_free(second);
    BIO_free(certs);
    return state;
}

/* The certificate is saved first: without its key it is harmless, and the last step removes it. */
tc_err certificates_add_authority(const char *directory, const char *cluster) {
    struct pair p = {0};
    struct tc_buf trusted = {0};
    tc_err err = files_read(directory, "ca.crt", &trusted);
    if (err == TC_OK && trusted.len > 0 && trusted.data[trusted.len - 1] != '\n')
        tc_buf_append_u8(&trusted, '\n');
    if (err == TC_OK)
        err = generate_authority(cluster, &p);
    if (err == TC_OK)
        err = save_cert(directory, "ca.crt", tc_buf_slice(&trusted), p.cert);
    if (err == TC_OK)
        err = save_key(directory, NEXT_KEY, p.key);
    pair_deinit(&p);
    tc_buf_deinit(&trusted);
    return err;
}

tc_err certificates_switch_authority(const char *directory) {
    char path[FILES_PATH_BYTES];
    struct pair p = {0};
    tc_err err = load_authority(directory, NEXT_KEY, &p);
    if (err == TC_OK)
        err = save_key(directory, "ca.key", p.key);
    pair_deinit(&p);
    snprintf(path, sizeof path, "%s/" NEXT_KEY, directory);
    if (err == TC_OK && unlink(path) != 0) {
        fprintf(stderr, "tercet: cannot delete %s\n", path);
        return TC_EIO;
    }
    return err;
}

bool certificates_is_current(const char *directory, const char *machine,
                             enum certificates_holder holder) {
    struct pair authority = {0};
    BIO *file = open_file(machine, holders[holder].cert);
    X509 *cert = read_cert(file);
    bool current = cert && load_authority(directory, "ca.key", &authority) == TC_OK &&
                   X509_verify(cert, authority.key) == 1;
    X509_free(cert);
    BIO_free(file);
    pair_deinit(&authority);
    return current;
}

tc_err certificates_drop_old_authorities(const char *directory) {
    struct pair p = {0};
    tc_err err = load_authority(directory, "ca.key", &p);
    if (err == TC_OK)
        err = save_cert(directory, "ca.crt", TC_SLICE_EMPTY, p.cert);
    pair_deinit(&p);
    return err;
}
