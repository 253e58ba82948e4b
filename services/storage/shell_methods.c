/* Control calls. Each request is unpacked on an RPC thread, posted, and run on the store thread.
 *
 * A method consists of a function and a row in the table below. It either responds immediately with
 * what it appended to `out`, or later through the token.
 */
#include "base/alloc.h"
#include "base/assert.h"
#include "engine/addrbook/exchange.h"
#include "engine/store/store_activity.h"
#include "engine/store/store_stream.h"
#include "proto/bytes.h"
#include "proto/checksum.h"
#include "proto/heat.pb-c.h"
#include "proto/methods.h"
#include "shell.h"

/* The response of a method. */
struct response {
    uint64_t token;
    struct tc_buf out;
    bool later; /* the store responds later through the token, and `out` is unused */
};

struct shell_method {
    const char *name;
    const ProtobufCMessageDescriptor *descriptor;
    tc_err (*run)(struct shell *s, const void *request, struct response *a);
};

struct shell_binding {
    struct shell *shell;
    const struct shell_method *method;
};

/* Define a method. Its body gets the shell s, the typed request req and the response a. */
#define METHOD(fn, Request)                                                                        \
    static tc_err fn##_of(struct shell *s, const Tercet__Pb__##Request *req, struct response *a);  \
    static tc_err fn(struct shell *s, const void *request, struct response *a) {                   \
        return fn##_of(s, request, a);                                                             \
    }                                                                                              \
    static tc_err fn##_of(struct shell *s, const Tercet__Pb__##Request *req,                       \
                          [[maybe_unused]] struct response *a)

static struct shell_pending *respond_later(struct response *a) {
    a->later = true;
    return (struct shell_pending *)(uintptr_t)a->token;
}

static void log_creation(struct shell *s, const struct shell_pending *p, tc_err err) {
    DAEMON_INFO(s->daemon->log, "replica created: gid=%llu rid=%u err=%s",
                (unsigned long long)p->subject, p->replica_id, tc_err_name(err));
}

METHOD(create_replica, CreateReplicaRequest) {
    struct shell_pending *p = respond_later(a);
    p->log_result = log_creation;
    p->subject = req->partition ? req->partition->group_id : 0;
    p->replica_id = req->replica_id;
    store_create_replica_async(s->store, a->token, req);
    return TC_OK;
}

static void log_deletion(struct shell *s, const struct shell_pending *p, tc_err err) {
    DAEMON_INFO(s->daemon->log, "replica deleted: gid=%llu err=%s", (unsigned long long)p->subject,
                tc_err_name(err));
}

METHOD(delete_replica, DeleteReplicaRequest) {
    struct shell_pending *p = respond_later(a);
    p->log_result = log_deletion;
    p->subject = req->group_id;
    store_delete_request_async(s->store, a->token, req);
    return TC_OK;
}

METHOD(node_info, NodeInfoRequest) {
    Tercet__Pb__NodeInfoReply machine = TERCET__PB__NODE_INFO_REPLY__INIT;
    machine.disk_id = place_disk_id(&s->place);
    store_node_info_request(s->store, req, &a->out);
    proto_append(&a->out, &machine.base); /* concatenated messages unpack as one */
    return TC_OK;
}

METHOD(activity, ActivityRequest) {
    (void)req;
    store_take_activity(s->store, &a->out);
    return TC_OK;
}

METHOD(system_changes, SystemChangesRequest) {
    return store_system_changes(s->store, req, &a->out);
}

METHOD(scrub_mark, ScrubMarkRequest) {
    a->later = true;
    store_scrub_mark(s->store, a->token, req->group_id, req->unhurried);
    return TC_OK;
}

METHOD(fill, FillRequest) {
    a->later = true;
    store_fill(s->store, a->token, req);
    return TC_OK;
}

METHOD(fill_checksum, FillChecksumRequest) {
    a->later = true;
    store_fill_checksum(s->store, a->token, req);
    return TC_OK;
}

METHOD(scrub_vector, ScrubVectorRequest) {
    return store_scrub_vector(s->store, req->group_id, req->index, &a->out);
}

METHOD(scrub_pages, ScrubPagesRequest) {
    a->later = true;
    store_scrub_pages(s->store, a->token, req->group_id);
    return TC_OK;
}

METHOD(scrub_bucket, ScrubBucketRequest) {
    a->later = true;
    store_scrub_bucket(s->store, a->token, req);
    return TC_OK;
}

METHOD(scrub_rows, ScrubRowsRequest) {
    a->later = true;
    store_scrub_rows(s->store, a->token, req);
    return TC_OK;
}

METHOD(scrub_index, ScrubIndexRequest) {
    a->later = true;
    store_scrub_index(s->store, a->token, req);
    return TC_OK;
}

METHOD(reinstall, ReinstallRequest) {
    DAEMON_WARN(s->daemon->log, "reinstalling a replica from another member: gid=%llu",
                (unsigned long long)req->group_id);
    return store_reinstall(s->store, req->group_id);
}

static void log_directory(struct shell *s, const struct shell_pending *p, tc_err err) {
    if (err != TC_OK)
        DAEMON_WARN(s->daemon->log, "node directory rejected: version=%llu err=%s",
                    (unsigned long long)p->subject, tc_err_name(err));
}

METHOD(set_directory, Directory) {
    struct shell_pending *p = respond_later(a);
    p->log_result = log_directory;
    p->subject = req->version;
    store_set_directory_async(s->store, a->token, req);
    return TC_OK;
}

METHOD(change_replica, ChangeReplicaRequest) {
    tc_err err = store_change_replica(s->store, req, &a->out);
    DAEMON_INFO(s->daemon->log, "membership change requested: gid=%llu remove=%u add=%s err=%s",
                (unsigned long long)req->group_id, req->remove_replica_id,
                req->add ? req->add->node : "", tc_err_name(err));
    return err;
}

METHOD(heal_replica, HealReplicaRequest) {
    return store_heal_replica(s->store, req, &a->out);
}

METHOD(transfer, TransferRequest) {
    tc_err err = store_transfer(s->store, req, &a->out);
    DAEMON_INFO(s->daemon->log, "leadership transfer requested: gid=%llu to=%u err=%s",
                (unsigned long long)req->group_id, req->replica_id, tc_err_name(err));
    return err;
}

METHOD(split, SplitRequest) {
    tc_err err = store_split(s->store, req, &a->out);
    DAEMON_INFO(s->daemon->log, "split requested: gid=%llu left=%llu right=%llu err=%s",
                (unsigned long long)req->group_id, (unsigned long long)req->left_group_id,
                (unsigned long long)req->right_group_id, tc_err_name(err));
    return err;
}

METHOD(set_schema, SetSchemaRequest) {
    tc_err err = store_set_schema(s->store, req, &a->out);
    DAEMON_INFO(s->daemon->log, "schema change requested: gid=%llu err=%s",
                (unsigned long long)req->group_id, tc_err_name(err));
    return err;
}

METHOD(seal, SealRequest) {
    tc_err err = store_seal(s->store, req, &a->out);
    DAEMON_INFO(s->daemon->log,
                "seal requested to prepare a merge: gid=%llu left=%llu merged=%llu err=%s",
                (unsigned long long)req->group_id, (unsigned long long)req->left_group_id,
                (unsigned long long)req->merged_group_id, tc_err_name(err));
    return err;
}

METHOD(merge, MergeRequest) {
    tc_err err = store_merge(s->store, req, &a->out);
    DAEMON_INFO(s->daemon->log, "merge requested: gid=%llu right=%llu merged=%llu err=%s",
                (unsigned long long)req->group_id, (unsigned long long)req->right_group_id,
                (unsigned long long)req->merged_group_id, tc_err_name(err));
    return err;
}

METHOD(replica_alive, ReplicaAliveRequest) {
    a->later = true;
    store_replica_alive(s->store, a->token, req);
    return TC_OK;
}

METHOD(recover, RecoverRequest) {
    tc_err err = store_recover(s->store, req, &a->out);
    if (req->n_lost > 0)
        DAEMON_WARN(s->daemon->log,
                    "removing lost members at the operator's request: gid=%llu lost=%zu err=%s",
                    (unsigned long long)req->group_id, req->n_lost, tc_err_name(err));
    return err;
}

METHOD(get_partition, GetPartitionRequest) {
    return store_get_partition(s->store, req->group_id, &a->out);
}

METHOD(read_log, ReadLogRequest) {
    a->later = true;
    store_read_log(s->store, a->token, req);
    return TC_OK;
}

METHOD(addresses, AddressBook) {
    store_addresses(s->store, req, &a->out);
    return TC_OK;
}

#define ROW(name, request, run) {name, &tercet__pb__##request##__descriptor, run}

static const struct shell_method methods[] = {
    ROW(RPC_STORAGE_CREATE_REPLICA, create_replica_request, create_replica),
    ROW(RPC_STORAGE_DELETE_REPLICA, delete_replica_request, delete_replica),
    ROW(RPC_STORAGE_NODE_INFO, node_info_request, node_info),
    ROW(RPC_STORAGE_ACTIVITY, activity_request, activity),
    ROW(RPC_STORAGE_SYSTEM_CHANGES, system_changes_request, system_changes),
    ROW(RPC_STORAGE_SCRUB_MARK, scrub_mark_request, scrub_mark),
    ROW(RPC_STORAGE_FILL, fill_request, fill),
    ROW(RPC_STORAGE_FILL_CHECKSUM, fill_checksum_request, fill_checksum),
    ROW(RPC_STORAGE_SCRUB_VECTOR, scrub_vector_request, scrub_vector),
    ROW(RPC_STORAGE_SCRUB_PAGES, scrub_pages_request, scrub_pages),
    ROW(RPC_STORAGE_SCRUB_BUCKET, scrub_bucket_request, scrub_bucket),
    ROW(RPC_STORAGE_SCRUB_ROWS, scrub_rows_request, scrub_rows),
    ROW(RPC_STORAGE_SCRUB_INDEX, scrub_index_request, scrub_index),
    ROW(RPC_STORAGE_REINSTALL, reinstall_request, reinstall),
    ROW(RPC_STORAGE_SET_DIRECTORY, directory, set_directory),
    ROW(RPC_STORAGE_CHANGE_REPLICA, change_replica_request, change_replica),
    ROW(RPC_STORAGE_HEAL_REPLICA, heal_replica_request, heal_replica),
    ROW(RPC_STORAGE_TRANSFER, transfer_request, transfer),
    ROW(RPC_STORAGE_SPLIT, split_request, split),
    ROW(RPC_STORAGE_SET_SCHEMA, set_schema_request, set_schema),
    ROW(RPC_STORAGE_SEAL, seal_request, seal),
    ROW(RPC_STORAGE_MERGE, merge_request, merge),
    ROW(RPC_STORAGE_REPLICA_ALIVE, replica_alive_request, replica_alive),
    ROW(RPC_STORAGE_RECOVER, recover_request, recover),
    ROW(RPC_STORAGE_GET_PARTITION, get_partition_request, get_partition),
    ROW(RPC_STORAGE_READ_LOG, read_log_request, read_log),
    ROW(RPC_CLUSTER_ADDRESSES, address_book, addresses),
};

enum {
    METHOD_COUNT = sizeof methods / sizeof methods[0],
};

static void on_call(void *user, struct rpc_call *call, struct tc_slice payload) {
    const struct shell_binding *b = user;
    ProtobufCMessage *request =
        proto_unpack(b->method->descriptor, NULL, payload.len, payload.data);
    if (request == NULL) {
        const bool is_damaged =
            proto_checksum_covers(b->method->descriptor) && !proto_checksum_verify(request);
        rpc_call_reply(call, is_damaged ? TC_ECORRUPT : TC_EINVAL, TC_SLICE_EMPTY);
        return;
    }
    struct shell_post *post = shell_post_new(SHELL_CALL);
    post->call = call;
    post->method = b->method;
    post->request = request;
    if (daemon_worker_post(b->shell->worker, post) != TC_OK) {
        post->call = NULL;
        shell_post_free(post);
        rpc_call_reply(call, TC_EBUSY, TC_SLICE_EMPTY);
    }
}

size_t shell_methods(struct shell *s, struct rpc_method *out, size_t max) {
    s->bindings = tc_calloc(METHOD_COUNT, sizeof *s->bindings);
    TC_ASSERT(max >= METHOD_COUNT);
    for (size_t i = 0; i < METHOD_COUNT; i++) {
        s->bindings[i] = (struct shell_binding){s, &methods[i]};
        out[i] =
            (struct rpc_method){.name = methods[i].name, .fn = on_call, .user = &s->bindings[i]};
    }
    return METHOD_COUNT;
}

void shell_handle_call(struct shell *s, struct shell_post *post) {
    struct response a = {.token = shell_pending_new(s, NULL, NULL, post->call)};
    tc_err err = post->method->run(s, post->request, &a);
    if (!a.later)
        shell_pending_respond(s, a.token, err, tc_buf_slice(&a.out));
    post->call = NULL;
    tc_buf_deinit(&a.out);
}
