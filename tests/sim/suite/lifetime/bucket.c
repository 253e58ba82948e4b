/* The bucket of exports and imports, in memory. It replaces the daemons' bucket directory, which
 * would be on the real file system, and fails during an outage of the object store. */
#include "base/assert.h"
#include "sim/suite/lifetime/world.h"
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

static tc_err simulate_request(struct transfer_place *p) {
    suite_sleep(REQUEST_NS);
    p->transient = suite_current->now_ns < suite_here()->archive_down_until_ns;
    return p->transient ? TC_EUNAVAILABLE : TC_OK;
}

/* The link to the first object whose name is not below this one. */
static struct object **seek_object(const char *name) {
    struct object **link = &objects;
    while (*link && strcmp((*link)->name, name) < 0)
        link = &(*link)->next;
    return link;
}

static struct object *find_object(const char *name) {
    struct object *o = *seek_object(name);
    return o && strcmp(o->name, name) == 0 ? o : NULL;
}

static tc_err list_objects(struct transfer_place *p, const char *prefix,
                           transfer_place_visit *visit, void *user) {
    TC_TRY(simulate_request(p));
    for (struct object *o = *seek_object(prefix); o && !strncmp(o->name, prefix, strlen(prefix));
         o = o->next)
        visit(user, o->name, o->bytes.len);
    return TC_OK;
}

static tc_err get_size(struct transfer_place *p, const char *name, uint64_t *ret_bytes) {
    TC_TRY(simulate_request(p));
    const struct object *o = find_object(name);
    if (o == NULL)
        return TC_ENOTFOUND;
    *ret_bytes = o->bytes.len;
    return TC_OK;
}

static tc_err read_range(struct transfer_place *p, const char *name, uint64_t offset, size_t len,
                         struct tc_buf *out) {
    uint64_t bytes = 0;
    TC_TRY(get_size(p, name, &bytes));
    if (offset < bytes)
        tc_buf_append(out, find_object(name)->bytes.data + offset,
                      len < bytes - offset ? len : bytes - offset);
    return TC_OK;
}

void life_bucket_put(const char *name, struct tc_slice bytes) {
    struct object *o = find_object(name), **link = seek_object(name);
    if (o == NULL) {
        o = calloc(1, sizeof *o);
        TC_ASSERT(o != NULL);
        *o = (struct object){.next = *link, .name = strdup(name)};
        TC_ASSERT(o->name != NULL);
        *link = o;
    }
    tc_buf_clear(&o->bytes);
    tc_buf_append_slice(&o->bytes, bytes);
}

static tc_err write_object(struct transfer_place *p, const char *name, struct tc_slice bytes) {
    TC_TRY(simulate_request(p));
    life_bucket_put(name, bytes);
    return TC_OK;
}

static tc_err remove_object(struct transfer_place *p, const char *name) {
    TC_TRY(simulate_request(p));
    struct object *o = find_object(name);
    if (o) {
        *seek_object(name) = o->next;
        tc_buf_deinit(&o->bytes);
        free(o->name);
        free(o);
    }
    return TC_OK;
}

static const char *last_error(struct transfer_place *p) {
    (void)p;
    return "";
}

static void close_place(struct transfer_place *p) {
    (void)p;
}

tc_err __wrap_transfer_place_dir(const char *path, bool create, struct transfer_place **ret_place);

tc_err __wrap_transfer_place_dir(const char *path, bool create, struct transfer_place **ret_place) {
    static const struct transfer_place_ops ops = {.list = list_objects,
                                                  .size = get_size,
                                                  .read = read_range,
                                                  .write = write_object,
                                                  .remove = remove_object,
                                                  .why = last_error,
                                                  .free = close_place};
    static struct transfer_place place = {.ops = &ops};
    (void)path, (void)create;
    *ret_place = &place;
    return TC_OK;
}
