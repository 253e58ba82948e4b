#include "router/identity/fair_queue.h"

#include "daemon/queue.h"

void fair_queue_init(struct fair_queue *q) {
    *q = (struct fair_queue){0};
    pthread_mutex_init(&q->lock, NULL);
    daemon_cond_init(&q->changed);
    tc_list_init(&q->entries);
}

void fair_queue_deinit(struct fair_queue *q) {
    pthread_cond_destroy(&q->changed);
    pthread_mutex_destroy(&q->lock);
}

static struct fair_entry *entry_of(struct tc_list *link) {
    return (struct fair_entry *)(void *)link;
}

static tc_err insert(struct fair_queue *q, struct fair_entry *entry, struct tc_slice client) {
    size_t count = 0, own_count = 0;
    *entry = (struct fair_entry){.client = client, .round = q->round + 1};
    for (struct tc_list *at = q->entries.next; at != &q->entries; at = at->next, count++) {
        if (tc_slice_eq(entry_of(at)->client, client)) {
            entry->round = entry_of(at)->round + 1;
            own_count++;
        }
    }
    if (count >= (own_count < FAIR_QUEUE_RESERVED ? FAIR_QUEUE_ENTRIES_MAX : FAIR_QUEUE_SHARED_MAX))
        return TC_EBUSY;
    struct tc_list *later = q->entries.next;
    while (later != &q->entries && entry_of(later)->round <= entry->round)
        later = later->next;
    tc_list_push_back(later, &entry->link); /* in a ring, the back is just before `later` */
    pthread_cond_signal(&q->changed);
    return TC_OK;
}

tc_err fair_queue_push(struct fair_queue *q, struct fair_entry *entry, struct tc_slice client) {
    pthread_mutex_lock(&q->lock);
    const tc_err err = q->is_closed ? TC_EUNAVAILABLE : insert(q, entry, client);
    pthread_mutex_unlock(&q->lock);
    return err;
}

struct fair_entry *fair_queue_pop(struct fair_queue *q, uint64_t until_ms) {
    pthread_mutex_lock(&q->lock);
    while (tc_list_empty(&q->entries) && !q->is_closed &&
           daemon_cond_wait(&q->changed, &q->lock, until_ms)) {
    }
    struct fair_entry *entry = entry_of(tc_list_pop_front(&q->entries));
    if (entry)
        q->round = entry->round;
    pthread_mutex_unlock(&q->lock);
    return entry;
}

void fair_queue_close(struct fair_queue *q) {
    pthread_mutex_lock(&q->lock);
    q->is_closed = true;
    pthread_cond_broadcast(&q->changed);
    pthread_mutex_unlock(&q->lock);
}
