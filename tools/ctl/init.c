/* `tercet init`: certificates and one configuration file for each machine of a new cluster. */
#include "init.h"
#include "certificates.h"
#include "ctl.h"
#include "local.h"

#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    NAME_BYTES = 64,
    PATH_BYTES = 4200,
    /* Ports of rpc; the admin port of each is 100 higher. Storage is the last: a store for each of
     * --store-threads takes one more. */
    PORT_MEMDS = 7101,
    PORT_GAC = 7102,
    PORT_ROUTER = 7103,
    PORT_ARCHIVER = 7104,
    PORT_SCRUBBER = 7105,
    PORT_AUTOADMIN = 7106,
    PORT_CANARY = 7107,
    PORT_BACKUP = 7108,
    PORT_STORAGE = 7110,
    PORT_HTTP = 8000,
};

static const char usage[] =
    "usage: tercet init FOLDER ZONE=HOST ZONE=HOST ZONE=HOST... [--cluster NAME] [--archive URL]\n"
    "\n"
    "Writes a folder for each machine: its certificate, and one tercet.conf for all daemons that\n"
    "run there. Copy it to /etc/tercet on that machine and start them, as the first lines of that\n"
    "file say. FOLDER also has the authority's key and the clients' access key: keep it.\n"
    "\n"
    "Three zones at least: no two copies of an item share one. HOST is the address or name at "
    "which\n"
    "the other machines and the clients reach it. More machines later: the same command with them\n"
    "alone; what is there stays as it is, only the lists of addresses are written anew.\n"
    "\n"
    "  --remove HOST    that machine is gone, or was drained (`tercet drain`)\n"
    "  --cluster NAME   default: tercet. Daemons of other clusters are refused\n"
    "  --archive URL    s3://BUCKET/PREFIX?endpoint=URL, or dir:PATH (default: on the first "
    "machine)\n"
    "\n"
    "Example: tercet init cluster a=10.0.0.1 b=10.0.0.2 c=10.0.0.3\n";

struct machine {
    char zone[33];
    char host[INIT_HOST_BYTES];
    unsigned number; /* in its zone, from 1 */
};

struct plan {
    const char *folder;
    char cluster[NAME_BYTES + 1];
    char archive[1025];
    size_t known; /* machines that an earlier call wrote */
    size_t count;
    struct machine machines[INIT_MACHINES_MAX];
    char access_key[32];
    char secret_key[64];
};

/* ---- the list of machines, which the next call goes on with */

static bool is_name(const char *text, size_t len, size_t max) {
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:-_";
    return len > 0 && len <= max && strspn(text, letters) >= len;
}

/* number: in its zone, part of its daemons' names; 0: the next. */
static bool add_machine(struct plan *p, const char *text, unsigned number) {
    const char *eq = strchr(text, '=');
    size_t zone = eq ? (size_t)(eq - text) : 0;
    if (!is_name(text, zone, 32) || !is_name(eq + 1, strlen(eq + 1), 255)) {
        fprintf(stderr, "tercet init: '%s' is not ZONE=HOST, like a=10.0.0.1\n", text);
        return false;
    }
    struct machine m = {.number = number};
    snprintf(m.zone, sizeof m.zone, "%.*s", (int)zone, text);
    snprintf(m.host, sizeof m.host, "%s", eq + 1);
    for (size_t i = 0; i < p->count; i++) {
        const struct machine *other = &p->machines[i];
        bool same_zone = strcmp(other->zone, m.zone) == 0;
        if (strcmp(other->host, m.host) == 0) {
            if (!same_zone)
                fprintf(stderr, "tercet init: %s stands in zone %s already\n", m.host, other->zone);
            return same_zone;
        }
        if (number == 0 && same_zone && other->number > m.number)
            m.number = other->number;
    }
    m.number += number == 0;
    if (p->count == INIT_MACHINES_MAX) {
        fprintf(stderr, "tercet init: %d machines at most\n", INIT_MACHINES_MAX);
        return false;
    }
    p->machines[p->count++] = m;
    return true;
}

/* key = value of FOLDER/cluster.conf; machines in their order. */
static bool load(struct plan *p) {
    char path[PATH_BYTES], line[2048], text[1025];
    snprintf(path, sizeof path, "%s/cluster.conf", p->folder);
    FILE *f = fopen(path, "re");
    unsigned number;
    bool fine = true;
    while (f && fine && fgets(line, sizeof line, f)) {
        (void)(sscanf(line, "cluster = %64s", p->cluster) == 1 ||
               sscanf(line, "archive = %1024s", p->archive) == 1 ||
               sscanf(line, "access-key = %31s", p->access_key) == 1 ||
               sscanf(line, "secret-key = %63s", p->secret_key) == 1);
        if (sscanf(line, "machine = %1024s %u", text, &number) == 2)
            fine = add_machine(p, text, number);
    }
    if (f)
        (void)fclose(f);
    return fine;
}

bool init_machines(const char *folder, char ret_hosts[INIT_MACHINES_MAX][INIT_HOST_BYTES],
                   size_t *ret_count) {
    struct plan p = {.folder = folder};
    if (!load(&p))
        return false;
    for (size_t i = 0; i < p.count; i++)
        memcpy(ret_hosts[i], p.machines[i].host, INIT_HOST_BYTES);
    *ret_count = p.count;
    if (p.count == 0)
        fprintf(stderr, "tercet: %s/cluster.conf names no machines: `tercet init` writes it\n",
                folder);
    return p.count > 0;
}

/* For the owner alone: most of these files hold a secret. */
static FILE *create(const char *folder, const char *name) {
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    mode_t before = umask(077);
    FILE *f = fopen(path, "we");
    (void)umask(before);
    if (f == NULL)
        fprintf(stderr, "tercet init: cannot write %s\n", path);
    return f;
}

static bool save(const struct plan *p) {
    FILE *f = create(p->folder, "cluster.conf");
    if (f == NULL)
        return false;
    fprintf(f,
            "# Written by `tercet init`, which reads it when machines are added.\n"
            "cluster = %s\narchive = %s\naccess-key = %s\nsecret-key = %s\n",
            p->cluster, p->archive, p->access_key, p->secret_key);
    for (size_t i = 0; i < p->count; i++)
        fprintf(f, "machine = %s=%s %u\n", p->machines[i].zone, p->machines[i].host,
                p->machines[i].number);
    return fclose(f) == 0;
}

static bool make_keys(struct plan *p) {
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    unsigned char bytes[56];
    if (p->access_key[0])
        return true;
    if (RAND_bytes(bytes, sizeof bytes) != 1)
        return false;
    snprintf(p->access_key, sizeof p->access_key, "TERCET");
    for (size_t i = 0; i < 14; i++)
        p->access_key[6 + i] = digits[bytes[i] % 32];
    for (size_t i = 0; i < 40; i++)
        p->secret_key[i] = digits[bytes[14 + i] % 32];
    return true;
}

/* ---- what runs where */

static bool is_first_of_zone(const struct plan *p, size_t at) {
    for (size_t i = 0; i < at; i++)
        if (strcmp(p->machines[i].zone, p->machines[at].zone) == 0)
            return false;
    return true;
}

static int zones_before(const struct plan *p, size_t at) {
    int count = 0;
    for (size_t i = 0; i < at; i++)
        count += is_first_of_zone(p, i);
    return count;
}

/* The first machines of the first three zones hold what is there once for each zone. */
static bool is_core(const struct plan *p, size_t at) {
    return is_first_of_zone(p, at) && zones_before(p, at) < 3;
}

static void host_port(FILE *f, const char *host, int port) {
    bool colons = strchr(host, ':') != NULL;
    fprintf(f, colons ? "[%s]:%d" : "%s:%d", host, port);
}

/* "memds = 10.0.0.1:7101,..." of the core machines, or of all; at most 16. */
static void address_list(FILE *f, const struct plan *p, const char *option, int port, bool all) {
    fprintf(f, "%s = ", option);
    for (size_t i = 0, n = 0; i < p->count && n < 16; i++)
        if (all || is_core(p, i)) {
            fputs(n++ ? "," : "", f);
            host_port(f, p->machines[i].host, port);
        }
    fputs("\n", f);
}

static void section(FILE *f, const struct machine *m, const char *kind, int port) {
    fprintf(f, "\n[%s]\n", kind);
    fprintf(f, m->number > 1 ? "node = %s-%s%u\n" : "node = %s-%s\n", kind, m->zone, m->number);
    fputs("rpc-listen = ", f);
    host_port(f,
              strspn(m->host, "0123456789.") == strlen(m->host) || strchr(m->host, ':') ? m->host
                                                                                        : "0.0.0.0",
              port);
    fprintf(f, "\nadmin-listen = 127.0.0.1:%d\n", port + 100);
}

static void head(FILE *f, const struct plan *p, size_t at) {
    const struct machine *m = &p->machines[at];
    fprintf(f,
            "# %s in zone %s, written by `tercet init`. As root on that machine:\n"
            "#   systemctl enable --now tercet@storage tercet@router tercet@canary%s%s\n"
            "# Lines above the first section are for all daemons.\n\n"
            "cluster = %s\nzone = %s\n"
            "tls-cert = /etc/tercet/node.crt\ntls-key = /etc/tercet/node.key\n"
            "tls-ca = /etc/tercet/ca.crt\n\n",
            m->host, m->zone, is_core(p, at) ? " tercet@memds tercet@gac tercet@autoadmin" : "",
            at == 0 ? " tercet@archiver tercet@scrubber tercet@backup" : "", p->cluster, m->zone);
    address_list(f, p, "memds", PORT_MEMDS, false);
    address_list(f, p, "peers", PORT_MEMDS, false);
    address_list(f, p, "gac", PORT_GAC, false);
    address_list(f, p, "storage", PORT_STORAGE, false);
    address_list(f, p, "routers", PORT_HTTP, true);
    fputs("scrubber = ", f);
    host_port(f, p->machines[0].host, PORT_SCRUBBER);
    fputs("\narchiver = ", f);
    host_port(f, p->machines[0].host, PORT_ARCHIVER);
    fprintf(f, "\narchive = %s\n", p->archive);
}

static void sections(FILE *f, const struct plan *p, size_t at) {
    const struct machine *m = &p->machines[at];
    section(f, m, "storage", PORT_STORAGE);
    fputs("data = /var/lib/tercet/storage\nrpc-advertise = ", f);
    host_port(f, m->host, PORT_STORAGE);
    fputs("\n", f);
    section(f, m, "router", PORT_ROUTER);
    fprintf(f,
            "http-listen = 0.0.0.0:%d\nhttps-cert = /etc/tercet/node.crt\n"
            "https-key = /etc/tercet/node.key\nauth = strict\n"
            "credentials-file = /etc/tercet/credentials\n",
            PORT_HTTP);
    section(f, m, "canary", PORT_CANARY);
    fprintf(f, "https = true\nhttps-ca = /etc/tercet/ca.crt\naccess-key = %s\nsecret-key = %s\n",
            p->access_key, p->secret_key);
    if (is_core(p, at)) {
        section(f, m, "memds", PORT_MEMDS);
        section(f, m, "gac", PORT_GAC);
        section(f, m, "autoadmin", PORT_AUTOADMIN);
    }
    if (at == 0) {
        section(f, m, "archiver", PORT_ARCHIVER);
        section(f, m, "scrubber", PORT_SCRUBBER);
        fputs("data = /var/lib/tercet/scrubber\n", f);
        section(f, m, "backup", PORT_BACKUP);
        /* The scrubber's default, because `init` also rewrites the files of older clusters. */
        fputs("data = /var/lib/tercet/backup\nbuckets = dir:/var/lib/tercet/scrubber/buckets\n", f);
    }
}

/* ---- files */

static bool copy_authority(const char *from, const char *to) {
    char path[PATH_BYTES], text[16384];
    snprintf(path, sizeof path, "%s/ca.crt", from);
    FILE *in = fopen(path, "re"), *out = in ? create(to, "ca.crt") : NULL;
    size_t len = out ? fread(text, 1, sizeof text, in) : 0;
    bool done = len > 0 && fwrite(text, 1, len, out) == len;
    if (in)
        (void)fclose(in);
    return out && fclose(out) == 0 && done;
}

static bool write_machine(const struct plan *p, size_t at) {
    const struct machine *m = &p->machines[at];
    char folder[PATH_BYTES / 2];
    snprintf(folder, sizeof folder, "%s/%s", p->folder, m->host);
    if (!local_make_dirs(folder))
        return false;
    tc_err err = certificates_node(p->folder, folder, m->host);
    if (err != TC_OK) {
        fprintf(stderr, "tercet init: no certificate for %s: %s\n", m->host, tc_err_text(err));
        return false;
    }
    FILE *f = copy_authority(p->folder, folder) ? create(folder, "credentials") : NULL;
    if (f == NULL)
        return false;
    fprintf(f, "%s:%s\n", p->access_key, p->secret_key);
    if (fclose(f) != 0 || (f = create(folder, "tercet.conf")) == NULL)
        return false;
    head(f, p, at);
    sections(f, p, at);
    return fclose(f) == 0;
}

static void tell(const struct plan *p) {
    printf(p->known < p->count ? "On each machine, with the package installed:\n\n" : "");
    for (size_t i = p->known; i < p->count; i++) {
        const char *host = p->machines[i].host;
        printf("  tar c -C %s/%s --owner=root --group=tercet --mode=g+r . | ssh root@%s tar x -C "
               "/etc/tercet\n"
               "  ssh root@%s systemctl enable --now tercet@storage tercet@router "
               "tercet@canary%s%s\n",
               p->folder, host, host, host,
               is_core(p, i) ? " tercet@memds tercet@gac tercet@autoadmin" : "",
               i == 0 ? " tercet@archiver tercet@scrubber tercet@backup" : "");
    }
    if (p->known > 0)
        printf(
            "\nThe other machines' files have new lists of addresses. Copy them, too, and restart "
            "their daemons one\nby one when you like: until then they go on with those they "
            "know.\n");
    printf("\nThen, from anywhere:\n\n"
           "  export AWS_CA_BUNDLE=%s/ca.crt AWS_DEFAULT_REGION=us-east-1\n"
           "  export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s\n"
           "  aws dynamodb list-tables --endpoint-url https://%s:%d\n",
           p->folder, p->access_key, p->secret_key, p->machines[0].host, PORT_HTTP);
}

/* The archive of a directory lives on the first machine. */
static bool remove_machine(struct plan *p, const char *host) {
    size_t at = 0;
    while (at < p->count && strcmp(p->machines[at].host, host) != 0)
        at++;
    if (at == p->count || (at == 0 && strncmp(p->archive, "dir:", 4) == 0)) {
        fprintf(stderr,
                at == 0 ? "tercet init: %s keeps the archive: give its address to the machine that "
                          "takes its place\n"
                        : "tercet init: no machine %s\n",
                host);
        return false;
    }
    memmove(&p->machines[at], &p->machines[at + 1], (--p->count - at) * sizeof p->machines[0]);
    return true;
}

static bool parse(int argc, char **argv, struct plan *p) {
    const char *cluster = NULL, *archive = NULL, *gone = NULL, *machines[INIT_MACHINES_MAX];
    size_t count = 0;
    for (int i = 0; i < argc; i++) {
        if (ctl_option(argc, argv, &i, "--cluster", &cluster) ||
            ctl_option(argc, argv, &i, "--archive", &archive) ||
            ctl_option(argc, argv, &i, "--remove", &gone))
            continue;
        if (argv[i][0] == '-' || count == INIT_MACHINES_MAX) {
            fprintf(stderr, "tercet init: what is '%s'?\n\n%s", argv[i], usage);
            return false;
        }
        if (p->folder == NULL)
            p->folder = argv[i];
        else
            machines[count++] = argv[i];
    }
    if (p->folder == NULL || !load(p))
        return false;
    if (gone && !remove_machine(p, gone))
        return false;
    p->known = p->count;
    if (cluster && !is_name(cluster, strlen(cluster), NAME_BYTES)) {
        fprintf(stderr, "tercet init: --cluster takes letters, digits and - . _\n");
        return false;
    }
    if (cluster)
        snprintf(p->cluster, sizeof p->cluster, "%s", cluster);
    if (archive)
        snprintf(p->archive, sizeof p->archive, "%s", archive);
    for (size_t i = 0; i < count; i++)
        if (!add_machine(p, machines[i], 0))
            return false;
    return true;
}

int ctl_init(int argc, char **argv) {
    struct plan p = {.cluster = "tercet", .archive = "dir:/var/lib/tercet/archive"};
    if (argc < 1 || ctl_help_asked(argc, argv)) {
        fputs(usage, argc < 1 ? stderr : stdout);
        return argc < 1 ? 2 : 0;
    }
    if (!parse(argc, argv, &p))
        return 2;
    if (zones_before(&p, p.count) < 3) {
        fprintf(stderr, "tercet init: name machines in three zones at least, like a=10.0.0.1 "
                        "b=10.0.0.2 c=10.0.0.3: no two copies of an item share one\n");
        return 2;
    }
    mode_t before = umask(077);
    bool done = local_make_dirs(p.folder) && make_keys(&p);
    if (done && certificates_authority(p.folder, p.cluster) != TC_OK)
        done = false;
    for (size_t i = 0; done && i < p.count; i++)
        done = write_machine(&p, i);
    done = done && save(&p);
    (void)umask(before);
    if (!done) {
        fprintf(stderr, "tercet init: %s could not be written\n", p.folder);
        return 1;
    }
    tell(&p);
    return 0;
}
