/* Decides which region a certificate stands for (rpc/region.h).
 *
 * A gRPC server has one list of CAs, and does not report which of them issued a client's
 * certificate. Its handshake therefore only keeps strangers out, and the certificate is verified
 * again here, against the CA of the one region that it names. rpc->tls.lock guards the state. */
#include "base/map_free.h"
#include "rpc/region.h"
#include "rpc/rpc_private.h"

#include <grpc/grpc_security.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    VERIFIED_MS = 10000, /* an expired certificate is noticed within this time */
    VERIFIED_MAX = 1024,
};

typedef STACK_OF(X509) certificates;

/* ---- certificates */

static certificates *parse_certificates(struct tc_slice pem) {
    certificates *all = sk_X509_new_null();
    BIO *in = pem.len > 0 ? BIO_new_mem_buf(pem.data, (int)pem.len) : NULL;
    char password[] = ""; /* without one, OpenSSL prompts for it if the text claims encryption */
    TC_ASSERT(all != NULL);
    for (X509 *cert; in && (cert = PEM_read_bio_X509(in, NULL, NULL, password)) != NULL;)
        if (sk_X509_push(all, cert) <= 0)
            X509_free(cert);
    ERR_clear_error(); /* OpenSSL reports the end of the text as an error */
    BIO_free(in);
    return all;
}

/* Return a heap string with only the certificates of `pem`, or NULL if there are none. */
static char *extract_certificates(struct tc_slice pem) {
    certificates *all = parse_certificates(pem);
    BIO *out = BIO_new(BIO_s_mem());
    char *data = NULL;
    TC_ASSERT(out != NULL);
    for (int i = 0; i < sk_X509_num(all); i++)
        (void)PEM_write_bio_X509(out, sk_X509_value(all, i));
    const long len = BIO_get_mem_data(out, &data);
    char *text = len > 0 ? strndup(data, (size_t)len) : NULL;
    BIO_free(out);
    sk_X509_pop_free(all, X509_free);
    return text;
}

/* Return false unless the first certificate names exactly one region, in both forms. */
static bool read_region(certificates *chain, char ret_region[RPC_NAME_BYTES_MAX]) {
    const struct tc_slice prefix = TC_SLICE_LIT(RPC_REGION_URI_PREFIX);
    X509 *cert = sk_X509_num(chain) > 0 ? sk_X509_value(chain, 0) : NULL;
    GENERAL_NAMES *names = cert ? X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL) : NULL;
    char host[RPC_NAME_BYTES_MAX + sizeof RPC_REGION_DNS_SUFFIX];
    size_t count = 0, len = 0;
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type != GEN_URI)
            continue;
        const ASN1_STRING *text = name->d.uniformResourceIdentifier;
        struct tc_slice uri =
            tc_slice(ASN1_STRING_get0_data(text), (size_t)ASN1_STRING_length(text));
        if (!tc_slice_has_prefix(uri, prefix))
            continue;
        uri = tc_slice_from(uri, prefix.len);
        (void)snprintf(ret_region, RPC_NAME_BYTES_MAX, "%.*s", TC_SLICE_ARGS(uri));
        len = uri.len;
        count++;
    }
    GENERAL_NAMES_free(names);
    if (count != 1 || len == 0 || strlen(ret_region) != len)
        return false;
    (void)snprintf(host, sizeof host, "%s" RPC_REGION_DNS_SUFFIX, ret_region);
    return X509_check_host(cert, host, 0,
                           X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT,
                           NULL) == 1;
}

/* Return NULL if the chain leads from its first certificate to the CA, or else the reason. */
static const char *verify_chain(certificates *chain, struct tc_slice ca_pem, unsigned long flags) {
    certificates *roots = parse_certificates(ca_pem);
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    const char *problem = "OpenSSL is out of memory";
    if (context && X509_STORE_CTX_init(context, NULL, sk_X509_value(chain, 0), chain) == 1) {
        X509_STORE_CTX_set0_trusted_stack(context, roots);
        X509_STORE_CTX_set_flags(context, flags);
        problem = X509_verify_cert(context) == 1
                      ? NULL
                      : X509_verify_cert_error_string(X509_STORE_CTX_get_error(context));
    }
    X509_STORE_CTX_free(context);
    sk_X509_pop_free(roots, X509_free);
    ERR_clear_error();
    return problem;
}

/* ---- the trusted CAs */

void rpc__trust_deinit(struct rpc__trust *t) {
    tc_map_free_all(&t->cas);
    tc_map_free_all(&t->verified);
    free(t->own_ca);
}

const char *rpc__trust_adopt_files(struct rpc *rpc, struct tc_slice cert, struct tc_slice ca) {
    certificates *chain = parse_certificates(cert);
    char region[RPC_NAME_BYTES_MAX];
    const char *problem = "the certificate must have the names " RPC_REGION_URI_PREFIX
                          "NAME and NAME" RPC_REGION_DNS_SUFFIX;
    if (read_region(chain, region) && strcmp(region, rpc->region) == 0)
        problem = verify_chain(chain, ca, X509_V_FLAG_NO_CHECK_TIME);
    sk_X509_pop_free(chain, X509_free);
    if (problem == NULL) {
        free(rpc->tls.trust.own_ca);
        rpc->tls.trust.own_ca = extract_certificates(ca);
        TC_ASSERT(rpc->tls.trust.own_ca != NULL);
    }
    return problem;
}

tc_err rpc_region_trust(struct rpc *rpc, const char *region, const char *ca_pem) {
    struct rpc__trust *t = &rpc->tls.trust;
    const struct tc_slice key = tc_slice_str(region);
    char *pem = ca_pem ? extract_certificates(tc_slice_str(ca_pem)) : NULL;
    TC_ASSERT(rpc->region[0] != '\0');
    pthread_mutex_lock(&rpc->tls.lock);
    free(pem ? tc_map_put(&t->cas, key, pem) : tc_map_del(&t->cas, key));
    tc_map_free_all(&t->verified);
    __atomic_add_fetch(&rpc->tls.version, 1, __ATOMIC_RELEASE);
    pthread_mutex_unlock(&rpc->tls.lock);
    return ca_pem && pem == NULL ? TC_EINVAL : TC_OK;
}

void rpc__trust_append_cas(const struct rpc__trust *t, struct tc_buf *ret_pem) {
    struct tc_slice region;
    void *pem;
    for (size_t at = 0; tc_map_next(&t->cas, &at, &region, &pem);)
        tc_buf_append_str(ret_pem, pem);
}

/* ---- checking the other end */

int rpc__trust_check_server(const char *host, const char *pem, void *user) {
    certificates *chain = parse_certificates(tc_slice_str(pem));
    char region[RPC_NAME_BYTES_MAX];
    const bool ok = read_region(chain, region) && strncmp(host, region, strlen(region)) == 0 &&
                    strcmp(host + strlen(region), RPC_REGION_DNS_SUFFIX) == 0;
    (void)user;
    sk_X509_pop_free(chain, X509_free);
    return !ok;
}

static void append_property(const grpc_auth_context *context, const char *name,
                            struct tc_buf *out) {
    grpc_auth_property_iterator all = grpc_auth_context_find_properties_by_name(context, name);
    const grpc_auth_property *first = grpc_auth_property_iterator_next(&all);
    if (first)
        tc_buf_append(out, first->value, first->value_length);
}

static const char *verify_client(const struct rpc__trust *t, struct tc_slice pem,
                                 char ret_region[RPC_NAME_BYTES_MAX]) {
    certificates *chain = parse_certificates(pem);
    const char *problem = "the certificate does not name a region";
    if (read_region(chain, ret_region)) {
        const char *ca = tc_map_get(&t->cas, tc_slice_str(ret_region));
        problem = ca ? verify_chain(chain, tc_slice_str(ca), /* flags= */ 0)
                     : "the certificate names a region that was not added";
    }
    sk_X509_pop_free(chain, X509_free);
    return problem;
}

const char *rpc__trust_check_client(struct rpc *rpc, grpc_call *call,
                                    char ret_region[RPC_NAME_BYTES_MAX]) {
    struct rpc__trust *t = &rpc->tls.trust;
    grpc_auth_context *context = grpc_call_auth_context(call);
    struct tc_buf pem = {0};
    append_property(context, GRPC_X509_PEM_CERT_PROPERTY_NAME, &pem);
    if (pem.len > 0) /* on a server, this property has only the intermediate certificates */
        append_property(context, GRPC_X509_PEM_CERT_CHAIN_PROPERTY_NAME, &pem);
    grpc_auth_context_release(context);

    pthread_mutex_lock(&rpc->tls.lock);
    if (rpc__now_ns() >= t->verified_until_ns || t->verified.count >= VERIFIED_MAX) {
        tc_map_free_all(&t->verified);
        t->verified_until_ns = rpc__now_ns() + VERIFIED_MS * UINT64_C(1000000);
    }
    const char *known = tc_map_get(&t->verified, tc_buf_slice(&pem));
    const char *problem = known ? NULL : verify_client(t, tc_buf_slice(&pem), ret_region);
    if (known)
        (void)snprintf(ret_region, RPC_NAME_BYTES_MAX, "%s", known);
    else if (problem == NULL)
        (void)tc_map_put(&t->verified, tc_buf_slice(&pem), strdup(ret_region));
    pthread_mutex_unlock(&rpc->tls.lock);
    tc_buf_deinit(&pem);
    return problem;
}
