#include "install_changes.h"

#include "base/bytes.h"
#include "cli/common/config_text.h"
#include "cli/common/files.h"
#include "daemon/config/extra_nodes.h"

#include <stdio.h>
#include <string.h>

/* ca.crt has two authorities during a rotation. */
static bool share_authority(const char *first, const char *second) {
    static const char begin[] = "-----BEGIN CERTIFICATE-----";
    for (const char *at = strstr(first, begin); at; at = strstr(at + 1, begin)) {
        const char *body = at + strlen(begin);
        if (tc_slice_contains(tc_slice_str(second), tc_slice(body, strcspn(body, "-"))))
            return true;
    }
    return strcmp(first, second) == 0;
}

static bool check_authority(const char *installed, const char *incoming) {
    if (share_authority(installed, incoming))
        return true;
    fprintf(stderr,
            "tercet install: these files have a different certificate authority from this "
            "machine's, so they\nprobably belong to another cluster. Was `tercet init` given "
            "this cluster's directory?\n");
    return false;
}

static bool check_node(const char *installed, const char *incoming) {
    struct config_text before, after;
    config_text_parse(installed, &before);
    config_text_parse(incoming, &after);
    const char *ours = config_text_value(&before, "storage", "node"),
               *theirs = config_text_value(&after, "storage", "node");
    bool is_same = ours == NULL || theirs == NULL || strcmp(ours, theirs) == 0;
    if (!is_same)
        fprintf(stderr,
                "tercet install: these files are for the machine that runs %s, but this machine "
                "runs %s.\n",
                theirs, ours);
    config_text_deinit(&before);
    config_text_deinit(&after);
    return is_same;
}

/* A file that one side lacks proves nothing. */
static bool check_file(const char *installed, const char *incoming, const char *name,
                       bool (*check)(const char *installed, const char *incoming)) {
    struct tc_buf before = {0}, after = {0};
    bool passes = files_read(installed, name, &before) != TC_OK ||
                  files_read(incoming, name, &after) != TC_OK ||
                  check(files_text(&before), files_text(&after));
    tc_buf_deinit(&before);
    tc_buf_deinit(&after);
    return passes;
}

bool install_is_for_this_machine(const char *installed, const char *incoming) {
    if (check_file(installed, incoming, "ca.crt", check_authority) &&
        check_file(installed, incoming, "tercet.conf", check_node))
        return true;
    fprintf(stderr, "Nothing was changed. To install them anyway, add --force.\n");
    return false;
}

void install_print_changes(const char *before, const char *after) {
    if (strcmp(before, after) == 0)
        return;
    struct config_text old, new;
    config_text_parse(before, &old);
    config_text_parse(after, &new);
    printf("tercet.conf has changed. `tercet status` lists the daemons that need a restart.\n");
    const char *daemon;
    for (size_t position = 0; (daemon = config_text_next_daemon(&old, &position)) != NULL;) {
        if (config_text_value(&new, daemon, "node") != NULL)
            continue;
        printf("tercet.conf does not give this machine the role %s: ", daemon);
        if (daemon_is_extra_node(daemon))
            printf("if it is still running, wait for `tercet drain %s --watch`, and then ", daemon);
        printf("run `systemctl disable --now tercet@%s`.\n", daemon);
    }
    config_text_deinit(&old);
    config_text_deinit(&new);
}
