/* Reduces the problems of a cluster to their effect on clients and their causes.
 *
 * Every problem belongs to exactly one cause. It is folded under another problem only if that one
 * is known to produce it, so an independent fault remains a cause of its own. The effect is
 * unknown whenever daemons that this process cannot reach could change it. Nothing here does I/O.
 */
#ifndef TC_CLUSTER_STATUS_DIAGNOSIS_H
#define TC_CLUSTER_STATUS_DIAGNOSIS_H

#include <stddef.h>

enum status_effect {
    STATUS_UNKNOWN,
    STATUS_SERVED,
    STATUS_DEGRADED, /* all tables are served, but slowly or without some feature */
    STATUS_PARTIAL,  /* some requests for items fail */
    STATUS_OUTAGE,
};

/* The texts are sentences. They stay valid until status_deinit. */
struct status_cause {
    const char *text;
    const char *alert;   /* as in struct status_advice */
    const char *action;  /* commands are in backquotes, and fit the deployment */
    const char *runbook; /* where the deployment has the page */
};

struct status_diagnosis {
    enum status_effect effect;
    const char *effect_text;
    struct status_cause *causes; /* the gravest one for clients comes first */
    size_t cause_count;          /* 0 if the cluster is healthy */
};

struct status;
struct status_finding;

/* Set s->diagnosis, and `cause` and `is_symptom` of each problem. status_check calls this. */
void status_diagnose(struct status *s);
/* Return a single finding with the commands and the page that fit the deployment. */
struct status_cause status_advise(struct status *s, const struct status_finding *f);
/* Add the members "effect" and "causes" to the open object of cluster/emit. */
void status_emit_diagnosis(const struct status *s);

#endif
