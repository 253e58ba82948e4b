/* Listing and searching the records of one kind. */
#include "router/exec/records/exec_record.h"

enum {
    SEARCH_PAGE_RECORDS = 1000, /* records per storage call */
};

struct listing {
    struct exec_records asked;
    struct tc_slice last; /* name of the last record listed */
    size_t shown;
    bool more; /* more records follow this page */
};

/* Request one extra record, to learn whether more follow a full page. */
static uint32_t next_read_limit(const struct listing *l) {
    return (uint32_t)(l->asked.wanted - l->shown + 1);
}

/* The extra record is removed from the response again. */
static tc_err list_record(struct exec_walk *w, const struct system_record *r) {
    struct exec_op *op = w->op;
    struct listing *l = w->user;
    size_t before = op->req->out->len;
    if (!l->asked.show(op, r))
        return TC_OK;
    l->more = w->enough = l->shown == l->asked.wanted;
    if (l->more) {
        op->req->out->len = before;
        return TC_OK;
    }
    l->last = tc_arena_dup(op->req->arena, r->name);
    l->shown++;
    w->limit = next_read_limit(l);
    return TC_OK;
}

static void on_page_listed(struct exec_walk *w) {
    const struct listing *l = w->user;
    l->asked.end(w->op, l->more ? l->last : TC_SLICE_EMPTY);
}

void exec__records_list(struct exec_op *op, const struct exec_records *records) {
    struct {
        struct listing l;
        struct exec_walk w;
    } *both = tc_arena_calloc(op->req->arena, 1, sizeof *both);
    TC_ASSERT(both != NULL);
    both->l.asked = *records;
    both->w = (struct exec_walk){.op = op,
                                 .kind = records->kind,
                                 .newest_first = records->newest_first,
                                 .after = records->after,
                                 .limit = next_read_limit(&both->l),
                                 .user = &both->l,
                                 .visit = list_record,
                                 .end = on_page_listed};
    exec__records_walk(&both->w);
}

/* ---- searching */

struct searching {
    struct exec_search asked;
    struct system_record found; /* kind is NULL until a record matches */
};

static bool match_record(struct exec_op *op, const struct system_record *r) {
    struct searching *s = op->substep;
    if (!s->asked.match(op, r))
        return false;
    s->found =
        (struct system_record){tc_slice_str(s->asked.kind), tc_arena_dup(op->req->arena, r->name),
                               r->version, tc_arena_dup(op->req->arena, r->data)};
    return false;
}

static void on_search_done(struct exec_op *op, struct tc_slice last) {
    const struct searching *s = op->substep;
    (void)last;
    s->asked.then(op, s->found.kind.data ? &s->found : NULL);
}

void exec__record_search(struct exec_op *op, const struct exec_search *search) {
    struct searching *s = tc_arena_calloc(op->req->arena, 1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->asked = *search;
    op->substep = s;
    exec__records_list(op, &(struct exec_records){.kind = search->kind,
                                                  .wanted = SEARCH_PAGE_RECORDS,
                                                  .show = match_record,
                                                  .end = on_search_done});
}
