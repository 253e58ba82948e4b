/* Reads the files that the options name. */
#include "template_private.h"

#include "base/account.h"
#include "base/bytes.h"
#include "cli/common/printable.h"
#include "http/sigv4/sigv4.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum {
    CHUNK_BYTES = 64 * 1024,
    STS_TIMEOUT_MS = 10000,
    STS_BYTES_MAX = 64 * 1024,
};

static tc_err read_file(void *user, const char *path, size_t bytes_max, struct tc_buf *out,
                        const char **ret_why) {
    (void)user;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    int error = fd < 0 ? errno : 0;
    while (error == 0 && out->len <= bytes_max) {
        const ssize_t n = read(fd, tc_buf_reserve(out, CHUNK_BYTES), CHUNK_BYTES);
        if (n == 0)
            break;
        if (n > 0)
            out->len += (size_t)n;
        else if (errno != EINTR)
            error = errno;
    }
    if (fd >= 0)
        close(fd);
    if (error == 0)
        return TC_OK;
    *ret_why = strerrordesc_np(error);
    return error == EISDIR ? TC_ETYPE : error == ENOENT ? TC_ENOTFOUND : TC_EIO;
}

/* Call GetCallerIdentity, which needs no permission. `ret_id` has room for an account id. */
static bool ask_for_account(const struct client_target *target, char *ret_id) {
    static const char MARK[] = "<Account>";
    const struct client_request request = {
        "sts", NULL, TC_SLICE_LIT("Action=GetCallerIdentity&Version=2011-06-15")};
    struct tc_buf response = {0};
    struct sigv4 *signer = sigv4_new();
    struct client_connection c = {.target = *target,
                                  .http.request = {.response = &response,
                                                   .response_bytes_max = STS_BYTES_MAX,
                                                   .timeout_ms = STS_TIMEOUT_MS,
                                                   .uses_proxy = true}};
    struct tc_slice rest = TC_SLICE_EMPTY;
    if (client_connection_prepare_request(&c, signer, &request, (uint64_t)time(NULL)) == TC_OK &&
        http_exchange_run(&c.http)->status == 200)
        rest = tc_slice_after(tc_buf_slice(&response), TC_SLICE_LIT(MARK));
    const struct tc_slice id = rest.data ? tc_slice_cut(&rest, '<') : TC_SLICE_EMPTY;
    const bool is_known = tc_account_id_is_valid(id);
    if (is_known)
        (void)snprintf(ret_id, TC_ACCOUNT_ID_DIGITS + 1, "%.*s", TC_SLICE_ARGS(id));
    client_connection_close(&c);
    sigv4_free(signer);
    tc_buf_deinit(&response);
    return is_known;
}

static void print_messages(const struct template_plan *plan, bool errors) {
    for (size_t i = 0; i < plan->message_count; i++) {
        const struct template_message *m = &plan->messages[i];
        if (m->is_error == errors)
            printable_fprintf(stderr, "%s: %s: %s\n", m->place, errors ? "error" : "note", m->text);
    }
}

static bool resolve(const struct template_options *o, const char *region,
                    const struct client_target *target, struct template_plan *plan) {
    static char account[TC_ACCOUNT_ID_DIGITS + 1]; /* the plan may point to it */
    memcpy(account, tc_account()->id, sizeof account);
    const struct template_input input = {.paths = o->templates.items,
                                         .path_count = o->templates.count,
                                         .parameters = o->parameters.items,
                                         .parameter_count = o->parameters.count,
                                         .region = region,
                                         .account = account,
                                         .read = read_file};
    bool ok = template_resolve(&input, plan);
    if (target && plan->uses_account && !ask_for_account(target, account))
        fprintf(stderr,
                "note: the endpoint does not report its account, so AWS::AccountId is %s; set it "
                "with --parameter AWS::AccountId=ID\n",
                account);
    if (strcmp(account, tc_account()->id) != 0) {
        template_plan_deinit(plan);
        ok = template_resolve(&input, plan);
    }
    print_messages(plan, true);
    return ok;
}

/* Nothing is fetched from a bucket that only a template names. */
static bool check_import(const struct template_work *w, const struct template_table *table) {
    if (table->import_place == NULL)
        return true;
    for (size_t i = 0; i < w->seed_count; i++)
        if (w->seeds[i].table == table)
            return true;
    printable_fprintf(stderr,
                      "%s: error: %s is imported from S3; give its data with --seed %s=FILE, or "
                      "--seed %s=s3://BUCKET/PREFIX\n",
                      table->import_place, table->name, table->name, table->name);
    return false;
}

bool template_work_open(const struct template_options *o, const char *region,
                        const struct client_target *target, struct template_work *ret) {
    *ret = (struct template_work){0};
    bool ok = resolve(o, region, target, &ret->plan);
    for (size_t i = 0; ok && i < o->seeds.count; i++)
        ok = template_seed_add(ret, o->seeds.items[i]);
    for (size_t i = 0; ok && i < ret->seed_count; i++)
        ok = import_chain_order(&ret->seeds[i].files);
    for (size_t i = 0; ok && i < ret->plan.table_count; i++)
        ok = check_import(ret, &ret->plan.tables[i]);
    return ok;
}

void template_work_deinit(struct template_work *w) {
    for (size_t i = 0; i < w->seed_count; i++) {
        import_files_deinit(&w->seeds[i].files);
        table_info_deinit(&w->seeds[i].info);
    }
    free(w->seeds);
    template_plan_deinit(&w->plan);
}

void template_work_print_notes(const struct template_work *w) {
    print_messages(&w->plan, false);
    for (size_t i = 0; i < w->plan.table_count; i++)
        if (w->plan.tables[i].import_place)
            printable_fprintf(stderr, "%s: note: %s gets its items from --seed instead\n",
                              w->plan.tables[i].import_place, w->plan.tables[i].name);
    if (w->plan.skipped[0])
        printable_fprintf(stderr, "note: skipped %s\n", w->plan.skipped);
}

bool template_check(const struct template_options *o, const char *region) {
    struct template_work w;
    const bool ok = template_work_open(o, region, NULL, &w);
    template_work_deinit(&w);
    return ok;
}
