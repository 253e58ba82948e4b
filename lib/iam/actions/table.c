/* Every supported IAM action. */
#include "iam/actions/op.h"

enum {
    USER = 1 << IAM_USER,
    GROUP = 1 << IAM_GROUP,
    ROLE = 1 << IAM_ROLE,
    POLICY = 1 << IAM_POLICY,
    PROVIDER = 1 << IAM_PROVIDER,
    IDENTITIES = USER | GROUP | ROLE,
    TAGGED = USER | ROLE | POLICY | PROVIDER,
    NO_KIND = 1 << IAM_KIND_COUNT,
};

enum {
    READS = 0,
    EDITS = IAM__EDITS,
    CREATES = IAM__CREATES,
    LISTS = IAM__LISTS,
    SIMULATES = IAM__SIMULATES,
    SELF = IAM__SELF,
    PAGED = IAM__PAGED,
    BOUNDARY = IAM__BOUNDARY,
};

#define ACTION(name, kinds, flags, handler, required, optional)                                    \
    {name, kinds, flags, iam__##handler, required, optional, NULL}
/* Terraform empties these lists before it deletes a user or role. Tercet has no such objects. */
#define EMPTY_LIST(name, kinds, flags, element, optional)                                          \
    {name, kinds, (flags) | PAGED, iam__list_nothing, "", optional, element}

#define SIMULATION                                                                                 \
    "ResourceArns ResourcePolicy CallerArn ContextEntries PermissionsBoundaryPolicyInputList"

static const struct iam__action actions[] = {
    ACTION("List*s", IDENTITIES, LISTS | PAGED, list, "", "PathPrefix"),

    ACTION("CreateUser", USER, CREATES | BOUNDARY, create, "", "Path PermissionsBoundary Tags"),
    ACTION("GetUser", USER, SELF, describe, "", ""),
    ACTION("UpdateUser", USER, EDITS, rename, "", "NewPath NewUserName"),
    ACTION("DeleteUser", USER, EDITS, delete, "", ""),

    ACTION("CreateAccessKey", USER, EDITS | SELF, create_key, "", ""),
    ACTION("UpdateAccessKey", USER, EDITS | SELF, update_key, "AccessKeyId Status", ""),
    ACTION("DeleteAccessKey", USER, EDITS | SELF, delete_key, "AccessKeyId", ""),
    ACTION("ListAccessKeys", USER, PAGED | SELF, list_keys, "", ""),

    ACTION("CreateGroup", GROUP, CREATES, create, "", "Path"),
    ACTION("GetGroup", GROUP, PAGED, get_group, "", ""),
    ACTION("UpdateGroup", GROUP, EDITS, rename, "", "NewPath NewGroupName"),
    ACTION("DeleteGroup", GROUP, EDITS, delete_group, "", ""),
    ACTION("AddUserToGroup", GROUP, EDITS, add_member, "UserName", ""),
    ACTION("RemoveUserFromGroup", GROUP, EDITS, remove_member, "UserName", ""),
    ACTION("ListGroupsForUser", USER, PAGED, list_user_groups, "", ""),

    ACTION("CreateRole", ROLE, CREATES | BOUNDARY, create_role, "AssumeRolePolicyDocument",
           "Path Description MaxSessionDuration PermissionsBoundary Tags"),
    ACTION("GetRole", ROLE, BOUNDARY, describe, "", ""),
    ACTION("UpdateRole", ROLE, EDITS | BOUNDARY, update_role, "", "Description MaxSessionDuration"),
    ACTION("UpdateRoleDescription", ROLE, EDITS | BOUNDARY, update_role_description, "Description",
           ""),
    ACTION("UpdateAssumeRolePolicy", ROLE, EDITS | BOUNDARY, update_trust, "PolicyDocument", ""),
    ACTION("DeleteRole", ROLE, EDITS | BOUNDARY, delete, "", ""),

    ACTION("Put*Policy", IDENTITIES, EDITS | BOUNDARY, put_inline, "PolicyName PolicyDocument", ""),
    ACTION("Get*Policy", IDENTITIES, READS, get_inline, "PolicyName", ""),
    ACTION("Delete*Policy", IDENTITIES, EDITS | BOUNDARY, delete_document, "PolicyName", ""),
    ACTION("List*Policies", IDENTITIES, PAGED, list_inline, "", ""),

    ACTION("CreatePolicy", POLICY, CREATES, create_policy, "PolicyDocument",
           "Path Description Tags"),
    ACTION("GetPolicy", POLICY, READS, get_policy, "", ""),
    ACTION("DeletePolicy", POLICY, EDITS, delete_policy, "", ""),
    ACTION("ListPolicies", POLICY, LISTS | PAGED, list_policies, "",
           "Scope OnlyAttached PathPrefix PolicyUsageFilter"),
    ACTION("CreatePolicyVersion", POLICY, EDITS, create_version, "PolicyDocument", "SetAsDefault"),
    ACTION("GetPolicyVersion", POLICY, READS, get_version, "VersionId", ""),
    ACTION("SetDefaultPolicyVersion", POLICY, EDITS, set_default_version, "VersionId", ""),
    ACTION("DeletePolicyVersion", POLICY, EDITS, delete_document, "VersionId", ""),
    ACTION("ListPolicyVersions", POLICY, PAGED, list_versions, "", ""),

    ACTION("Attach*Policy", IDENTITIES, EDITS | BOUNDARY, attach, "PolicyArn", ""),
    ACTION("Detach*Policy", IDENTITIES, EDITS | BOUNDARY, detach, "PolicyArn", ""),
    ACTION("ListAttached*Policies", IDENTITIES, PAGED, list_attached, "", "PathPrefix"),
    ACTION("ListEntitiesForPolicy", POLICY, PAGED, list_policy_entities, "",
           "EntityFilter PathPrefix PolicyUsageFilter"),
    ACTION("Put*PermissionsBoundary", USER | ROLE, EDITS | BOUNDARY, put_boundary,
           "PermissionsBoundary", ""),
    ACTION("Delete*PermissionsBoundary", USER | ROLE, EDITS | BOUNDARY, delete_boundary, "", ""),

    ACTION("Tag*", TAGGED, EDITS, tag, "Tags", ""),
    ACTION("Untag*", TAGGED, EDITS, untag, "TagKeys", ""),
    ACTION("List*Tags", TAGGED, PAGED, list_tags, "", ""),

    ACTION("Create*", PROVIDER, CREATES, create_provider, "", "ClientIDList ThumbprintList Tags"),
    ACTION("Get*", PROVIDER, READS, get_provider, "", ""),
    ACTION("Delete*", PROVIDER, EDITS, delete, "", ""),
    ACTION("List*s", PROVIDER, LISTS, list_providers, "", ""),
    ACTION("AddClientIDTo*", PROVIDER, EDITS, add_client_id, "ClientID", ""),
    ACTION("RemoveClientIDFrom*", PROVIDER, EDITS, remove_client_id, "ClientID", ""),
    ACTION("Update*Thumbprint", PROVIDER, EDITS, set_thumbprints, "ThumbprintList", ""),

    ACTION("SimulatePrincipalPolicy", NO_KIND, SIMULATES | PAGED, simulate_principal,
           "PolicySourceArn ActionNames", "PolicyInputList " SIMULATION),
    ACTION("SimulateCustomPolicy", NO_KIND, LISTS | PAGED, simulate_custom,
           "PolicyInputList ActionNames", SIMULATION),

    ACTION("GetLoginProfile", USER, SELF, no_login_profile, "", ""),
    ACTION("DeleteLoginProfile", USER, SELF, no_login_profile, "", ""),
    EMPTY_LIST("ListInstanceProfilesForRole", ROLE, READS, "InstanceProfiles", ""),
    EMPTY_LIST("ListMFADevices", USER, SELF, "MFADevices", ""),
    EMPTY_LIST("ListSSHPublicKeys", USER, SELF, "SSHPublicKeys", ""),
    EMPTY_LIST("ListSigningCertificates", USER, SELF, "Certificates", ""),
    EMPTY_LIST("ListServiceSpecificCredentials", USER, SELF, "ServiceSpecificCredentials",
               "ServiceName"),
    EMPTY_LIST("ListVirtualMFADevices", NO_KIND, LISTS, "VirtualMFADevices", "AssignmentStatus"),
};

static bool matches(const char *pattern, enum iam_kind kind, const char *name) {
    for (; *pattern; pattern++) {
        const char *part = *pattern == '*' ? iam__kinds[kind].title : pattern;
        size_t len = *pattern == '*' ? strlen(part) : 1;
        if (strncmp(name, part, len) != 0)
            return false;
        name += len;
    }
    return *name == 0;
}

const struct iam__action *iam__action_find(const char *name, enum iam_kind *ret_kind) {
    for (size_t i = 0; name && i < IAM__COUNT(actions); i++) {
        for (enum iam_kind kind = 0; kind <= IAM_KIND_COUNT; kind++) {
            if ((actions[i].kinds & 1u << kind) && matches(actions[i].name, kind, name)) {
                *ret_kind = kind;
                return &actions[i];
            }
        }
    }
    return NULL;
}

bool iam_action_exists(const char *action) {
    enum iam_kind kind;
    return iam__action_find(action, &kind) != NULL;
}

bool iam_action_writes(const char *action) {
    enum iam_kind kind;
    const struct iam__action *found = iam__action_find(action, &kind);
    return found && (found->flags & (EDITS | CREATES));
}
