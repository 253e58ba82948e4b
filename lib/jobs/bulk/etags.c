#include "jobs/bulk/etags.h"

#include "base/assert.h"

struct listing {
    struct bulk_etags *etags;
    const struct transfer_place *place;
};

void bulk_etags_deinit(struct bulk_etags *e) {
    tc_map_deinit(&e->by_name);
    tc_arena_deinit(&e->arena);
}

static char *copy_text(struct bulk_etags *e, const char *text) {
    char *copy = tc_arena_calloc(&e->arena, strlen(text) + 1, 1);
    TC_ASSERT(copy != NULL);
    return memcpy(copy, text, strlen(text) + 1);
}

/* Exclude hidden files, and whatever exports, imports and bulk operations write. */
static bool may_hold_items(const char *name, uint64_t bytes) {
    const char *slash = strrchr(name, '/'), *last = slash ? slash + 1 : name;
    return bytes > 0 && last[0] != '.' && !strstr(name, TRANSFER_FOLDER) &&
           !tc_slice_has_prefix(tc_slice_str(last), TC_SLICE_LIT("manifest-")) &&
           !strstr(last, TRANSFER_STATE_SUFFIX) && !strstr(last, TRANSFER_BAD_SUFFIX);
}

static void visit_object(void *user, const char *name, uint64_t bytes) {
    const struct listing *l = user;
    struct bulk_etags *e = l->etags;
    const bool is_input = tc_map_get(&e->by_name, tc_slice_str(name)) != NULL;
    if (is_input && l->place->listed_etag)
        (void)tc_map_put(&e->by_name, tc_slice_str(name), copy_text(e, l->place->listed_etag));
    if (!is_input && e->left_out == NULL && may_hold_items(name, bytes))
        e->left_out = copy_text(e, name);
}

tc_err bulk_etags_read(struct bulk_etags *e, struct transfer_place *place, const char *prefix,
                       const struct transfer_found *found) {
    char *unknown = copy_text(e, "");
    for (size_t i = 0; i < found->count; i++)
        (void)tc_map_put(&e->by_name, tc_slice_str(transfer_found_name(found, i)), unknown);
    return transfer_place_list(place, prefix, visit_object, &(struct listing){e, place});
}

const char *bulk_etags_get(const struct bulk_etags *e, const char *name) {
    const char *etag = tc_map_get(&e->by_name, tc_slice_str(name));
    return etag ? etag : "";
}
