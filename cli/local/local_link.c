#include "local_link.h"

#include "cluster/emit/emit.h"
#include "env/posix/millis.h"
#include "process.h"
#include "relay.h"

#include <signal.h>

enum {
    START_TIMEOUT_MS = 30000,
};

static struct {
    uint64_t round_trip_ms;
    bool one_way;
} options;

const struct command_option local_link_option_table[] = {
    {"--round-trip-ms", .value = "N", .number = &options.round_trip_ms, .min = 1, .max = 60000,
     .form = COMMAND_SECOND_FORM, .help = "Time that link delay adds to each round trip."},
    {"--one-way", .flag = &options.one_way, .form = COMMAND_SECOND_FORM,
     .help = "Change only the connections that the first REGION opens, which carry its writes."},
    {0},
};

static const char *state_name(struct relay_link link) {
    static const char *const names[RELAY_STATES] = {"up", "cut", "dropping"};
    return link.round_trip_ms ? "delayed" : names[link.state];
}

static bool start_relay(const struct layout *l) {
    uint16_t last_port = layout_relay_port(l, l->regions.count - 1);
    uint64_t until_ms = posix_mono_ms() + START_TIMEOUT_MS;
    if (process_port_taken(last_port))
        return process_find(l, &layout_relay) != 0;
    /* A relay may be running that was started before the last region was added. */
    TC_IGNORE(process_signal(l, &layout_relay, SIGKILL));
    while (process_port_taken(layout_relay_port(l, 0)) && posix_mono_ms() < until_ms)
        posix_sleep_ms(20);
    if (local_start(l, &layout_relay, 1) != 0)
        return false;
    while (!process_port_taken(last_port) && posix_mono_ms() < until_ms)
        posix_sleep_ms(20);
    return process_find(l, &layout_relay) != 0;
}

bool local_link_start(const struct layout *l) {
    if (!start_relay(l)) {
        fprintf(stderr,
                "tercet local: the relay between regions cannot start; check that ports %u to %u "
                "are free, and see %s/log/%s.log\n",
                layout_relay_port(l, 0), layout_relay_port(l, l->regions.count - 1), l->data,
                layout_relay.node);
        return false;
    }
    for (size_t to = 0; to < l->regions.count; to++) {
        struct relay_link link = relay_get_link(l, to);
        if (link.state != RELAY_UP || link.round_trip_ms > 0)
            fprintf(stderr,
                    "tercet local: the link from %s to %s is %s until you run `tercet local link "
                    "restore`\n",
                    l->regions.names[l->region], l->regions.names[to], state_name(link));
    }
    return true;
}

static void print_link(const struct layout *l, size_t to, bool json) {
    struct relay_link link = relay_get_link(l, to);
    const char *state = process_find(l, &layout_relay) ? state_name(link) : "stopped";
    if (!json) {
        printf("%-16s %-16s %-9s %u ms\n", l->regions.names[l->region], l->regions.names[to], state,
               link.round_trip_ms);
        return;
    }
    emit_object(NULL);
    emit_text("from", l->regions.names[l->region]);
    emit_text("to", l->regions.names[to]);
    emit_text("state", state);
    emit_uint("round_trip_ms", link.round_trip_ms);
    emit_end();
}

static void print_links(const struct local_clusters *all, bool json) {
    if (json)
        emit_array(NULL);
    else
        printf("%-16s %-16s %-9s %s\n", "FROM", "TO", "STATE", "DELAY");
    for (size_t from = 0; from < all->count; from++)
        for (size_t to = 0; to < all->count; to++)
            if (from != to)
                print_link(&all->at[from], to, json);
    if (json)
        emit_end();
}

/* An end of SIZE_MAX matches every region. */
static bool matches(const size_t ends[2], size_t first, size_t second) {
    return first != second && (ends[0] == SIZE_MAX || ends[0] == first) &&
           (ends[1] == SIZE_MAX || ends[1] == second);
}

static int change_links(const struct command_call *call, const struct local_clusters *all,
                        enum relay_state state) {
    const struct relay_link link = {state, (uint32_t)options.round_trip_ms};
    size_t ends[2] = {SIZE_MAX, SIZE_MAX};
    for (size_t i = 0; i < 2 && i + 2 < call->arg_count; i++) {
        ends[i] = layout_find_region(&all->at[0].regions, call->args[i + 2]);
        if (ends[i] == SIZE_MAX)
            return command_usage_error(
                call, "there is no region '%s'; `tercet local link` lists them", call->args[i + 2]);
        if (ends[0] == ends[1])
            return command_usage_error(call, "a link connects two different regions");
    }
    for (size_t from = 0; from < all->count; from++)
        for (size_t to = 0; to < all->count; to++)
            if ((matches(ends, from, to) || (!options.one_way && matches(ends, to, from))) &&
                !relay_set_link(&all->at[from], to, link))
                return 1;
    return 0;
}

int local_link(const struct command_call *call, const struct local_clusters *all, bool json) {
    const char *verb = call->arg_count > 1 ? call->args[1] : "show";
    bool is_delay = strcmp(verb, "delay") == 0;
    int code = 0;
    if (is_delay != (options.round_trip_ms > 0))
        return command_usage_error(call, "link delay and --round-trip-ms must be used together");
    if (options.one_way && call->arg_count < 3)
        return command_usage_error(call, "--one-way needs a REGION");
    if (all->count < 2) {
        fprintf(stderr,
                "tercet local: %s holds only one cluster; start several with `tercet local up "
                "--regions LIST`\n",
                all->at[0].data);
        return 1;
    }
    if (is_delay || strcmp(verb, "restore") == 0)
        code = change_links(call, all, RELAY_UP);
    else if (strcmp(verb, "cut") == 0)
        code = change_links(call, all, RELAY_CUT);
    else if (strcmp(verb, "drop") == 0)
        code = change_links(call, all, RELAY_DROPPING);
    else if (strcmp(verb, "show") != 0 || call->arg_count > 2)
        code = command_usage_error(call,
                                   "expected cut, drop, delay, restore, or show without a REGION");
    if (code == 0)
        print_links(all, json);
    return code;
}
