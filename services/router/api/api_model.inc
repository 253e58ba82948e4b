/* Parameters of the operations that are not built, as the public service model has them.
 * Written by tools/compat/compat.py; not for editing. */

static const struct api_field model_Replica_rows[] = {
    {"RegionName", API_KIND_STRING, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
};
static const struct api_shape model_Replica = MODEL_SHAPE(model_Replica_rows, "Replica");

static const struct api_field model_CreateGlobalTableInput_rows[] = {
    {"GlobalTableName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN, offsetof(struct api_unbuilt_input, resource), NULL, NULL, 3, 255},
    {"ReplicationGroup", API_KIND_STRUCT_LIST, API_REQUIRED, offsetof(struct api_unbuilt_input, slot), &model_Replica, NULL, 0, 0},
};
static const struct api_shape model_CreateGlobalTableInput = MODEL_SHAPE(model_CreateGlobalTableInput_rows, "CreateGlobalTableInput");

static const struct api_field model_DescribeGlobalTableInput_rows[] = {
    {"GlobalTableName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN, offsetof(struct api_unbuilt_input, resource), NULL, NULL, 3, 255},
};
static const struct api_shape model_DescribeGlobalTableInput = MODEL_SHAPE(model_DescribeGlobalTableInput_rows, "DescribeGlobalTableInput");

static const struct api_field model_DescribeGlobalTableSettingsInput_rows[] = {
    {"GlobalTableName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN, offsetof(struct api_unbuilt_input, resource), NULL, NULL, 3, 255},
};
static const struct api_shape model_DescribeGlobalTableSettingsInput = MODEL_SHAPE(model_DescribeGlobalTableSettingsInput_rows, "DescribeGlobalTableSettingsInput");

static const struct api_field model_ListGlobalTablesInput_rows[] = {
    {"ExclusiveStartGlobalTableName", API_KIND_STRING, API_NAME_PATTERN, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 3, 255},
    {"Limit", API_KIND_INTEGER, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, INT32_MAX},
    {"RegionName", API_KIND_STRING, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
};
static const struct api_shape model_ListGlobalTablesInput = MODEL_SHAPE(model_ListGlobalTablesInput_rows, "ListGlobalTablesInput");

static const struct api_field model_CreateReplicaAction_rows[] = {
    {"RegionName", API_KIND_STRING, API_REQUIRED, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
};
static const struct api_shape model_CreateReplicaAction = MODEL_SHAPE(model_CreateReplicaAction_rows, "CreateReplicaAction");

static const struct api_field model_DeleteReplicaAction_rows[] = {
    {"RegionName", API_KIND_STRING, API_REQUIRED, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
};
static const struct api_shape model_DeleteReplicaAction = MODEL_SHAPE(model_DeleteReplicaAction_rows, "DeleteReplicaAction");

static const struct api_field model_ReplicaUpdate_rows[] = {
    {"Create", API_KIND_STRUCT, 0, offsetof(struct api_unbuilt_input, slot), &model_CreateReplicaAction, NULL, 0, 0},
    {"Delete", API_KIND_STRUCT, 0, offsetof(struct api_unbuilt_input, slot), &model_DeleteReplicaAction, NULL, 0, 0},
};
static const struct api_shape model_ReplicaUpdate = MODEL_SHAPE(model_ReplicaUpdate_rows, "ReplicaUpdate");

static const struct api_field model_UpdateGlobalTableInput_rows[] = {
    {"GlobalTableName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN, offsetof(struct api_unbuilt_input, resource), NULL, NULL, 3, 255},
    {"ReplicaUpdates", API_KIND_STRUCT_LIST, API_REQUIRED, offsetof(struct api_unbuilt_input, slot), &model_ReplicaUpdate, NULL, 0, 0},
};
static const struct api_shape model_UpdateGlobalTableInput = MODEL_SHAPE(model_UpdateGlobalTableInput_rows, "UpdateGlobalTableInput");

static const struct api_field model_AutoScalingTargetTrackingScalingPolicyConfigurationUpdate_rows[] = {
    {"DisableScaleIn", API_KIND_BOOL, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
    {"ScaleInCooldown", API_KIND_INTEGER, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
    {"ScaleOutCooldown", API_KIND_INTEGER, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
    {"TargetValue", API_KIND_NUMBER, API_REQUIRED, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
};
static const struct api_shape model_AutoScalingTargetTrackingScalingPolicyConfigurationUpdate = MODEL_SHAPE(model_AutoScalingTargetTrackingScalingPolicyConfigurationUpdate_rows, "AutoScalingTargetTrackingScalingPolicyConfigurationUpdate");

static const struct api_field model_AutoScalingPolicyUpdate_rows[] = {
    {"PolicyName", API_KIND_STRING, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, 256},
    {"TargetTrackingScalingPolicyConfiguration", API_KIND_STRUCT, API_REQUIRED, offsetof(struct api_unbuilt_input, slot), &model_AutoScalingTargetTrackingScalingPolicyConfigurationUpdate, NULL, 0, 0},
};
static const struct api_shape model_AutoScalingPolicyUpdate = MODEL_SHAPE(model_AutoScalingPolicyUpdate_rows, "AutoScalingPolicyUpdate");

static const struct api_field model_AutoScalingSettingsUpdate_rows[] = {
    {"MinimumUnits", API_KIND_LONG, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, INT64_MAX},
    {"MaximumUnits", API_KIND_LONG, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, INT64_MAX},
    {"AutoScalingDisabled", API_KIND_BOOL, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
    {"AutoScalingRoleArn", API_KIND_STRING, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, 1600},
    {"ScalingPolicyUpdate", API_KIND_STRUCT, 0, offsetof(struct api_unbuilt_input, slot), &model_AutoScalingPolicyUpdate, NULL, 0, 0},
};
static const struct api_shape model_AutoScalingSettingsUpdate = MODEL_SHAPE(model_AutoScalingSettingsUpdate_rows, "AutoScalingSettingsUpdate");

static const struct api_field model_GlobalTableGlobalSecondaryIndexSettingsUpdate_rows[] = {
    {"IndexName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 3, 255},
    {"ProvisionedWriteCapacityUnits", API_KIND_LONG, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, INT64_MAX},
    {"ProvisionedWriteCapacityAutoScalingSettingsUpdate", API_KIND_STRUCT, 0, offsetof(struct api_unbuilt_input, slot), &model_AutoScalingSettingsUpdate, NULL, 0, 0},
};
static const struct api_shape model_GlobalTableGlobalSecondaryIndexSettingsUpdate = MODEL_SHAPE(model_GlobalTableGlobalSecondaryIndexSettingsUpdate_rows, "GlobalTableGlobalSecondaryIndexSettingsUpdate");

static const struct api_field model_ReplicaGlobalSecondaryIndexSettingsUpdate_rows[] = {
    {"IndexName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 3, 255},
    {"ProvisionedReadCapacityUnits", API_KIND_LONG, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, INT64_MAX},
    {"ProvisionedReadCapacityAutoScalingSettingsUpdate", API_KIND_STRUCT, 0, offsetof(struct api_unbuilt_input, slot), &model_AutoScalingSettingsUpdate, NULL, 0, 0},
};
static const struct api_shape model_ReplicaGlobalSecondaryIndexSettingsUpdate = MODEL_SHAPE(model_ReplicaGlobalSecondaryIndexSettingsUpdate_rows, "ReplicaGlobalSecondaryIndexSettingsUpdate");

static const struct api_field model_ReplicaSettingsUpdate_rows[] = {
    {"RegionName", API_KIND_STRING, API_REQUIRED, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 0, 0},
    {"ReplicaProvisionedReadCapacityUnits", API_KIND_LONG, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, INT64_MAX},
    {"ReplicaProvisionedReadCapacityAutoScalingSettingsUpdate", API_KIND_STRUCT, 0, offsetof(struct api_unbuilt_input, slot), &model_AutoScalingSettingsUpdate, NULL, 0, 0},
    {"ReplicaGlobalSecondaryIndexSettingsUpdate", API_KIND_STRUCT_LIST, 0, offsetof(struct api_unbuilt_input, slot), &model_ReplicaGlobalSecondaryIndexSettingsUpdate, NULL, 1, 20},
    {"ReplicaTableClass", API_KIND_ENUM, 0, offsetof(struct api_unbuilt_input, slot), NULL, "STANDARD, STANDARD_INFREQUENT_ACCESS", 0, 0},
};
static const struct api_shape model_ReplicaSettingsUpdate = MODEL_SHAPE(model_ReplicaSettingsUpdate_rows, "ReplicaSettingsUpdate");

static const struct api_field model_UpdateGlobalTableSettingsInput_rows[] = {
    {"GlobalTableName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN, offsetof(struct api_unbuilt_input, resource), NULL, NULL, 3, 255},
    {"GlobalTableBillingMode", API_KIND_ENUM, 0, offsetof(struct api_unbuilt_input, slot), NULL, "PROVISIONED, PAY_PER_REQUEST", 0, 0},
    {"GlobalTableProvisionedWriteCapacityUnits", API_KIND_LONG, 0, offsetof(struct api_unbuilt_input, slot), NULL, NULL, 1, INT64_MAX},
    {"GlobalTableProvisionedWriteCapacityAutoScalingSettingsUpdate", API_KIND_STRUCT, 0, offsetof(struct api_unbuilt_input, slot), &model_AutoScalingSettingsUpdate, NULL, 0, 0},
    {"GlobalTableGlobalSecondaryIndexSettingsUpdate", API_KIND_STRUCT_LIST, 0, offsetof(struct api_unbuilt_input, slot), &model_GlobalTableGlobalSecondaryIndexSettingsUpdate, NULL, 1, 20},
    {"ReplicaSettingsUpdate", API_KIND_STRUCT_LIST, 0, offsetof(struct api_unbuilt_input, slot), &model_ReplicaSettingsUpdate, NULL, 1, 50},
};
static const struct api_shape model_UpdateGlobalTableSettingsInput = MODEL_SHAPE(model_UpdateGlobalTableSettingsInput_rows, "UpdateGlobalTableSettingsInput");
