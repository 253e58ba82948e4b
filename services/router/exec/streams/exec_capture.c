#include "router/exec/streams/exec_capture.h"

#include "base/array.h"

#define STREAM   TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM
#define KINESIS  TERCET__PB__CAPTURE_KIND__CAPTURE_KINESIS
#define ENABLING TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING
#define ENABLED  TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED
#define DISABLED TERCET__PB__CAPTURE_STATE__CAPTURE_DISABLED

/* In the order of api_stream_specification.view. */
static const struct {
    Tercet__Pb__CaptureView view;
    const char *name;
} views[] = {
    {TERCET__PB__CAPTURE_VIEW__VIEW_NEW_IMAGE, "NEW_IMAGE"},
    {TERCET__PB__CAPTURE_VIEW__VIEW_OLD_IMAGE, "OLD_IMAGE"},
    {TERCET__PB__CAPTURE_VIEW__VIEW_NEW_AND_OLD_IMAGES, "NEW_AND_OLD_IMAGES"},
    {TERCET__PB__CAPTURE_VIEW__VIEW_KEYS_ONLY, "KEYS_ONLY"},
};

const char *exec__view_name(Tercet__Pb__CaptureView view) {
    for (size_t i = 0; i < sizeof views / sizeof views[0]; i++)
        if (views[i].view == view)
            return views[i].name;
    return NULL;
}

bool exec__has_changing_capture(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_captures; i++)
        if (schema_capture_is_changing(d->captures[i]))
            return true;
    return false;
}

void exec__describe_table_stream(const Tercet__Pb__TableDescriptor *d,
                                 struct api_table_description *t) {
    const Tercet__Pb__Capture *stream = schema_newest_capture(d, STREAM);
    if (stream == NULL)
        return;
    t->stream_id = stream->id;
    if (stream->state == ENABLING || stream->state == ENABLED)
        t->stream_view = exec__view_name(stream->view);
    if (t->status == API_TABLE_ACTIVE && schema_capture_is_changing(stream))
        t->status = API_TABLE_UPDATING;
}

/* Remove all but the newest `kept_max` disabled captures of this kind. They stay readable, because
 * their stream records remain. */
static void prune_captures(Tercet__Pb__TableDescriptor *d, Tercet__Pb__CaptureKind kind,
                           size_t kept_max) {
    size_t seen = 0;
    for (size_t i = d->n_captures; i-- > 0;) {
        Tercet__Pb__Capture *old = d->captures[i];
        if (old->kind != kind || old->state != DISABLED || seen++ < kept_max)
            continue;
        d->n_captures--;
        memmove(d->captures + i, d->captures + i + 1, (d->n_captures - i) * sizeof *d->captures);
        tercet__pb__capture__free_unpacked(old, NULL);
    }
}

static Tercet__Pb__Capture *add_capture(Tercet__Pb__TableDescriptor *d,
                                        Tercet__Pb__CaptureKind kind, Tercet__Pb__CaptureView view,
                                        uint64_t now_ms) {
    Tercet__Pb__Capture *added = tc_malloc(sizeof *added);
    tercet__pb__capture__init(added);
    added->id = schema_next_capture_id(d, now_ms);
    added->kind = kind;
    added->view = view;
    added->state = ENABLING;
    prune_captures(d, kind, kind == KINESIS ? EXEC_OLD_DESTINATIONS_MAX : 0);
    TC_RESIZE(d->captures, d->n_captures + 1);
    d->captures[d->n_captures++] = added;
    d->schema_version++;
    return added;
}

enum api_error exec__set_stream(const struct exec_settings *c,
                                const struct api_stream_specification *requested,
                                Tercet__Pb__TableDescriptor *d) {
    Tercet__Pb__Capture *stream = schema_newest_capture(d, STREAM);
    if (d->global && !exec__enables_stream(requested))
        return exec__reject(c->diag, API_VALIDATION,
                            "One or more parameter values were invalid: Disabling Stream is not "
                            "allowed for a Global Table replica.");
    if (stream && schema_capture_is_changing(stream))
        return exec__reject(c->diag, API_RESOURCE_IN_USE,
                            "Attempt to change a resource which is still in use: The stream is "
                            "being %s. Table: %s",
                            stream->state == ENABLING ? "enabled" : "disabled", d->name);
    bool enabled = d->global || (stream && stream->state == ENABLED);
    if (enabled == exec__enables_stream(requested))
        return exec__reject(c->diag, API_VALIDATION, "Table %s: TableName: %s",
                            enabled ? "already has an enabled stream" : "has no stream to disable",
                            d->name);
    if (enabled) {
        schema_disable_capture(d, stream);
        return API_OK;
    }
    TC_ASSERT(requested->view >= 1 && requested->view <= sizeof views / sizeof views[0]);
    (void)add_capture(d, STREAM, views[requested->view - 1].view, c->now_ms);
    return API_OK;
}

/* ---- Kinesis destinations */

static bool wants_microseconds(const struct api_kinesis *in) {
    return in->configuration && in->configuration->precision == API_PRECISION_MICROSECOND;
}

enum api_error exec__enable_destination(const struct exec_settings *c, const struct api_kinesis *in,
                                        Tercet__Pb__TableDescriptor *d) {
    const Tercet__Pb__Capture *newest = schema_newest_capture(d, KINESIS);
    if (newest && newest->state != DISABLED)
        return exec__reject(c->diag, API_VALIDATION,
                            "Table is not in a valid state to enable Kinesis Streaming "
                            "Destination: EnableKinesisStreamingDestination must be DISABLED or "
                            "ENABLE_FAILED to perform ENABLE operation.");
    Tercet__Pb__Capture *added =
        add_capture(d, KINESIS, TERCET__PB__CAPTURE_VIEW__VIEW_NEW_AND_OLD_IMAGES, c->now_ms);
    exec__set_text(&added->kinesis_arn, in->arn);
    added->microseconds = wants_microseconds(in);
    return API_OK;
}

static Tercet__Pb__Capture *active_destination(const Tercet__Pb__TableDescriptor *d,
                                               struct tc_slice arn) {
    Tercet__Pb__Capture *k = schema_newest_capture(d, KINESIS);
    return k && k->state == ENABLED && tc_slice_eq(tc_slice_str(k->kinesis_arn), arn) ? k : NULL;
}

/* DynamoDB's message says "enable" even for DISABLE. */
static enum api_error reject_inactive(const struct exec_settings *c, const char *operation) {
    return exec__reject(c->diag, API_VALIDATION,
                        "Table is not in a valid state to enable Kinesis Streaming Destination: "
                        "KinesisStreamingDestination must be ACTIVE to perform %s operation.",
                        operation);
}

enum api_error exec__disable_destination(const struct exec_settings *c,
                                         const struct api_kinesis *in,
                                         Tercet__Pb__TableDescriptor *d) {
    Tercet__Pb__Capture *k = active_destination(d, in->arn);
    if (k == NULL)
        return reject_inactive(c, "DISABLE");
    schema_disable_capture(d, k);
    return API_OK;
}

enum api_error exec__update_destination(const struct exec_settings *c, const struct api_kinesis *in,
                                        Tercet__Pb__TableDescriptor *d) {
    Tercet__Pb__Capture *k = active_destination(d, in->arn);
    if (k == NULL)
        return reject_inactive(c, "UPDATE");
    if (k->microseconds == wants_microseconds(in))
        return exec__reject(c->diag, API_VALIDATION,
                            "Invalid Request: Precision is already set to the desired value of %s",
                            k->microseconds ? "MICROSECOND" : "MILLISECOND");
    k->microseconds = wants_microseconds(in);
    return API_OK;
}
