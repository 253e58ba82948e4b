/* Loads the TLS files, and reloads them when they change.
 *
 * gRPC has a certificate provider that watches files, but it is experimental in version 1.51
 * (Debian 12) and later. The stable API is sufficient: a server fetches its certificates at each
 * handshake, and each stream has its own channel, whose credentials are created when it opens. The
 * files are therefore checked whenever a connection is made, and no thread watches them.
 */
#include "base/alloc.h"
#include "rpc/region.h"
#include "rpc/rpc_private.h"

#include <grpc/grpc_security.h>
#include <openssl/crypto.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <sys/stat.h>

enum {
    PEM_BYTES_MAX = 1 << 20,
    CERT = 0, /* indexes into the arrays of struct rpc__tls */
    KEY = 1,
    CA = 2,
};

/* Disable OpenSSL's cleanup at exit. gRPC threads may still be in a handshake or exiting at that
 * point, and the cleanup would crash them or leak their thread-local data. This must happen before
 * the first use of OpenSSL, which may be outside lib/rpc. */
__attribute__((constructor)) static void disable_openssl_cleanup(void) {
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

static tc_err read_file(const char *path, struct tc_buf *ret_text) {
    FILE *f = fopen(path, "rb");
    if (f == NULL)
        return TC_EINVAL;
    size_t len = fread(tc_buf_reserve(ret_text, PEM_BYTES_MAX), 1, PEM_BYTES_MAX, f);
    bool whole = !ferror(f) && len > 0 && len < PEM_BYTES_MAX;
    fclose(f);
    if (!whole)
        return TC_EINVAL;
    ret_text->len += len;
    tc_buf_append_u8(ret_text, 0);
    return TC_OK;
}

static bool is_set(const char *path) {
    return path != NULL && path[0] != '\0';
}

/* Validate the files with OpenSSL first. gRPC accepts any text as PEM and then fails every
 * handshake, reporting this only in its own log. */
static bool are_files_valid(char *const paths[RPC__TLS_FILES]) {
    SSL_CTX *ctx = SSL_CTX_new(TLS_method());
    bool ok = ctx != NULL && SSL_CTX_use_certificate_chain_file(ctx, paths[CERT]) == 1 &&
              SSL_CTX_use_PrivateKey_file(ctx, paths[KEY], SSL_FILETYPE_PEM) == 1 &&
              SSL_CTX_check_private_key(ctx) == 1 &&
              SSL_CTX_load_verify_locations(ctx, paths[CA], NULL) == 1;
    SSL_CTX_free(ctx);
    return ok;
}

static void stamp_files(const struct rpc__tls *t, struct rpc__stamp stamps[RPC__TLS_FILES]) {
    for (size_t i = 0; i < RPC__TLS_FILES; i++) {
        struct stat st;
        stamps[i] = (struct rpc__stamp){.inode = 0}; /* the file does not exist */
        if (stat(t->paths[i], &st) == 0)
            stamps[i] = (struct rpc__stamp){st.st_mtim.tv_sec, st.st_mtim.tv_nsec,
                                            (uint64_t)st.st_ino, (uint64_t)st.st_size};
    }
}

static bool same_stamp(const struct rpc__stamp *a, const struct rpc__stamp *b) {
    return a->s == b->s && a->ns == b->ns && a->inode == b->inode && a->bytes == b->bytes;
}

static bool all_same(const struct rpc__stamp *a, const struct rpc__stamp *b) {
    bool equal = true;
    for (size_t i = 0; i < RPC__TLS_FILES; i++)
        equal = equal && same_stamp(&a[i], &b[i]);
    return equal;
}

/* Read the files into ret_texts and log any problem. The files must not change meanwhile, or the
 * validated contents could differ from those that were read. */
static tc_err read_files(struct rpc *rpc, struct tc_buf ret_texts[RPC__TLS_FILES]) {
    struct rpc__tls *t = &rpc->tls;
    struct rpc__stamp after[RPC__TLS_FILES];
    for (size_t i = 0; i < RPC__TLS_FILES; i++)
        if (read_file(t->paths[i], &ret_texts[i]) != TC_OK) {
            rpc__log(rpc, TC_EINVAL, "cannot read PEM file: path=%s", t->paths[i]);
            return TC_EINVAL;
        }
    bool fit = are_files_valid(t->paths);
    stamp_files(t, after);
    if (!fit || !all_same(t->stamps, after)) {
        rpc__log(rpc, TC_EINVAL,
                 "TLS files are invalid or do not match each other: cert=%s key=%s ca=%s",
                 t->paths[CERT], t->paths[KEY], t->paths[CA]);
        return TC_EINVAL;
    }
    return TC_OK;
}

static tc_err adopt_region_files(struct rpc *rpc, const struct tc_buf texts[RPC__TLS_FILES]) {
    const char *problem =
        rpc__trust_adopt_files(rpc, tc_buf_slice(&texts[CERT]), tc_buf_slice(&texts[CA]));
    if (problem)
        rpc__log(rpc, TC_EINVAL,
                 "TLS files do not identify this region: region=%s why=\"%s\" cert=%s ca=%s",
                 rpc->region, problem, rpc->tls.paths[CERT], rpc->tls.paths[CA]);
    return problem ? TC_EINVAL : TC_OK;
}

/* The caller holds the lock. */
static tc_err reload_files(struct rpc *rpc) {
    struct rpc__tls *t = &rpc->tls;
    struct tc_buf texts[RPC__TLS_FILES] = {{0}};
    tc_err err = read_files(rpc, texts);
    if (err == TC_OK && is_set(rpc->region))
        err = adopt_region_files(rpc, texts);
    for (size_t i = 0; i < RPC__TLS_FILES; i++) {
        struct tc_buf old = t->texts[i];
        if (err == TC_OK)
            t->texts[i] = texts[i];
        tc_buf_deinit(err == TC_OK ? &old : &texts[i]);
    }
    if (err == TC_OK)
        __atomic_add_fetch(&t->version, 1, __ATOMIC_RELEASE);
    return err;
}

/* Reload the files if they have changed. Invalid files are not retried until they change again. */
static void reload_if_changed(struct rpc *rpc) {
    struct rpc__tls *t = &rpc->tls;
    struct rpc__stamp now[RPC__TLS_FILES];
    stamp_files(t, now);
    if (all_same(now, t->stamps))
        return;
    memcpy(t->stamps, now, sizeof now);
    if (reload_files(rpc) == TC_OK)
        rpc__log(rpc, TC_OK, "TLS files reloaded for new connections: cert=%s", t->paths[CERT]);
}

static bool keep_paths(struct rpc__tls *t, const struct rpc_tls *tls) {
    const char *const paths[] = {tls->cert_path, tls->key_path, tls->ca_path};
    for (size_t i = 0; i < RPC__TLS_FILES; i++) {
        if (!is_set(paths[i]))
            return false;
        t->paths[i] = tc_strdup(paths[i]);
    }
    return true;
}

tc_err rpc__tls_load(struct rpc *rpc, const struct rpc_tls *tls) {
    struct rpc__tls *t = &rpc->tls;
    if (!is_set(tls->cert_path) && !is_set(tls->key_path) && !is_set(tls->ca_path))
        return is_set(rpc->region) ? TC_EINVAL : TC_OK;
    if (!keep_paths(t, tls)) {
        rpc__log(
            rpc, TC_EINVAL,
            "TLS needs a certificate, a key and a CA file, or none of them: cert=%d key=%d ca=%d",
            is_set(tls->cert_path), is_set(tls->key_path), is_set(tls->ca_path));
        return TC_EINVAL;
    }
    stamp_files(t, t->stamps);
    TC_TRY(reload_files(rpc));
    if (is_set(tls->server_name))
        snprintf(rpc->server_name, sizeof rpc->server_name, "%s", tls->server_name);
    return TC_OK;
}

void rpc__tls_deinit(struct rpc__tls *t) {
    for (size_t i = 0; i < RPC__TLS_FILES; i++) {
        free(t->paths[i]);
        tc_buf_deinit(&t->texts[i]);
    }
    rpc__trust_deinit(&t->trust);
    pthread_mutex_destroy(&t->lock);
}

uint32_t rpc__tls_version(const struct rpc *rpc) {
    return __atomic_load_n(&rpc->tls.version, __ATOMIC_ACQUIRE);
}

void rpc_region_own_ca(struct rpc *rpc, struct tc_buf *ret_pem) {
    TC_ASSERT(is_set(rpc->region));
    pthread_mutex_lock(&rpc->tls.lock);
    reload_if_changed(rpc);
    tc_buf_append_str(ret_pem, rpc->tls.trust.own_ca);
    pthread_mutex_unlock(&rpc->tls.lock);
}

/* ---- credentials */

static grpc_ssl_pem_key_cert_pair pair_of(const struct rpc__tls *t) {
    return (grpc_ssl_pem_key_cert_pair){(const char *)t->texts[KEY].data,
                                        (const char *)t->texts[CERT].data};
}

grpc_channel_credentials *rpc__client_creds(struct rpc *rpc) {
    struct rpc__tls *t = &rpc->tls;
    if (t->paths[CERT] == NULL)
        return grpc_insecure_credentials_create();
    pthread_mutex_lock(&t->lock);
    reload_if_changed(rpc);
    grpc_ssl_pem_key_cert_pair pair = pair_of(t);
    grpc_channel_credentials *creds =
        grpc_ssl_credentials_create_ex((const char *)t->texts[CA].data, &pair, NULL, NULL);
    pthread_mutex_unlock(&t->lock);
    return creds;
}

grpc_channel_credentials *rpc__region_creds(struct rpc *rpc, const char *region) {
    const grpc_ssl_verify_peer_options verify = {.verify_peer_callback = rpc__trust_check_server};
    struct rpc__tls *t = &rpc->tls;
    pthread_mutex_lock(&t->lock);
    reload_if_changed(rpc);
    const char *ca = tc_map_get(&t->trust.cas, tc_slice_str(region));
    grpc_ssl_pem_key_cert_pair pair = pair_of(t);
    grpc_channel_credentials *creds =
        ca ? grpc_ssl_credentials_create_ex(ca, &pair, &verify, NULL) : NULL;
    pthread_mutex_unlock(&t->lock);
    return creds;
}

/* A region's own CA grants no access (trust.c), but gRPC rejects an empty list of CAs. */
static grpc_ssl_server_certificate_config *server_certificates(const struct rpc__tls *t) {
    const grpc_ssl_pem_key_cert_pair pair = pair_of(t);
    struct tc_buf cas = {0};
    rpc__trust_append_cas(&t->trust, &cas);
    tc_buf_append_slice(&cas, tc_buf_slice(&t->texts[CA]));
    grpc_ssl_server_certificate_config *config =
        grpc_ssl_server_certificate_config_create((const char *)cas.data, &pair, 1);
    tc_buf_deinit(&cas);
    return config;
}

/* gRPC calls this on one of its threads when the server starts and before each handshake. */
static grpc_ssl_certificate_config_reload_status
fetch_server_certificates(void *user, grpc_ssl_server_certificate_config **ret_config) {
    struct rpc__tls_served *served = user;
    struct rpc__tls *t = &served->rpc->tls;
    pthread_mutex_lock(&t->lock);
    reload_if_changed(served->rpc);
    bool changed = served->version != t->version;
    served->version = t->version;
    if (changed)
        *ret_config = server_certificates(t);
    pthread_mutex_unlock(&t->lock);
    return changed ? GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW
                   : GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
}

grpc_server_credentials *rpc__server_creds(struct rpc__tls_served *served) {
    if (served->rpc->tls.paths[CERT] == NULL)
        return grpc_insecure_server_credentials_create();
    return grpc_ssl_server_credentials_create_with_options(
        grpc_ssl_server_credentials_create_options_using_config_fetcher(
            GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY, fetch_server_certificates,
            served));
}
