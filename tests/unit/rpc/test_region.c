/* The trust rules between regions. Region a trusts b and c, each with its own CA. */
#include "fixture.h"
#include "rpc/region.h"

#include <stdio.h>
#include <stdlib.h>

#define METHOD "/tercet.Test/Who"

static const char make_certificates[] =
    "set -e; new='-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes';"
    "names() { echo subjectAltName=URI:urn:tercet:region:$1,DNS:$1.region.tercet; };"
    "issue() { echo $3 > ext; openssl x509 -req -in ${5:-leaf}.csr -CA $2.pem -CAkey $2.key "
    "  -days ${4:-2} -extfile ext -out $1.pem; };"
    "for n in leaf middle; do openssl req $new -keyout $n.key -out $n.csr -subj /CN=$n; done;"
    "for r in a b c; do"
    "  openssl req -x509 $new -days 2 -keyout ca-$r.key -out ca-$r.pem -subj /CN=ca-$r;"
    "  issue $r ca-$r $(names $r); done;"
    "issue c-by-b ca-b $(names c); issue expired ca-b $(names b) -1;"
    "issue node ca-b subjectAltName=IP:127.0.0.1;"
    "issue only-dns ca-b subjectAltName=DNS:b.region.tercet;"
    "issue two ca-b $(names b),URI:urn:tercet:region:c,DNS:c.region.tercet;"
    "issue middle ca-b basicConstraints=CA:TRUE 2 middle;"
    "issue chain middle $(names b); cat middle.pem >> chain.pem";

static char folder[] = "/tmp/tercet-rpc-XXXXXX";

struct site {
    struct rpc *rpc;
    char target[64];
};

static struct site a;

struct path {
    char text[96];
};

static struct path path_of(const char *name, const char *suffix) {
    struct path p;
    snprintf(p.text, sizeof p.text, "%s/%s.%s", folder, name, suffix);
    return p;
}

static void serve_who(void *user, struct rpc_call *call, struct tc_slice payload) {
    const char *region = rpc_call_region(call);
    (void)user;
    rpc_call_reply(call,
                   region && tc_slice_eq(payload, tc_slice_str(region)) ? TC_OK : TC_ECONDITION,
                   TC_SLICE_EMPTY);
}

/* Without a region, this starts an ordinary instance, which may use any certificate. */
static tc_err start(const char *region, const char *cert, const char *ca, struct rpc **ret_rpc) {
    const struct path paths[] = {path_of(cert, "pem"), path_of("leaf", "key"), path_of(ca, "pem")};
    const struct rpc_config config = {
        .self = {.cluster = cert},
        .tls = {paths[0].text, paths[1].text, paths[2].text, region ? NULL : "a.region.tercet"},
        .any_cluster = region == NULL,
        .connect_wait_ms = FIXTURE_WAIT_MS};
    return region ? rpc_region_start(&config, region, ret_rpc) : rpc_start(&config, ret_rpc);
}

static struct site serve(const char *region, const char *cert, const char *ca) {
    const struct rpc_method method = {METHOD, serve_who, NULL};
    const struct rpc_server_config config = {
        .listen = "127.0.0.1:0", .methods = &method, .method_count = 1};
    struct rpc_server *server = NULL;
    struct site s = {0};
    assert_int_equal(start(region, cert, ca, &s.rpc), TC_OK);
    assert_int_equal(rpc_server_start(s.rpc, &config, &server), TC_OK);
    snprintf(s.target, sizeof s.target, "127.0.0.1:%d", rpc_server_port(server));
    return s;
}

static void trust(struct rpc *rpc, const char *region, const char *ca) {
    char pem[4096] = "";
    const struct path path = path_of(ca, "pem");
    FILE *f = fopen(path.text, "r");
    assert_non_null(f);
    assert_true(fread(pem, 1, sizeof pem - 1, f) > 0);
    fclose(f);
    assert_int_equal(rpc_region_trust(rpc, region, pem), TC_OK);
}

/* Succeeds only if the server takes the caller for the region `as`. */
static tc_err call_on(struct rpc_channel *channel, const char *as) {
    struct tally t;
    tally_init(&t);
    TC_TRY(rpc_channel_call(channel, METHOD, tc_slice_str(as), FIXTURE_WAIT_MS, tally_done, &t));
    gate_wait(&t.gate, &t.done, 1);
    return t.last_err;
}

static tc_err call(struct rpc *rpc, const char *as, const char *region, const char *target) {
    struct rpc_channel *channel = NULL;
    TC_TRY(rpc_channel_open(rpc, region, target, &channel));
    const tc_err err = call_on(channel, as);
    rpc_channel_close(channel);
    return err;
}

static void test_a_ca_speaks_only_for_its_region(void **state) {
    static const struct {
        const char *cert, *claims;
        tc_err as_client;
    } cases[] = {{"b", "b", TC_OK},           {"c", "c", TC_OK},
                 {"chain", "b", TC_OK},       {"c-by-b", "c", TC_EAUTH},
                 {"c-by-b", "b", TC_EAUTH},   {"node", "b", TC_EAUTH},
                 {"only-dns", "b", TC_EAUTH}, {"two", "b", TC_EAUTH},
                 {"a", "b", TC_EAUTH},        {"expired", "b", TC_EUNAVAILABLE}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct site other = serve(NULL, cases[i].cert, "ca-a");
        const tc_err as_client = rpc_unary_wait(
            other.rpc, a.target, METHOD, tc_slice_str(cases[i].claims), FIXTURE_WAIT_MS, NULL);
        const tc_err as_server = call(a.rpc, "a", cases[i].claims, other.target);
        rpc_stop(other.rpc);
        /* An ordinary server that was reached knows no region, and responds with TC_ECONDITION. */
        if (as_client != cases[i].as_client ||
            as_server != (as_client == TC_OK ? TC_ECONDITION : TC_EUNAVAILABLE))
            fail_msg("%s as %s: %s as a client, %s as a server", cases[i].cert, cases[i].claims,
                     tc_err_name(as_client), tc_err_name(as_server));
    }
}

static void test_trust_changes_on_open_connections(void **state) {
    const struct site b = serve("b", "b", "ca-b");
    struct rpc_channel *open = NULL;
    (void)state;
    assert_int_equal(call(a.rpc, "a", "b", b.target), TC_EUNAVAILABLE);
    trust(b.rpc, "a", "ca-a");
    assert_int_equal(rpc_channel_open(a.rpc, "b", b.target, &open), TC_OK);
    assert_int_equal(call_on(open, "a"), TC_OK);
    assert_int_equal(rpc_region_trust(b.rpc, "a", NULL), TC_OK);
    assert_int_equal(call_on(open, "a"), TC_EAUTH);
    assert_int_equal(call(b.rpc, "b", "a", a.target), TC_EAUTH);
    trust(b.rpc, "a", "ca-c");
    assert_int_equal(call_on(open, "a"), TC_EAUTH);
    trust(b.rpc, "a", "ca-a");
    assert_int_equal(call_on(open, "a"), TC_OK);
    assert_int_equal(rpc_region_trust(b.rpc, "a", "no certificate"), TC_EINVAL);
    assert_int_equal(call_on(open, "a"), TC_EAUTH);
    rpc_channel_close(open);
    rpc_stop(b.rpc);
}

static void test_own_files_must_identify_the_region(void **state) {
    const struct rpc_config plain = {.self = {.cluster = "plain"}};
    struct rpc *rpc = NULL;
    (void)state;
    assert_int_equal(rpc_region_start(&plain, "b", &rpc), TC_EINVAL);
    assert_int_equal(start("b", "node", "ca-b", &rpc), TC_EINVAL);
    assert_int_equal(start("c", "b", "ca-b", &rpc), TC_EINVAL);
    assert_int_equal(start("b", "b", "ca-c", &rpc), TC_EINVAL);
}

static void test_a_renewed_certificate_is_used(void **state) {
    struct tc_buf ca = {0};
    (void)state;
    assert_int_equal(shell(folder, "cp expired.pem live.pem; cat ca-b.key ca-b.pem > both.pem"), 0);
    const struct site b = serve("b", "live", "both");
    trust(b.rpc, "a", "ca-a");
    assert_int_equal(call(b.rpc, "b", "a", a.target), TC_EUNAVAILABLE);
    assert_int_equal(shell(folder, "cp b.pem new; mv new live.pem"), 0);
    assert_int_equal(call(b.rpc, "b", "a", a.target), TC_OK);
    assert_int_equal(shell(folder, "cp node.pem new; mv new live.pem"), 0); /* is ignored */
    assert_int_equal(call(a.rpc, "a", "b", b.target), TC_OK);

    rpc_region_own_ca(b.rpc, &ca);
    tc_buf_append_u8(&ca, 0);
    assert_non_null(strstr((const char *)ca.data, "BEGIN CERTIFICATE"));
    assert_null(strstr((const char *)ca.data, "PRIVATE KEY"));
    tc_buf_deinit(&ca);
    rpc_stop(b.rpc);
}

static int set_up(void **state) {
    (void)state;
    assert_non_null(mkdtemp(folder));
    assert_int_equal(shell(folder, make_certificates), 0);
    a = serve("a", "a", "ca-a");
    trust(a.rpc, "b", "ca-b");
    trust(a.rpc, "c", "ca-c");
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    rpc_stop(a.rpc);
    return shell(folder, "rm -f *.pem *.key *.csr ext") || remove(folder);
}

int run_region_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_ca_speaks_only_for_its_region),
        cmocka_unit_test(test_trust_changes_on_open_connections),
        cmocka_unit_test(test_own_files_must_identify_the_region),
        cmocka_unit_test(test_a_renewed_certificate_is_used),
    };
    return cmocka_run_group_tests_name("regions", tests, set_up, tear_down);
}
