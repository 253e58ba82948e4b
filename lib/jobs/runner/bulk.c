/* One attempt of a bulk operation: take it over, write the remaining items, record that writing has
 * stopped, write the manifest, and record the final state. */
#include "base/alloc.h"
#include "base/hash.h"
#include "jobs/bulk/input.h"
#include "jobs/runner/bulk_private.h"
#include "proto/bytes.h"

#include <inttypes.h>

/* ---- buckets */

tc_err bulk__output_result(struct bulk_job *x, tc_err err) {
    if (err == TC_OK)
        return TC_OK;
    const char *why = transfer_place_why(x->output.place, err);
    tc_buf_printf(&x->why, "The output cannot be written: %s", why);
    if (!x->output.place->transient)
        x->code = jobs__bucket_code(err, why, "InternalError");
    return err;
}

/* The buckets borrow the strings of `q`. */
static tc_err open_buckets(struct bulk_job *x, const Tercet__Pb__BulkRequest *q) {
    TC_TRY(jobs__open_bucket(x->jobs, q->input->bucket, /* create= */ false, &x->input, &x->code,
                             &x->why));
    transfer_place_require(x->input, &(struct objstore_terms){.owner = q->input->owner});
    if (q->output->bucket[0]) {
        const struct objstore_terms terms = {
            .owner = q->output->owner, .encryption = q->sse_algorithm, .kms_key = q->sse_kms_key};
        TC_TRY(jobs__open_bucket(x->jobs, q->output->bucket, /* create= */ true, &x->output.place,
                                 &x->code, &x->why));
        transfer_place_require(x->output.place, &terms);
    }
    x->code = NULL;
    return TC_OK;
}

static tc_err fail_listing(struct bulk_job *x, tc_err err, const char *why) {
    tc_buf_printf(&x->why, "The input cannot be listed: %s", why);
    if (!x->input->transient)
        x->code =
            jobs__bucket_code(err, why, err == TC_ENOTFOUND ? "S3NoSuchKey" : "InvalidInputFile");
    return err;
}

static tc_err read_etags(struct bulk_job *x, struct bulk_etags *etags) {
    tc_err err = bulk_etags_read(etags, x->input, x->r->request->input->prefix, &x->found);
    return err == TC_OK ? TC_OK : fail_listing(x, err, transfer_place_why(x->input, err));
}

static tc_err list_input(struct bulk_job *x) {
    const char *prefix = x->r->request->input->prefix;
    tc_err err = x->r->confined ? transfer_find_confined(x->input, prefix, &x->found)
                                : transfer_find(x->input, prefix, &x->found);
    if (err != TC_OK)
        return fail_listing(x, err, x->found.why);
    TC_TRY(read_etags(x, &x->etags));
    x->code = bulk_input_accept(x->r, &x->found, &x->etags, &x->why);
    x->listed = x->code == NULL;
    if (x->listed && x->found.summary_is_denied)
        DAEMON_WARN(x->jobs->config.log, TRANSFER_UNVERIFIED_TEXT ": table=%s",
                    x->r->request->table);
    return x->listed ? TC_OK : TC_EINVAL;
}

/* An object may also have been replaced after it was read. */
static tc_err check_input_unchanged(struct bulk_job *x) {
    struct bulk_etags now = {0};
    tc_err err = read_etags(x, &now);
    const char *name = err == TC_OK ? bulk_input_replaced(&x->found, &x->etags, &now) : NULL;
    bulk_etags_deinit(&now);
    if (name == NULL)
        return err;
    x->code = "InputChanged";
    tc_buf_printf(&x->why, "The object %s changed during the operation; load it again", name);
    return TC_EINVAL;
}

/* ---- writing */

static tc_err write_items(struct bulk_job *x) {
    TC_TRY(list_input(x));
    if (x->r->stopped)
        return TC_OK;
    TC_TRY(bulk__output_result(x, x->r->run ? bulk_output_roll_back(&x->output)
                                            : bulk_output_probe(&x->output)));
    x->r->run++;
    x->r->error_files = x->r->condition_files = 0;
    TC_TRY(bulk__save_keeping_time(x));
    TC_TRY(bulk__read_table(x));
    TC_TRY(bulk__load(x));
    return check_input_unchanged(x);
}

/* ---- ending */

/* Move the failure from the attempt to the record, which keeps only its first one. */
static void record_failure(struct bulk_job *x) {
    if (x->r->failure_code[0] == 0) {
        bulk_make_utf8(&x->why);
        tc_buf_append_u8(&x->why, 0);
        x->r->failure_code = tc_strdup(x->code);
        x->r->failure_text = tc_strdup((const char *)x->why.data);
    }
    x->code = NULL;
    tc_buf_clear(&x->why);
}

static tc_err write_manifest(struct bulk_job *x) {
    if (x->r->failure_code[0])
        TC_TRY(bulk_output_roll_back(&x->output));
    return x->listed ? bulk_output_manifest(&x->output, &x->found, &x->etags) : TC_OK;
}

static Tercet__Pb__BulkState final_state(const Tercet__Pb__BulkRecord *r) {
    if (r->failure_code[0])
        return TERCET__PB__BULK_STATE__BULK_FAILED;
    if (r->state == TERCET__PB__BULK_STATE__BULK_CANCELLING)
        return TERCET__PB__BULK_STATE__BULK_CANCELLED;
    return r->failed_items > 0 ? TERCET__PB__BULK_STATE__BULK_COMPLETED_WITH_ERRORS
                               : TERCET__PB__BULK_STATE__BULK_COMPLETED;
}

/* The checkpoint never changes once `stopped` is stored, so all attempts write the same manifest.
 */
static tc_err end_operation(struct bulk_job *x) {
    if (x->code) {
        TC_TRY(bulk__revert(x));
        record_failure(x);
    }
    x->r->stopped = true;
    TC_TRY(bulk__save(x));
    tc_err err = bulk__output_result(x, write_manifest(x));
    if (x->code)
        record_failure(x);
    else if (err != TC_OK)
        return err;
    x->r->state = final_state(x->r);
    x->r->n_objects = 0;
    return jobs__write(x->jobs, x->record, &x->r->base);
}

static void log_attempt(struct bulk_job *x, tc_err err) {
    const Tercet__Pb__BulkRecord *r = x->r;
    for (size_t i = 0; i < x->why.len; i++)
        if (x->why.data[i] == '"')
            x->why.data[i] = '\''; /* a double quote would end the value in the log line */
    if (x->why.len == 0)
        tc_buf_append_str(&x->why, tc_err_text(err));
    if (err == TC_OK)
        DAEMON_INFO(x->jobs->config.log,
                    "bulk operation ended: table=%s id=%s state=%s items=%" PRIu64
                    " failed=%" PRIu64 " code=\"%s\"",
                    r->request->table, r->id, bulk_state_name(r->state), r->processed_items,
                    r->failed_items, r->failure_code);
    else
        DAEMON_WARN(x->jobs->config.log,
                    "bulk operation interrupted, it will resume from its checkpoint: table=%s "
                    "id=%s why=\"%.*s\"",
                    r->request->table, r->id, TC_SLICE_ARGS(tc_buf_slice(&x->why)));
}

void jobs__bulk(struct jobs *j, struct job_record *r, const Tercet__Pb__BulkRecord *b) {
    struct bulk_job x = {
        .jobs = j, .record = r, .r = (Tercet__Pb__BulkRecord *)proto_dup(&b->base)};
    x.output.record = x.r;
    x.r->worker = tc_hash64(tc_slice_str(j->lease.holder), 0);
    tc_err err = jobs__write(j, r, &x.r->base);
    if (err == TC_OK)
        err = open_buckets(&x, b->request);
    if (err == TC_OK)
        err = write_items(&x);
    if (err == TC_OK || x.code)
        err = end_operation(&x);
    log_attempt(&x, err);
    bulk_output_deinit(&x.output);
    transfer_place_free(x.output.place);
    transfer_place_free(x.input);
    bulk_etags_deinit(&x.etags);
    transfer_found_deinit(&x.found);
    tercet__pb__table_descriptor__free_unpacked(x.table, NULL);
    bulk_free(x.r);
    tc_buf_deinit(&x.why);
}
