/* Auto scaling of a table's writes. Every daemon that rewrites the table's record must keep the
 * target and its policy, and so must a restore of the cluster. */
#include "core/cluster/format_levels.h"
#include "sim/suite/lifetime/world.h"

#define DIMENSION                                                                                  \
    "'ServiceNamespace':'dynamodb','ScalableDimension':'dynamodb:table:WriteCapacityUnits'"
#define TARGET DIMENSION ",'ResourceId':'table/%s'"

enum {
    MAX_UNITS_MIN = 700, /* the provisioned value, so that a registration leaves it unchanged */
};

static bool has_scaling(void) {
    return life_action_is_enabled(life_act_switch_scaling) && life_profile.dimensions == 0 &&
           life_lowest_format_level() >= FORMAT_LEVEL_AUTO_SCALING;
}

void life_check_scaling(const struct life_table *t) {
    struct life_call c = {0};
    char expected[64];
    if (!has_scaling())
        return;
    snprintf(expected, sizeof expected, "\"MaxCapacity\":%u,|\"MaxCapacity\":%u}", t->scaled_writes,
             t->scaled_writes);
    life_call_start(&c, "DescribeScalableTargets", "{" DIMENSION ",'ResourceIds':['table/%s']}",
                    t->name);
    bool is_right = life_call_require(&c, NULL) &&
                    life_call_contains(&c, t->scaled_writes ? expected : "\"ScalableTargets\":[]");
    if (is_right) {
        life_call_start(&c, "DescribeScalingPolicies", "{" TARGET "}", t->name);
        is_right = life_call_require(&c, NULL) &&
                   life_call_contains(&c, "PolicyARN") == (t->scaled_writes != 0);
    }
    if (!is_right && life_ok())
        suite_fail(life.suite, "%s should scale to %u write units, but has %.*s", t->name,
                   t->scaled_writes, TC_SLICE_ARGS(tc_buf_slice(&c.response)));
    life_call_deinit(&c);
}

void life_act_switch_scaling(void) {
    struct life_table *t = life_any_table();
    struct life_call c = {0};
    if (!has_scaling())
        return;
    if (t->scaled_writes != 0 && life_one_in(3)) {
        t->scaled_writes = 0;
        life_call_start(&c, "DeregisterScalableTarget", "{" TARGET "}", t->name);
        (void)life_call_require(&c, "ObjectNotFound");
    } else {
        t->scaled_writes = MAX_UNITS_MIN + life_below(10000);
        life_call_start(&c, "RegisterScalableTarget",
                        "{" TARGET ",'MinCapacity':1,'MaxCapacity':%u}", t->name, t->scaled_writes);
        (void)life_call_require(&c, NULL);
        life_call_start(&c, "PutScalingPolicy",
                        "{" TARGET ",'PolicyName':'writes','PolicyType':'TargetTrackingScaling',"
                        "'TargetTrackingScalingPolicyConfiguration':{'TargetValue':70,"
                        "'PredefinedMetricSpecification':"
                        "{'PredefinedMetricType':'DynamoDBWriteCapacityUtilization'}}}",
                        t->name);
        (void)life_call_require(&c, NULL);
    }
    life_check_scaling(t);
    life_call_deinit(&c);
}
