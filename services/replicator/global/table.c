#include "replicator/global/table.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <stdio.h>

struct global_table *global__table(struct global_service *s, const char *name) {
    struct global_table *table = tc_map_get(&s->tables, tc_slice_str(name));
    if (table)
        return table;
    table = tc_calloc(1, sizeof *table);
    TC_ASSERT(strlen(name) < sizeof table->name);
    table->service = s;
    (void)snprintf(table->name, sizeof table->name, "%s", name);
    tc_map_put(&s->tables, tc_slice_str(name), table);
    table->due_ms = UINT64_MAX;
    global__table_reassign(table);
    return table;
}

void global__table_free(struct global_table *table) {
    global__table_close_links(table);
    global__table_set_descriptor(table, NULL);
    global__table_set_progress(table, NULL);
    tc_map_del(&table->service->tables, tc_slice_str(table->name));
    free(table);
}

void global__table_close_links(struct global_table *table) {
    while (table->link_count > 0)
        global_link_close(table->links[--table->link_count].link);
}

void global__table_set_descriptor(struct global_table *table,
                                  const Tercet__Pb__TableDescriptor *d) {
    tercet__pb__table_descriptor__free_unpacked(table->descriptor, NULL);
    table->descriptor = d ? (Tercet__Pb__TableDescriptor *)proto_dup(&d->base) : NULL;
}

void global__table_set_progress(struct global_table *table, const Tercet__Pb__GlobalProgress *p) {
    tercet__pb__global_progress__free_unpacked(table->progress, NULL);
    table->progress = p ? (Tercet__Pb__GlobalProgress *)proto_dup(&p->base) : NULL;
}

void global__table_refresh(struct global_table *table) {
    const struct global_service *s = table->service;
    const uint64_t now_ms = global__mono_ms(s);
    if (table->due_ms <= now_ms)
        return;
    table->due_ms = now_ms;
    s->env.wake_maintain(s->env.user);
}

void global__table_reassign(struct global_table *table) {
    table->reassigned = true;
    global__table_refresh(table);
}

void global__table_wake(struct global_table *table) {
    table->urgent = true;
    table->pause_ms = 0;
    global__table_refresh(table);
}

void global__table_announce(struct global_table *table) {
    table->announce = true;
    global__table_wake(table);
}
