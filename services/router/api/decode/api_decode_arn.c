/* Checks the form of parameters that hold an ARN, which follow the same rule in every operation.
 * Tags, resource policies and streams have their own checks. */
#include "router/api/api_arn.h"
#include "router/api/decode/api_decode_private.h"

static const struct {
    const char *member;
    const char *kind; /* NULL: a table, for which a plain name is accepted too */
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

tc_err api__note_table_arn(struct api_decoder *d, struct tc_slice s) {
    struct api_slices *arns = &d->table_arns;
    if (api__table_name(s).len == s.len)
        return TC_OK;
    struct tc_slice *items = api__grow(d, arns->items, arns->count, &d->table_arn_cap, sizeof s);
    if (items == NULL)
        return TC_ENOMEM;
    arns->items = items;
    arns->items[arns->count++] = s;
    return TC_OK;
}

static bool refers_to(struct tc_slice s, const char *kind) {
    struct api_arn arn;
    return kind ? api_arn_read(s, kind, &arn) : api_is_name(api__table_name(s));
}

void api__check_arn_form(struct api_decoder *d, const struct api_field *f, struct tc_slice s) {
    if (strstr(f->name, "Arn") == NULL)
        return;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++)
        if (strcmp(f->name, rules[i].member) == 0 && !refers_to(s, rules[i].kind))
            d->arn_fault = rules[i].message;
}
