#include "init_files.h"

#include "certificates.h"
#include "cli/common/files.h"
#include "cluster/admin/directory.h"
#include "init_config.h"
#include "init_lists.h"
#include "init_root_key.h"

#include <stdio.h>

struct texts {
    struct tc_buf base, next, current, merged, conflicts;
};

static void texts_deinit(struct texts *t) {
    tc_buf_deinit(&t->base);
    tc_buf_deinit(&t->next);
    tc_buf_deinit(&t->current);
    tc_buf_deinit(&t->merged);
    tc_buf_deinit(&t->conflicts);
}

static tc_err make_directory(const char *path) {
    if (directory_create_all(path))
        return TC_OK;
    fprintf(stderr, "tercet init: cannot create the directory %s\n", path);
    return TC_EIO;
}

/* Older releases did not save what they generated, so it is computed from their plan. */
static tc_err read_base(const struct plan *previous, const char *generated, const char *host,
                        struct tc_buf *ret_base) {
    tc_err err = files_read(generated, host, ret_base);
    if (err != TC_ENOTFOUND)
        return err;
    init_config_text(previous, plan_find(previous, host), ret_base);
    return TC_OK;
}

static tc_err write_config(const struct plan *previous, const struct plan *p, size_t at,
                           struct texts *t, struct init_machine *ret) {
    char directory[PLAN_PATH_BYTES], generated[PLAN_PATH_BYTES];
    const char *host = p->machines[at].host;
    plan_machine_directory(p, at, directory);
    snprintf(generated, sizeof generated, "%s/.generated", p->directory);
    TC_TRY(make_directory(generated));
    init_config_text(p, at, &t->next);
    /* The file of a new machine can only be left over from one that was removed. */
    tc_err err = ret->is_new ? TC_ENOTFOUND : files_read(directory, "tercet.conf", &t->current);
    if (err == TC_ENOTFOUND) {
        tc_buf_append_slice(&t->merged, tc_buf_slice(&t->next));
    } else {
        TC_TRY(err);
        TC_TRY(files_check_text(directory, "tercet.conf", &t->current));
        TC_TRY(read_base(previous, generated, host, &t->base));
        config_text_merge(files_text(&t->base), files_text(&t->next), files_text(&t->current),
                          &t->merged, &t->conflicts);
        files_report_conflicts(directory, "tercet.conf", &t->conflicts);
    }
    config_text_parse(files_text(&t->current), &ret->before);
    config_text_parse(files_text(&t->merged), &ret->after);
    TC_TRY(files_replace(directory, "tercet.conf", tc_buf_slice(&t->merged), /* owner= */ NULL));
    return files_replace(generated, host, tc_buf_slice(&t->next), /* owner= */ NULL);
}

/* A new router must accept the same keys as the others, including those that were added. */
static tc_err write_credentials(const struct plan *previous, const struct plan *p,
                                const char *directory) {
    char other[PLAN_PATH_BYTES], line[128];
    for (size_t i = 0; i < previous->count; i++) {
        plan_machine_directory(previous, i, other);
        if (files_exists(other, "credentials"))
            return files_copy(other, directory, "credentials");
    }
    snprintf(line, sizeof line, "%s:%s\n", p->access_key, p->secret_key);
    return files_replace(directory, "credentials", tc_slice_str(line), /* owner= */ NULL);
}

static bool needs_new_names(const struct plan *previous, const struct plan *p,
                            const char *directory) {
    const enum certificates_holder holder = plan_https_holder(p);
    if (strcmp(previous->load_balancer, p->load_balancer) == 0 ||
        !certificates_exist(directory, holder))
        return false;
    if (certificates_is_current(p->directory, directory, holder))
        return true;
    fprintf(stderr,
            "tercet init: warning: the router's certificate in %s is from another authority, so it "
            "is kept.\nMake sure that it has the names of the load balancer.\n\n",
            directory);
    return false;
}

static tc_err write_machine(const struct plan *previous, const struct plan *p, size_t at,
                            struct init_machine *ret) {
    char directory[PLAN_PATH_BYTES];
    struct texts t = {0};
    plan_machine_directory(p, at, directory);
    ret->is_new = plan_find(previous, p->machines[at].host) == SIZE_MAX;
    TC_TRY(make_directory(directory));
    ret->has_new_names = !ret->is_new && needs_new_names(previous, p, directory);
    for (enum certificates_holder h = 0; h < CERTIFICATES_HOLDERS; h++) {
        bool is_new = ret->is_new || (h == CERTIFICATES_REGION && previous->region[0] == '\0') ||
                      (h == plan_https_holder(p) && ret->has_new_names);
        if (is_new || !certificates_exist(directory, h))
            TC_TRY(plan_issue_certificate(p, at, h));
    }
    if (ret->is_new || !files_exists(directory, "ca.crt"))
        TC_TRY(files_copy(p->directory, directory, "ca.crt"));
    if (ret->is_new || !files_exists(directory, "credentials"))
        TC_TRY(write_credentials(previous, p, directory));
    if (p->has_s3_credentials)
        TC_TRY(files_copy(p->directory, directory, "s3-credentials"));
    TC_TRY(init_root_key_copy(p, directory));
    tc_err err = write_config(previous, p, at, &t, ret);
    texts_deinit(&t);
    return err;
}

tc_err init_files_write(const struct plan *previous, const struct plan *p,
                        struct init_machine *ret_machines) {
    TC_TRY(make_directory(p->directory));
    if (!files_exists(p->directory, "ca.crt"))
        TC_TRY(certificates_create_authority(p->directory, p->cluster));
    for (size_t i = 0; i < p->count; i++)
        TC_TRY(write_machine(previous, p, i, &ret_machines[i]));
    return init_lists_write(p, ret_machines);
}
