#include "init_root_key.h"

#include "cli/common/files.h"
#include "cli/common/root_key.h"
#include "cluster/admin/directory.h"
#include "daemon/key_providers/rootkey.h"

#include <stdio.h>

#define DEFAULT_FILE "root.key"

static bool is_copied(const struct rootkey_url *u) {
    return (u->kind == ROOTKEY_FILE || u->kind == ROOTKEY_RECOVERY) && !strchr(u->key, '/');
}

static const char *scheme_of(const struct rootkey_url *u) {
    return u->kind == ROOTKEY_FILE ? "file" : "recovery";
}

static bool next_url(struct tc_slice *list, struct rootkey_url *ret_url) {
    struct tc_buf why = {0};
    bool found = list->len > 0 && rootkey_url_next(list, ret_url, &why);
    if (why.len > 0)
        fprintf(stderr, "tercet init: --root-key: %s\n", files_text(&why));
    tc_buf_deinit(&why);
    return found;
}

/* An existing file is kept, because it is the key of the archive that is about to be restored. */
bool init_root_key_choose(const char *urls, bool is_new_cluster, struct plan *p) {
    char path[PLAN_PATH_BYTES];
    if (urls || is_new_cluster)
        snprintf(p->root_key, sizeof p->root_key, "%s", urls ? urls : "file:" DEFAULT_FILE);
    if (urls || !is_new_cluster || files_exists(p->directory, DEFAULT_FILE))
        return true;
    snprintf(path, sizeof path, "%s/" DEFAULT_FILE, p->directory);
    (void)directory_create_all(p->directory); /* creating the file reports a failure */
    return cli_root_key_generate(path);
}

static bool read_key_name(const char *directory, const struct rootkey_url *u,
                          char ret_name[CRYPTO_ROOT_NAME_BYTES]) {
    struct rootkey_url at = *u;
    struct tc_buf why = {0};
    if (snprintf(at.key, sizeof at.key, "%s/%s", directory, u->key) >= (int)sizeof at.key)
        tc_buf_append_str(&why, "the path is too long");
    struct crypto_root_key *key = why.len ? NULL : rootkey_open_key(&at, &why);
    if (key && key->is_recovery && key->unwrap)
        tc_buf_printf(&why, "%s is a private key; give the machines only its public key", at.key);
    if (key) {
        memcpy(ret_name, key->name, sizeof key->name);
        key->free(key);
    }
    bool ok = key != NULL && why.len == 0;
    if (!ok)
        fprintf(stderr, "tercet init: cannot use the root key: %s\n", files_text(&why));
    tc_buf_deinit(&why);
    return ok;
}

static bool check_copies(const struct plan *p, const struct rootkey_url *u) {
    char name[CRYPTO_ROOT_NAME_BYTES], copy[CRYPTO_ROOT_NAME_BYTES], directory[PLAN_PATH_BYTES];
    if (!read_key_name(p->directory, u, name))
        return false;
    for (size_t i = 0; i < p->count; i++) {
        plan_machine_directory(p, i, directory);
        if (!files_exists(directory, u->key))
            continue;
        if (!read_key_name(directory, u, copy))
            return false;
        if (strcmp(name, copy) != 0) {
            fprintf(stderr,
                    "tercet init: %s/%s differs from the key in %s, and replacing that key would "
                    "make the data unreadable. Put it back, and give a new key a new file name\n",
                    p->directory, u->key, directory);
            return false;
        }
    }
    return true;
}

bool init_root_key_check(const struct plan *p) {
    struct rootkey_url u;
    for (struct tc_slice list = tc_slice_str(p->root_key); list.len > 0;) {
        if (!next_url(&list, &u) || (is_copied(&u) && !check_copies(p, &u)))
            return false;
        if (u.kind == ROOTKEY_DEVELOPMENT)
            fprintf(stderr, "tercet init: warning: the development key protects nothing.\n\n");
        if ((u.kind == ROOTKEY_FILE || u.kind == ROOTKEY_RECOVERY) && !is_copied(&u) &&
            u.key[0] != '/') {
            fprintf(stderr,
                    "tercet init: --root-key takes the bare name of a file in %s, or an absolute "
                    "path on the machines, but not %s\n",
                    p->directory, u.key);
            return false;
        }
    }
    return true;
}

tc_err init_root_key_copy(const struct plan *p, const char *machine_directory) {
    struct rootkey_url u;
    for (struct tc_slice list = tc_slice_str(p->root_key); next_url(&list, &u);)
        if (is_copied(&u))
            TC_TRY(files_copy(p->directory, machine_directory, u.key));
    return TC_OK;
}

void init_root_key_append_setting(const struct plan *p, struct tc_buf *ret_text) {
    struct rootkey_url u;
    if (p->root_key[0])
        tc_buf_append_str(ret_text, "root-key = ");
    for (struct tc_slice list = tc_slice_str(p->root_key), at = list; next_url(&list, &u);
         at = list) {
        if (is_copied(&u))
            tc_buf_printf(ret_text, "%s:/etc/tercet/%s", scheme_of(&u), u.key);
        else
            tc_buf_append_slice(ret_text, tc_slice_cut(&at, ','));
        tc_buf_append_u8(ret_text, list.len > 0 ? ',' : '\n');
    }
}

static bool lists_key(const char *urls, const struct rootkey_url *wanted) {
    struct rootkey_url u;
    for (struct tc_slice list = tc_slice_str(urls); next_url(&list, &u);)
        if (u.kind == wanted->kind && strcmp(u.key, wanted->key) == 0)
            return true;
    return false;
}

static void warn_of_removal(const struct rootkey_url *u) {
    fprintf(stderr, "\ntercet init: warning: --root-key no longer lists %s.\n%s\n", u->key,
            u->kind == ROOTKEY_RECOVERY
                ? "That recovery key will no longer be able to recover the data."
                : "Unless `tercet encryption rewrap` has succeeded, the archive and its backups "
                  "still need that key.");
}

void init_root_key_print_steps(const struct plan *previous, const struct plan *p) {
    struct rootkey_url u;
    bool has_new_key = false;
    for (struct tc_slice list = tc_slice_str(p->root_key); next_url(&list, &u);) {
        if (lists_key(previous->root_key, &u))
            continue;
        has_new_key = true;
        if (u.kind == ROOTKEY_FILE && is_copied(&u))
            printf("\nBack up the root key %s/%s now, apart from the machines and the archive.\n"
                   "Without it, neither the disks nor the archive can be read.\n",
                   p->directory, u.key);
    }
    if (has_new_key && previous->count > 0)
        printf("\nAfter the restarts, apply the root key to the existing data:\n\n"
               "  ssh root@%s tercet encryption %s\n",
               p->machines[0].host, previous->root_key[0] ? "rewrap" : "enable");
    for (struct tc_slice list = tc_slice_str(previous->root_key); next_url(&list, &u);)
        if (!lists_key(p->root_key, &u))
            warn_of_removal(&u);
}
