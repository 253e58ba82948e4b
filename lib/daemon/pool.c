#include "daemon/pool.h"

#include "base/alloc.h"
#include "base/assert.h"

struct pool_thread {
    struct tc_list link;
    struct daemon_pool *pool;
    void *state;
    pthread_t id;
};

void daemon_pool_init(struct daemon_pool *p, const char *name,
                      void (*serve)(void *state, struct tc_list *entry)) {
    *p = (struct daemon_pool){.name = name, .serve = serve};
    daemon_queue_init(&p->queue);
    tc_list_init(&p->threads);
}

void daemon_pool_init_loop(struct daemon_pool *p, const char *name, void (*loop)(void *state)) {
    daemon_pool_init(p, name, /* serve= */ NULL);
    p->loop = loop;
}

static void *run_thread(void *user) {
    const struct pool_thread *t = user;
    struct daemon_pool *p = t->pool;
    if (p->loop)
        p->loop(t->state);
    else
        for (struct tc_list *entry; (entry = daemon_queue_pop(&p->queue, UINT64_MAX)) != NULL;)
            p->serve(t->state, entry);
    return NULL;
}

tc_err daemon_pool_add_thread(struct daemon_pool *p, void *state) {
    struct pool_thread *t = tc_malloc(sizeof *t);
    *t = (struct pool_thread){.pool = p, .state = state};
    if (pthread_create(&t->id, NULL, run_thread, t) != 0) {
        free(t);
        return TC_ENOMEM;
    }
    pthread_setname_np(t->id, p->name);
    tc_list_push_back(&p->threads, &t->link);
    return TC_OK;
}

bool daemon_pool_submit(struct daemon_pool *p, struct tc_list *entry) {
    TC_ASSERT(p->serve != NULL);
    return daemon_queue_push(&p->queue, entry);
}

void daemon_pool_halt(struct daemon_pool *p) {
    daemon_queue_close(&p->queue);
}

void daemon_pool_stop(struct daemon_pool *p) {
    daemon_pool_halt(p);
    for (struct tc_list *link; (link = tc_list_pop_front(&p->threads)) != NULL;) {
        struct pool_thread *t = TC_CONTAINER(link, struct pool_thread, link);
        pthread_join(t->id, NULL);
        free(t);
    }
}
