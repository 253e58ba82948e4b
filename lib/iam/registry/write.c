/* Commits changes to the registry, and deletes the pages that no reader needs. */
#include "iam/registry/registry_private.h"

#include "base/assert.h"
#include "base/probe.h"
#include "proto/arena.h"

/* The next version, while it is being built. */
struct draft {
    struct tc_arena arena;
    Tercet__Pb__IdentityHead *head;
    Tercet__Pb__IdentityCommit *commit; /* its entry in head->recent */
    uint64_t expired_page;              /* from the entry that left head->recent, or 0 */
};

static void draft_init(struct draft *d, const Tercet__Pb__IdentityHead *head,
                       struct crypto_random *random) {
    uint32_t token;
    crypto_random_fill(random, &token, sizeof token);
    *d = (struct draft){0};
    Tercet__Pb__IdentityHead *h = d->head = proto_arena_copy(&d->arena, &head->base);
    /* The token is even, because a change may write a second page whose id is the version + 1. */
    h->version = (uint64_t)(registry_change_count(h->version) + 1) << 32 | (token & ~1U);
    if (h->n_recent == REGISTRY_RECENT_MAX) {
        d->expired_page = h->recent[0]->retired_page;
        h->recent++;
        h->n_recent--;
    }
    d->commit = proto_arena_new(&d->arena, &tercet__pb__identity_commit__descriptor);
    d->commit->version = h->version;
    h->recent = proto_arena_grow(&d->arena, h->recent, h->n_recent, sizeof(void *));
    h->recent[h->n_recent++] = d->commit;
}

/* ---- unused pages */

static void delete_page(struct registry *r, struct tc_slice name) {
    /* If this fails, a later sweep deletes the page. */
    TC_IGNORE(r->tables.remove(r->tables.user, SYSTEM_KIND_IAM, name, REGISTRY__PAGE_REVISION));
}

static void add_name(struct tc_map *names, uint64_t page_id) {
    char name[REGISTRY__PAGE_NAME_BYTES];
    (void)tc_map_put(names, registry__page_name(page_id, name), names);
}

/* Delete the pages of changes that failed. Only a page with a higher change count than the head's
 * can still be committed. */
static void sweep(struct registry *r) {
    char text[REGISTRY__PAGE_NAME_BYTES];
    const struct tc_slice last = registry__page_name(r->head->version | UINT32_MAX, text);
    struct tc_map needed = {0};
    struct tc_arena arena = {0};
    struct catalog_records pages = {0};
    for (size_t i = 0; i < r->head->n_pages; i++)
        add_name(&needed, r->head->pages[i]);
    for (size_t i = 0; i < r->head->n_recent; i++)
        add_name(&needed, r->head->recent[i]->retired_page);
    /* A part of the list is useful too. */
    TC_IGNORE(r->tables.read(r->tables.user, SYSTEM_KIND_IAM, "", "", &arena, &pages));
    for (size_t i = 0; i < pages.count; i++) {
        const struct tc_slice name = pages.at[i].name;
        if (tc_slice_cmp(name, last) <= 0 && !tc_map_get(&needed, name))
            delete_page(r, name);
    }
    tc_arena_deinit(&arena);
    tc_map_deinit(&needed);
}

static void delete_unused_pages(struct registry *r, const struct draft *committed) {
    char name[REGISTRY__PAGE_NAME_BYTES];
    if (committed->expired_page != 0)
        delete_page(r, registry__page_name(committed->expired_page, name));
    if (registry_change_count(committed->head->version) % REGISTRY_SWEEP_CHANGES == 0)
        sweep(r);
}

/* ---- the head */

/* Find out whether the write of a head took effect, although it reported an error. */
static tc_err resolve_outcome(struct registry *r, uint64_t version) {
    if (registry_refresh(r) != TC_OK)
        return TC_EUNKNOWN;
    for (size_t i = 0; i < r->head->n_recent; i++) {
        const uint64_t winner = r->head->recent[i]->version;
        if (registry_change_count(winner) != registry_change_count(version))
            continue;
        TC_PROBE("identity outcome resolved");
        return winner == version ? TC_OK : TC_ESTALE;
    }
    return TC_EUNKNOWN;
}

static struct system_record head_record(const struct draft *d, struct tc_arena *arena) {
    return (struct system_record){.kind = TC_SLICE_LIT(SYSTEM_KIND_IDENTITY),
                                  .name = TC_SLICE_LIT(REGISTRY_HEAD_NAME),
                                  .version = d->head->version,
                                  .data = proto_arena_pack(arena, &d->head->base)};
}

static tc_err commit(struct registry *r, struct draft *d) {
    const struct system_record record = head_record(d, &d->arena);
    if (record.data.len > REGISTRY_ITEM_BYTES_MAX || record.version <= r->head->version)
        return TC_ELIMIT;
    const tc_err err = r->tables.write(r->tables.user, &record, r->head->version);
    if (err == TC_ESTALE)
        return err;
    if (err != TC_OK)
        return resolve_outcome(r, record.version);
    registry__adopt(r, (Tercet__Pb__IdentityHead *)proto_dup(&d->head->base));
    return TC_OK;
}

tc_err registry_put_ring(struct registry *r, struct tc_slice wrapped) {
    return registry_put_rotated_ring(r, wrapped, NULL);
}

tc_err registry_put_rotated_ring(struct registry *r, struct tc_slice wrapped,
                                 const Tercet__Pb__IdentityRetirement *retirement) {
    struct draft d;
    TC_ASSERT(wrapped.len > 0);
    draft_init(&d, r->head, r->random);
    Tercet__Pb__IdentityHead *h = d.head;
    h->ring = proto_bytes(wrapped);
    if (retirement) {
        h->retirements =
            proto_arena_grow(&d.arena, h->retirements, h->n_retirements, sizeof(void *));
        h->retirements[h->n_retirements++] = proto_arena_copy(&d.arena, &retirement->base);
    }
    const tc_err err = commit(r, &d);
    tc_arena_deinit(&d.arena);
    return err;
}

struct system_record registry_head_with_ring(const Tercet__Pb__IdentityHead *head,
                                             const Tercet__Pb__IdentityHead *newest,
                                             struct crypto_random *random, struct tc_arena *arena) {
    struct draft d;
    draft_init(&d, head, random);
    d.head->ring = newest->ring;
    d.head->retirements = newest->retirements;
    d.head->n_retirements = newest->n_retirements;
    const struct system_record record = head_record(&d, arena);
    tc_arena_deinit(&d.arena);
    return record;
}

/* ---- pages */

/* Where a record is, or where it should go. */
struct place {
    const Tercet__Pb__IdentityPage *page; /* NULL: a new page */
    size_t old_bytes;                     /* of the record's present data */
    size_t total_bytes;                   /* of all pages */
};

static struct place find_place(const struct registry *r, struct tc_slice name, size_t bytes) {
    struct place place = {0};
    for (size_t i = 0; i < r->head->n_pages; i++) {
        const Tercet__Pb__IdentityPage *page = registry_page(r, i);
        const size_t page_bytes = protobuf_c_message_get_packed_size(&page->base);
        place.total_bytes += page_bytes;
        if (place.page == NULL && page_bytes + bytes <= REGISTRY_PAGE_BYTES)
            place.page = page;
        for (size_t k = 0; k < page->n_records; k++)
            if (tc_slice_eq(proto_slice(page->records[k]->name), name)) {
                place.page = page;
                place.old_bytes = page->records[k]->data.len;
            }
    }
    return place;
}

/* Take a page out of the draft, and give `successor` its records except the named one. */
static void retire_page(struct draft *d, const Tercet__Pb__IdentityPage *page, struct tc_slice name,
                        Tercet__Pb__IdentityPage *successor) {
    size_t kept = 0;
    for (size_t i = 0; i < d->head->n_pages; i++)
        if (d->head->pages[i] != page->id)
            d->head->pages[kept++] = d->head->pages[i];
    d->head->n_pages = kept;
    d->commit->retired_page = page->id;
    for (size_t i = 0; i < page->n_records; i++)
        if (!tc_slice_eq(proto_slice(page->records[i]->name), name))
            successor->records[successor->n_records++] = page->records[i];
}

/* Write a page, unless it is empty, and add it to the draft. */
static tc_err write_page(struct registry *r, struct draft *d,
                         const Tercet__Pb__IdentityPage *page) {
    char name[REGISTRY__PAGE_NAME_BYTES];
    if (page->n_records == 0)
        return TC_OK;
    const struct system_record record = {.kind = TC_SLICE_LIT(SYSTEM_KIND_IAM),
                                         .name = registry__page_name(page->id, name),
                                         .version = REGISTRY__PAGE_REVISION,
                                         .data = proto_arena_pack(&d->arena, &page->base)};
    if (record.data.len > REGISTRY_ITEM_BYTES_MAX)
        return TC_ELIMIT;
    if (r->tables.write(r->tables.user, &record, /* expected= */ 0) != TC_OK)
        return TC_EUNAVAILABLE; /* no head refers to the page, so its outcome does not matter */
    d->head->pages = proto_arena_grow(&d->arena, d->head->pages, d->head->n_pages, sizeof page->id);
    d->head->pages[d->head->n_pages++] = page->id;
    return registry__add_page(r, record.data);
}

static tc_err write_record(struct registry *r, struct draft *d,
                           Tercet__Pb__IdentityRecord *record) {
    const size_t bytes = record->data.len;
    const struct place place = find_place(r, proto_slice(record->name), bytes);
    if (bytes > place.old_bytes && place.total_bytes - place.old_bytes + bytes > REGISTRY_BYTES_MAX)
        return TC_ELIMIT;
    Tercet__Pb__IdentityPage page = TERCET__PB__IDENTITY_PAGE__INIT;
    page.id = d->head->version;
    page.records =
        tc_arena_calloc(&d->arena, place.page ? place.page->n_records + 1 : 1, sizeof(void *));
    if (place.page)
        retire_page(d, place.page, proto_slice(record->name), &page);
    if (protobuf_c_message_get_packed_size(&page.base) + bytes > 2 * (size_t)REGISTRY_PAGE_BYTES) {
        TC_PROBE("identity record outgrew its page");
        TC_TRY(write_page(r, d, &page));
        page.id++;
        page.n_records = 0;
    }
    if (bytes > 0)
        page.records[page.n_records++] = record;
    return write_page(r, d, &page);
}

tc_err registry_put(struct registry *r, struct tc_slice name, struct tc_slice data) {
    Tercet__Pb__IdentityRecord record = TERCET__PB__IDENTITY_RECORD__INIT;
    struct draft d;
    TC_ASSERT(name.len > 0);
    record.name = proto_bytes(name);
    record.data = proto_bytes(data);
    draft_init(&d, r->head, r->random);
    tc_err err = write_record(r, &d, &record);
    if (err == TC_OK)
        err = commit(r, &d);
    if (err == TC_OK)
        delete_unused_pages(r, &d);
    tc_arena_deinit(&d.arena);
    return err;
}
