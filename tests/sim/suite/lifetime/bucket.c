/* The bucket of exports and imports, in memory. It replaces the daemons' bucket directory, which
 * would be on the real file system, and fails during an outage of the object store. */
#include "base/assert.h"
#include "sim/suite/suite.h"
#include "transfer/io/place.h"

#include <stdlib.h>
#include <string.h>

#define REQUEST_NS (20 * SUITE_MS)

struct object {
    struct object *next; /* by name */
    char *name;
    struct tc_buf bytes;
};

static struct object *objects;

static tc_err request(struct transfer_place *p) {
    suite_sleep(REQUEST_NS);
    p->transient = suite_now->now_ns < suite_now->archive_down_until_ns;
    return p->transient ? TC_EUNAVAILABLE : TC_OK;
}

/* The link to the first object whose name is not below this one. */
static struct object **seek(const char *name) {
    struct object **link = &objects;
    while (*link && strcmp((*link)->name, name) < 0)
        link = &(*link)->next;
    return link;
}

static struct object *find(const char *name) {
    struct object *o = *seek(name);
    return o && strcmp(o->name, name) == 0 ? o : NULL;
}

static tc_err list(struct transfer_place *p, const char *prefix, transfer_place_visit *visit,
                   void *user) {
    TC_TRY(request(p));
    for (struct object *o = *seek(prefix); o && !strncmp(o->name, prefix, strlen(prefix));
         o = o->next)
        visit(user, o->name, o->bytes.len);
    return TC_OK;
}

static tc_err size(struct transfer_place *p, const char *name, uint64_t *ret_bytes) {
    TC_TRY(request(p));
    const struct object *o = find(name);
    if (o == NULL)
        return TC_ENOTFOUND;
    *ret_bytes = o->bytes.len;
    return TC_OK;
}

static tc_err read_range(struct transfer_place *p, const char *name, uint64_t offset, size_t len,
                         struct tc_buf *out) {
    uint64_t bytes = 0;
    TC_TRY(size(p, name, &bytes));
    if (offset < bytes)
        tc_buf_append(out, find(name)->bytes.data + offset,
                      len < bytes - offset ? len : bytes - offset);
    return TC_OK;
}

static tc_err write_object(struct transfer_place *p, const char *name, struct tc_slice bytes) {
    TC_TRY(request(p));
    struct object *o = find(name), **link = seek(name);
    if (o == NULL) {
        o = calloc(1, sizeof *o);
        TC_ASSERT(o != NULL);
        *o = (struct object){.next = *link, .name = strdup(name)};
        TC_ASSERT(o->name != NULL);
        *link = o;
    }
    tc_buf_clear(&o->bytes);
    tc_buf_append_slice(&o->bytes, bytes);
    return TC_OK;
}

static tc_err remove_object(struct transfer_place *p, const char *name) {
    TC_TRY(request(p));
    struct object *o = find(name);
    if (o) {
        *seek(name) = o->next;
        tc_buf_deinit(&o->bytes);
        free(o->name);
        free(o);
    }
    return TC_OK;
}

static const char *why(struct transfer_place *p) {
    (void)p;
    return "";
}

static void close_place(struct transfer_place *p) {
    (void)p;
}

tc_err __wrap_transfer_place_dir(const char *path, bool create, struct transfer_place **ret_place);

tc_err __wrap_transfer_place_dir(const char *path, bool create, struct transfer_place **ret_place) {
    static const struct transfer_place_ops ops = {.list = list,
                                                  .size = size,
                                                  .read = read_range,
                                                  .write = write_object,
                                                  .remove = remove_object,
                                                  .why = why,
                                                  .free = close_place};
    static struct transfer_place place = {.ops = &ops};
    (void)path, (void)create;
    *ret_place = &place;
    return TC_OK;
}
