#include "base/assert.h"
#include "base/map.h"
#include "base/sort.h"
#include "iam/iam_private.h"

#include <ctype.h>

/* A sorted index. The keys belong to the entities. */
struct slot {
    struct tc_slice key;
    struct iam_entity *entity;
};

struct index {
    struct slot *slots;
    size_t count;
};

/* The first indexes, one for each kind, are by sort key. */
enum {
    BY_ID = IAM_KIND_COUNT, /* holds the references to the entities */
    BY_ACCESS_KEY,
    INDEX_COUNT,
};

struct iam_account {
    int refs; /* atomic */
    struct index indexes[INDEX_COUNT];
    struct iam_entities lists[IAM_KIND_COUNT];
    struct tc_arena arena;
};

/* The difference between two snapshots. */
struct delta {
    struct tc_map replaced;           /* the ids of all changed records */
    struct tc_buf added[INDEX_COUNT]; /* unsorted arrays of struct slot */
};

static int compare_slots(const void *a, const void *b) {
    return tc_slice_cmp(((const struct slot *)a)->key, ((const struct slot *)b)->key);
}

static struct index added_slots(const struct delta *d, size_t which) {
    return (struct index){(void *)d->added[which].data, d->added[which].len / sizeof(struct slot)};
}

static void add_slot(struct delta *d, size_t which, struct tc_slice key, struct iam_entity *e) {
    tc_buf_append(&d->added[which], &(struct slot){key, e}, sizeof(struct slot));
}

/* The delta takes over the caller's reference. */
static void delta_add(struct delta *d, struct iam_entity *e) {
    add_slot(d, BY_ID, tc_slice_str(e->record->id), e);
    add_slot(d, e->kind, tc_slice_str(e->sort_key), e);
    for (size_t i = 0; i < e->key_count; i++)
        add_slot(d, BY_ACCESS_KEY, e->keys[i].id, e);
}

static tc_err delta_load(struct delta *d, const struct iam_record *records, size_t count,
                         const struct crypto_ring *ring) {
    while (count > 0) {
        const struct iam_record *record = &records[--count];
        bool is_superseded = tc_map_put(&d->replaced, record->name, d) != NULL;
        if (is_superseded || record->data.len == 0)
            continue;
        struct iam_entity *e;
        TC_TRY(iam__entity_load(record->data, ring, &e));
        delta_add(d, e);
        if (!tc_slice_eq(record->name, tc_slice_str(e->record->id)))
            return TC_ECORRUPT;
    }
    return TC_OK;
}

static void unref_entities(struct index by_id) {
    for (size_t i = 0; i < by_id.count; i++)
        iam__entity_unref(by_id.slots[i].entity);
}

static void delta_deinit(struct delta *d) {
    unref_entities(added_slots(d, BY_ID));
    for (size_t i = 0; i < INDEX_COUNT; i++)
        tc_buf_deinit(&d->added[i]);
    tc_map_deinit(&d->replaced);
}

/* Merge the slots of `old` that were not replaced with the added ones. Return false if a key is
 * repeated. */
static bool merge(struct index old, struct index added, const struct tc_map *replaced,
                  struct tc_arena *arena, struct index *ret_index) {
    tc_sort(added.slots, added.count, sizeof *added.slots, compare_slots);
    struct slot *slots = tc_arena_calloc(arena, old.count + added.count + 1, sizeof *slots);
    size_t count = 0;
    for (size_t o = 0, a = 0; o < old.count || a < added.count;) {
        bool is_old = a == added.count ||
                      (o < old.count && compare_slots(&old.slots[o], &added.slots[a]) < 0);
        struct slot next = is_old ? old.slots[o++] : added.slots[a++];
        if (is_old && tc_map_get(replaced, tc_slice(next.entity->record->id, IAM_ID_CHARS)))
            continue;
        if (count > 0 && compare_slots(&slots[count - 1], &next) == 0)
            return false;
        slots[count++] = next;
    }
    *ret_index = (struct index){slots, count};
    return true;
}

static struct iam_entities list_entities(struct index index, struct tc_arena *arena) {
    const struct iam_entity **items = tc_arena_calloc(arena, index.count, sizeof(void *));
    for (size_t i = 0; i < index.count; i++)
        items[i] = index.slots[i].entity;
    return (struct iam_entities){items, index.count};
}

static tc_err build(const struct iam_account *base, struct delta *d,
                    struct iam_account **ret_account) {
    struct tc_arena arena = {0};
    struct iam_account *a = tc_arena_calloc(&arena, 1, sizeof *a);
    for (size_t i = 0; i < INDEX_COUNT; i++) {
        if (!merge(base->indexes[i], added_slots(d, i), &d->replaced, &arena, &a->indexes[i])) {
            tc_arena_deinit(&arena);
            return TC_ECORRUPT;
        }
    }
    size_t listed = 0;
    for (size_t kind = 0; kind < IAM_KIND_COUNT; kind++) {
        a->lists[kind] = list_entities(a->indexes[kind], &arena);
        listed += a->lists[kind].count;
    }
    TC_ASSERT(listed == a->indexes[BY_ID].count);
    for (size_t i = 0; i < a->indexes[BY_ID].count; i++)
        iam__entity_ref(a->indexes[BY_ID].slots[i].entity);
    a->refs = 1;
    a->arena = arena;
    *ret_account = a;
    return TC_OK;
}

struct iam_account *iam_account_new(void) {
    struct delta d = {0};
    for (size_t i = 0; i < iam__aws_policy_count; i++)
        delta_add(&d, iam__aws_policy(i));
    struct iam_account *account;
    tc_err err = build(&(struct iam_account){0}, &d, &account);
    TC_ASSERT(err == TC_OK);
    delta_deinit(&d);
    return account;
}

tc_err iam_account_apply(const struct iam_account *base, const struct iam_record *records,
                         size_t count, const struct crypto_ring *ring,
                         struct iam_account **ret_account) {
    struct delta d = {0};
    tc_err err = delta_load(&d, records, count, ring);
    if (err == TC_OK)
        err = build(base, &d, ret_account);
    delta_deinit(&d);
    return err;
}

size_t iam_account_locked_keys(const struct iam_account *account) {
    struct iam_entities users = account->lists[IAM_USER];
    size_t count = 0;
    for (size_t i = 0; i < users.count; i++)
        for (size_t k = 0; k < users.items[i]->key_count; k++)
            count += users.items[i]->keys[k].secret.len == 0;
    return count;
}

struct iam_account *iam_account_ref(struct iam_account *account) {
    const int refs = __atomic_add_fetch(&account->refs, 1, __ATOMIC_RELAXED);
    TC_ASSERT(refs > 1);
    return account;
}

void iam_account_unref(struct iam_account *account) {
    if (!account || __atomic_sub_fetch(&account->refs, 1, __ATOMIC_ACQ_REL) > 0)
        return;
    unref_entities(account->indexes[BY_ID]);
    struct tc_arena arena = account->arena;
    tc_arena_deinit(&arena);
}

static const struct iam_entity *find(const struct index *index, struct tc_slice key) {
    const struct slot *slot = tc_search(&(struct slot){.key = key}, index->slots, index->count,
                                        sizeof *slot, compare_slots);
    return slot ? slot->entity : NULL;
}

const struct iam_entity *iam_find_id(const struct iam_account *account, struct tc_slice id) {
    return find(&account->indexes[BY_ID], id);
}

static const struct iam_entity *find_name(const struct index *index, struct tc_slice name,
                                          bool is_aws_managed) {
    uint8_t key[IAM__NAME_BYTES_MAX + sizeof IAM__AWS_SUFFIX];
    if (name.len > IAM__NAME_BYTES_MAX)
        return NULL;
    for (size_t i = 0; i < name.len; i++)
        key[i] = (uint8_t)tolower(name.data[i]);
    memcpy(key + name.len, IAM__AWS_SUFFIX, sizeof IAM__AWS_SUFFIX);
    return find(index, tc_slice(key, name.len + (is_aws_managed ? strlen(IAM__AWS_SUFFIX) : 0)));
}

const struct iam_entity *iam_find_name(const struct iam_account *account, enum iam_kind kind,
                                       struct tc_slice name) {
    return find_name(&account->indexes[kind], name, /* is_aws_managed= */ false);
}

const struct iam_entity *iam_find_arn(const struct iam_account *account, enum iam_kind kind,
                                      struct tc_slice arn) {
    /* A provider has no path, but its name may contain slashes. */
    struct tc_slice name = arn;
    do
        tc_slice_cut(&name, '/');
    while (kind != IAM_PROVIDER && name.len > 0 && memchr(name.data, '/', name.len));
    const struct iam_entity *e = find_name(
        &account->indexes[kind], name, tc_slice_has_prefix(arn, TC_SLICE_LIT(IAM_AWS_ARN_PREFIX)));
    return e && tc_slice_eq(tc_slice_str(e->arn), arn) ? e : NULL;
}

const struct iam_key *iam_find_key(const struct iam_account *account, struct tc_slice key_id) {
    const struct iam_entity *user = find(&account->indexes[BY_ACCESS_KEY], key_id);
    for (size_t i = 0; user && i < user->key_count; i++)
        if (tc_slice_eq(user->keys[i].id, key_id))
            return &user->keys[i];
    return NULL;
}

struct iam_entities iam_list(const struct iam_account *account, enum iam_kind kind) {
    return account->lists[kind];
}
