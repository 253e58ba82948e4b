#include "init_files.h"

#include "certificates.h"
#include "cli/common/files.h"
#include "cluster/admin/directory.h"
#include "init_config.h"
#include "init_root_key.h"

#include <stdio.h>
#include <stdlib.h>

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

static tc_err write_machine(const struct plan *previous, const struct plan *p, size_t at,
                            struct init_machine *ret) {
    char directory[PLAN_PATH_BYTES];
    struct texts t = {0};
    plan_machine_directory(p, at, directory);
    ret->is_new = plan_find(previous, p->machines[at].host) == SIZE_MAX;
    TC_TRY(make_directory(directory));
    for (enum certificates_holder h = 0; h < CERTIFICATES_HOLDERS; h++) {
        const char *name = plan_certificate_name(p, at, h);
        bool is_new = ret->is_new || (h == CERTIFICATES_REGION && previous->region[0] == '\0');
        if (name && (is_new || !certificates_exist(directory, h)))
            TC_TRY(certificates_issue(p->directory, directory, name, h));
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

static void append_daemons(const struct plan_machine *m, const struct config_text *config,
                           struct tc_buf *list) {
    const char *daemon;
    for (size_t position = 0; (daemon = config_text_next_daemon(config, &position)) != NULL;) {
        const char *listen = config_text_value(config, daemon, "rpc-listen");
        const char *port = listen ? strrchr(listen, ':') : NULL;
        if (port == NULL) {
            fprintf(stderr,
                    "tercet init: warning: `tercet status` cannot check the %s on %s until its "
                    "section sets rpc-listen\n",
                    daemon, m->host);
            continue;
        }
        tc_buf_printf(list, "%s %s %s ", daemon, config_text_value(config, daemon, "node"),
                      m->zone);
        init_config_address(m->host, strtoul(port + 1, NULL, 10), list);
        tc_buf_append_str(list, "\n");
    }
}

static tc_err write_daemon_lists(const struct plan *p, const struct init_machine *machines) {
    char directory[PLAN_PATH_BYTES];
    struct tc_buf list = {0};
    tc_err err = TC_OK;
    tc_buf_append_str(&list, "# The daemons that `tercet status` expects: role, node, zone and RPC "
                             "address.\n# Written by `tercet init`.\n");
    for (size_t i = 0; i < p->count; i++)
        append_daemons(&p->machines[i], &machines[i].after, &list);
    for (size_t i = 0; i < p->count && err == TC_OK; i++) {
        plan_machine_directory(p, i, directory);
        err = files_replace(directory, "daemons", tc_buf_slice(&list), /* owner= */ NULL);
    }
    tc_buf_deinit(&list);
    return err;
}

tc_err init_files_write(const struct plan *previous, const struct plan *p,
                        struct init_machine *ret_machines) {
    TC_TRY(make_directory(p->directory));
    if (!files_exists(p->directory, "ca.crt"))
        TC_TRY(certificates_create_authority(p->directory, p->cluster));
    for (size_t i = 0; i < p->count; i++)
        TC_TRY(write_machine(previous, p, i, &ret_machines[i]));
    return write_daemon_lists(p, ret_machines);
}
