/* Collects the ARNs of a request for exec_scope.h, and checks their form. Tags, resource policies
 * and streams have their own checks of the form. */
#include "router/api/decode/api_decode_private.h"
#include "schema/arn.h"

static const struct {
    const char *member;
    const char *kind; /* NULL: a table, for which a plain name is accepted except by exports */
    const char *message;
} rules[] = {
    {"BackupArn", "backup", "Invalid Backup ARN"},
    {"ExportArn", "export", "Invalid Export ARN"},
    {"ImportArn", "import", "Invalid Import ARN"},
    {"SourceTableArn", NULL, "Invalid Request: sourceTableArn is not a valid ARN"},
    {"TableArn", NULL, "Invalid Request: tableArn is not a valid ARN"},
};

struct tc_slice api__table_name(struct tc_slice s) {
    struct tc_slice name;
    return tc_slice_has_prefix(s, TC_SLICE_LIT("arn:")) && api_arn_table(s, &name) ? name : s;
}

tc_err api__note_arn(struct api_decoder *d, struct tc_slice s) {
    struct api_slices *arns = &d->arns;
    struct api_arn_scope scope;
    if (!api_arn_scope(s, &scope))
        return TC_OK;
    struct tc_slice *items = api__grow(d, arns->items, arns->count, &d->arn_cap, sizeof s);
    if (items == NULL)
        return TC_ENOMEM;
    arns->items = items;
    arns->items[arns->count++] = s;
    return TC_OK;
}

static bool names_subject(const struct api_field *f) {
    static const char *const members[] = {"TableName", "TableArn", "ResourceArn", "BackupArn"};
    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++)
        if (strcmp(f->name, members[i]) == 0)
            return true;
    return false;
}

tc_err api__note_resource(struct api_decoder *d, const struct api_field *f, struct tc_slice s) {
    /* An iterator begins with the ARN of its stream. */
    if (strstr(f->name, "TableName") == NULL && strstr(f->name, "Arn") == NULL &&
        strcmp(f->name, "ShardIterator") != 0)
        return TC_OK;
    const struct tc_slice name = api_arn_name(s);
    if (names_subject(f) && api_is_name(name))
        d->named_table = name;
    return api__note_arn(d, s);
}

static bool refers_to(const struct api_decoder *d, struct tc_slice s, const char *kind) {
    struct api_arn arn;
    if (d->op == API_OP_EXPORT)
        return api_arn_table(s, &arn.table);
    return kind ? api_arn_read(s, kind, &arn) : api_is_name(api__table_name(s));
}

void api__check_arn_form(struct api_decoder *d, const struct api_field *f, struct tc_slice s) {
    if (strstr(f->name, "Arn") == NULL)
        return;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++)
        if (strcmp(f->name, rules[i].member) == 0 && !refers_to(d, s, rules[i].kind))
            d->arn_fault = rules[i].message;
}
