#include "iam/mirror/mirror.h"

#include "base/minmax.h"
#include "proto/bytes.h"
#include "proto/identity.pb-c.h"

#define AGE_MS_MAX (UINT64_C(1) << 40) /* 35 years; keeps the arithmetic from overflowing */

void mirror_deinit(struct mirror *m) {
    tc_buf_deinit(&m->image);
    *m = (struct mirror){0};
}

/* A memds that was paused takes the messages in its socket for recent ones. Its old copy then looks
 * like a rewind, so a router never uses a time from memds as evidence against a higher version. */
static struct mirror_stamp verified(struct mirror_stamp stamp) {
    stamp.confirmed_ms -= stamp.unverified_ms;
    stamp.unverified_ms = 0;
    return stamp;
}

/* A router sends its image only to a node with a lower version, or after a verified rewind. */
void mirror_describe(const struct mirror *m, bool with_image, uint64_t now_ms, struct tc_buf *out) {
    Tercet__Pb__IdentityCopy copy = TERCET__PB__IDENTITY_COPY__INIT;
    const struct mirror_stamp stamp = with_image ? m->stamp : verified(m->stamp);
    const int64_t age_ms = (int64_t)now_ms - stamp.confirmed_ms;
    copy.exists = m->stamp.exists;
    copy.version = m->stamp.version;
    copy.age_ms = age_ms > 0 ? (uint64_t)age_ms : 0;
    copy.has_image = with_image;
    if (with_image)
        copy.image = proto_bytes(tc_buf_slice(&m->image));
    proto_append(out, &copy.base);
}

static bool is_same_version(struct mirror_stamp a, struct mirror_stamp b) {
    return a.exists && b.exists && a.version == b.version;
}

static bool is_newer(struct mirror_stamp a, struct mirror_stamp b) {
    if (!a.exists || !b.exists)
        return a.exists;
    const int64_t later_ms = a.confirmed_ms - b.confirmed_ms;
    if (a.version == b.version)
        return later_ms > 0;
    return a.version > b.version ? later_ms >= -MIRROR_REWIND_MS : later_ms > MIRROR_REWIND_MS;
}

/* A copy below version_min is not adopted. */
static tc_err receive(struct mirror *m, struct tc_slice message, uint64_t as_of_ms,
                      uint64_t version_min, bool *ret_peer_is_behind) {
    Tercet__Pb__IdentityCopy *copy =
        tercet__pb__identity_copy__unpack(NULL, message.len, message.data);
    if (copy == NULL)
        return TC_EINVAL;
    const struct mirror_stamp peer = {.exists = copy->exists,
                                      .version = copy->version,
                                      .confirmed_ms = (int64_t)as_of_ms -
                                                      (int64_t)min_u64(copy->age_ms, AGE_MS_MAX)};
    const bool same = is_same_version(peer, m->stamp);
    const struct mirror_stamp own = peer.version > m->stamp.version ? verified(m->stamp) : m->stamp;
    *ret_peer_is_behind = !same && is_newer(own, peer);
    if (peer.version >= version_min && is_newer(peer, own) && (same || copy->has_image)) {
        m->stamp = peer;
        if (!same) {
            tc_buf_deinit(&m->image);
            tc_buf_append_slice(&m->image, proto_slice(copy->image));
        }
    }
    tercet__pb__identity_copy__free_unpacked(copy, NULL);
    return TC_OK;
}

tc_err mirror_receive(struct mirror *m, struct tc_slice message, uint64_t as_of_ms, bool may_adopt,
                      bool *ret_peer_is_behind) {
    const int64_t read_ms =
        m->stamp.exists ? verified(m->stamp).confirmed_ms : -(int64_t)AGE_MS_MAX;
    TC_TRY(receive(m, message, as_of_ms, may_adopt ? m->stamp.version : UINT64_MAX,
                   ret_peer_is_behind));
    m->stamp.unverified_ms = m->stamp.confirmed_ms - read_ms;
    return TC_OK;
}

tc_err mirror_serve(struct mirror *m, struct tc_slice request, uint64_t now_ms,
                    struct tc_buf *out) {
    bool router_is_behind;
    TC_TRY(receive(m, request, now_ms, /* version_min= */ 0, &router_is_behind));
    mirror_describe(m, router_is_behind, now_ms, out);
    return TC_OK;
}
