/* The address book of stores. Storage nodes whose addresses have changed, possibly all at once, use
 * it to find each other. */
#include "memds/shell_private.h"

#include "engine/addrbook/exchange.h"
#include "proto/methods.h"
#include "rpc/unary.h"

#define SECOND_NS UINT64_C(1000000000)

/* Runs on an RPC thread; s->lock guards the address book. */
void shell__addresses(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct shell *s = user;
    struct tc_buf out = {0};
    Tercet__Pb__AddressBook *asked =
        tercet__pb__address_book__unpack(NULL, payload.len, payload.data);
    if (asked) {
        (void)pthread_mutex_lock(&s->lock);
        addrbook_handle_request(&s->addresses, asked, daemon_now_ns(), &out);
        (void)pthread_mutex_unlock(&s->lock);
        tercet__pb__address_book__free_unpacked(asked, NULL);
    }
    rpc_call_reply(call, asked ? TC_OK : TC_EINVAL, tc_buf_slice(&out));
    tc_buf_deinit(&out);
}

static void merge_address_book(struct shell *s, const Tercet__Pb__AddressBook *book) {
    const uint64_t now_ns = daemon_now_ns();
    struct addrbook_place place;
    for (size_t i = 0; i < book->n_stores; i++) {
        /* Ages are sent rounded down to seconds. Round up here, or peers could keep a stopped
         * store's entry fresh by exchanging it. */
        const uint64_t spoke_ns = addrbook_last_heard_ns(book->stores[i], now_ns - SECOND_NS);
        if (addrbook_decode_place(book->stores[i], &place))
            (void)addrbook_reported(&s->addresses, &place, spoke_ns, now_ns);
    }
}

/* Runs on an RPC thread. */
static void on_pull_response(void *user, const struct rpc_reply *reply) {
    struct shell *s = user;
    Tercet__Pb__AddressBook *book = NULL;
    if (reply->err == TC_OK)
        book = tercet__pb__address_book__unpack(NULL, reply->payload.len, reply->payload.data);
    (void)pthread_mutex_lock(&s->lock);
    if (book)
        merge_address_book(s, book);
    s->pull_count--;
    (void)pthread_cond_broadcast(&s->quiet);
    (void)pthread_mutex_unlock(&s->lock);
    if (book)
        tercet__pb__address_book__free_unpacked(book, NULL);
}

/* A storage node reaches only one of the instances behind a name. Without this exchange, a new node
 * that reaches a new instance would never meet the rest of the cluster. */
void shell__addresses_pull(struct shell *s, const char *target) {
    (void)pthread_mutex_lock(&s->lock);
    s->pull_count++;
    (void)pthread_mutex_unlock(&s->lock);
    const tc_err err = rpc_unary(s->config.rpc, target, RPC_CLUSTER_ADDRESSES, TC_SLICE_EMPTY,
                                 SHELL_SYNC_DEADLINE_MS, on_pull_response, s);
    if (err != TC_OK)
        on_pull_response(s, &(struct rpc_reply){.err = err}); /* the next round tries again */
}
