/* Creation times and the contents of backups depend on the time that a route reports. */
#include "test_route.h"
#include "world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

void a_slow_response_does_not_set_the_time_back(void **state) {
    (void)state;
    const uint64_t wall_ms = UINT64_C(1700000000000);
    struct world w;
    world_begin(&w);
    const uint64_t sent_ns = daemon_now_ns();
    route__clock_learn(w.route, sent_ns, wall_ms);
    const uint64_t before_ms = route_wall_ms(w.route);
    assert_true(before_ms >= wall_ms);
    route__clock_learn(w.route, sent_ns - UINT64_C(400000000), wall_ms - 400);
    assert_true(route_wall_ms(w.route) >= before_ms);
    route__clock_learn(w.route, sent_ns, wall_ms - 3600000); /* a corrected clock */
    assert_true(route_wall_ms(w.route) < wall_ms);
    world_end(&w);
}
