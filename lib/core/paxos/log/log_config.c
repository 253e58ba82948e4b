/* The configurations of a log: the one in effect at its base, and those in its CONF entries.
 *
 * The latest one is in effect whether or not it is committed. Truncating the log can therefore
 * revert a configuration, and an unreadable CONF entry takes effect when it is repaired. */
#include "base/assert.h"
#include "core/paxos/log/log.h"

static struct paxos_log_config *config_list(const struct paxos_log *l) {
    return (struct paxos_log_config *)(void *)l->configs.data;
}

static size_t config_count(const struct paxos_log *l) {
    return l->configs.len / sizeof(struct paxos_log_config);
}

static void config_push(struct paxos_log *l, uint64_t index, const struct quorum_config *c) {
    struct paxos_log_config at = {.index = index, .config = *c};
    tc_buf_append(&l->configs, &at, sizeof at);
}

static tc_err decode_config(const struct paxos_entry *e, struct quorum_config *ret_config) {
    if (e->body == NULL)
        return TC_ECORRUPT;
    return paxos_conf_decode(tc_blob_slice(e->body), ret_config, /* ret_driver= */ NULL);
}

void paxos__log_config_begin(struct paxos_log *l, const struct quorum_config *config) {
    config_push(l, l->base.index, config);
}

tc_err paxos__log_config_add(struct paxos_log *l, const struct paxos_entry *e) {
    struct quorum_config config;
    TC_TRY(decode_config(e, &config));
    config_push(l, e->index, &config);
    return TC_OK;
}

void paxos__log_config_insert(struct paxos_log *l, const struct paxos_entry *e) {
    struct quorum_config config;
    size_t at = config_count(l);
    if (decode_config(e, &config) != TC_OK)
        return;
    for (size_t i = 0; i < at; i++)
        if (config_list(l)[i].index == e->index)
            return; /* the entry was decoded before it became unreadable */
    config_push(l, e->index, &config);
    for (; at > 0 && config_list(l)[at - 1].index > e->index; at--)
        config_list(l)[at] = config_list(l)[at - 1];
    config_list(l)[at] = (struct paxos_log_config){.index = e->index, .config = config};
}

void paxos__log_config_cut(struct paxos_log *l, uint64_t index) {
    while (config_count(l) > 1 && config_list(l)[config_count(l) - 1].index >= index)
        l->configs.len -= sizeof(struct paxos_log_config);
}

void paxos__log_config_trim(struct paxos_log *l, uint64_t index) {
    while (config_count(l) > 1 && config_list(l)[1].index <= index) {
        memmove(config_list(l), config_list(l) + 1,
                l->configs.len - sizeof(struct paxos_log_config));
        l->configs.len -= sizeof(struct paxos_log_config);
    }
}

static const struct paxos_log_config *config_at(const struct paxos_log *l, uint64_t index) {
    size_t at = config_count(l);
    TC_ASSERT(at > 0);
    while (at > 1 && config_list(l)[at - 1].index > index)
        at--;
    return &config_list(l)[at - 1];
}

const struct quorum_config *paxos__log_config(const struct paxos_log *l, uint64_t index) {
    return &config_at(l, index)->config;
}

uint64_t paxos__log_config_index(const struct paxos_log *l, uint64_t index) {
    return config_at(l, index)->index;
}

uint64_t paxos__log_config_forced(const struct paxos_log *l) {
    for (size_t i = config_count(l); i-- > 1;)
        if (paxos_generation(config_list(l)[i].config.version) >
            paxos_generation(config_list(l)[i - 1].config.version))
            return config_list(l)[i].index;
    return 0;
}

size_t paxos__log_config_count(const struct paxos_log *l) {
    return config_count(l);
}

void paxos__log_base_config(struct paxos_log *l, const struct quorum_config *config) {
    TC_ASSERT(config_list(l)[0].index <= l->base.index);
    config_list(l)[0].config = *config;
}

bool paxos__log_has_member(const struct paxos_log *l, uint32_t replica_id) {
    for (size_t i = 0; i < config_count(l); i++)
        if (quorum_may_vote(&config_list(l)[i].config, replica_id))
            return true;
    return false;
}

uint64_t paxos__log_faulty_conf(const struct paxos_log *l, uint64_t limit) {
    if (l->faulty_count == 0)
        return 0;
    for (uint64_t i = l->faulty_first; i <= limit; i++) {
        const struct paxos_entry *e = paxos__log_at(l, i);
        if (e && e->type == PAXOS_CONF && (e->flags & PAXOS_FAULTY) && e->body == NULL)
            return i;
    }
    return 0;
}

bool paxos__log_config_check(const struct paxos_log *l) {
    if (config_count(l) == 0 || config_list(l)[0].index > l->base.index)
        return false;
    for (size_t i = 1; i < config_count(l); i++) {
        const struct paxos_entry *e = paxos__log_at(l, config_list(l)[i].index);
        if (e == NULL || e->type != PAXOS_CONF || e->index <= config_list(l)[i - 1].index)
            return false;
    }
    return true;
}
