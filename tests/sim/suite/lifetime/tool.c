/* The `tercet` command as a simulated process. */
#include "base/assert.h"
#include "sim/suite/lifetime/world.h"
#include "sim/suite/net/wire.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

static struct suite_proc *tool;

void life_tool_init(void) {
    tool = suite_proc_add(life.suite, "tool", "tercet", 'a');
}

const char *life_tool_cluster(void) {
    static char options[80];
    const uint32_t first = suite_proc_find(life.suite, "storage-a")->id;
    snprintf(options, sizeof options, "--cluster sim --storage 127.0.0.1:%u",
             wire_port(life.suite, first, 0));
    for (uint32_t i = 1; i < life.suite->swarm.storage_count; i++)
        snprintf(options + strlen(options), sizeof options - strlen(options), ",127.0.0.1:%u",
                 wire_port(life.suite, first + i, 0));
    return options;
}

const char *life_tool_scrubber(void) {
    static char address[32];
    snprintf(address, sizeof address, "127.0.0.1:%u",
             wire_port(life.suite, suite_proc_find(life.suite, "scrubber-a")->id, 0));
    return address;
}

static void set_arguments(const char *line) {
    tc_buf_clear(&tool->args);
    tool->arg_count = 0;
    suite_proc_arg(tool, "tercet");
    while (*line) {
        size_t len = strcspn(line, " ");
        suite_proc_arg(tool, "%.*s", (int)len, line);
        line += len + (line[len] == ' ');
    }
}

static void run_command(const char *line) {
    struct suite *s = life.suite;
    uint64_t until_ns = s->now_ns + 2 * LIFE_TIMEOUT_NS;
    tool->region = s->region;
    tool->fs = suite_proc_find(s, "storage-a")->fs;
    set_arguments(line);
    suite_proc_start(tool);
    while (tool->alive && suite_step(s, until_ns)) {
    }
    if (tool->alive)
        suite_fail(s, "`tercet %s` does not exit", line);
}

int life_tool(struct tc_buf *ret_output, const char *fmt, ...) {
    char line[1024], *out = NULL, *err = NULL;
    size_t out_len = 0, err_len = 0;
    FILE *real_out = stdout, *real_err = stderr;
    va_list args;
    va_start(args, fmt);
    vsnprintf(line, sizeof line, fmt, args);
    va_end(args);
    suite_trace(life.suite, "$ tercet %s", line);
    stdout = open_memstream(&out, &out_len);
    stderr = open_memstream(&err, &err_len);
    TC_ASSERT(stdout != NULL && stderr != NULL);
    if (life_ok())
        run_command(line);
    (void)fclose(stdout);
    (void)fclose(stderr);
    stdout = real_out;
    stderr = real_err;
    suite_trace(life.suite, "%s%s", out, err);
    tc_buf_clear(ret_output);
    tc_buf_append(ret_output, out, out_len);
    if (tool->exit_code != 0)
        tc_buf_append(ret_output, err, err_len);
    free(out);
    free(err);
    return life_ok() ? tool->exit_code : 1;
}
