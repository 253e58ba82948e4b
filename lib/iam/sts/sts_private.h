/* The limits and action names that the validation and the actions share. */
#ifndef TC_IAM_STS_STS_PRIVATE_H
#define TC_IAM_STS_STS_PRIVATE_H

#include "iam/sts/sts.h"

enum {
    STS__SESSION_S_MIN = 900,
    STS__ROLE_SESSION_S_DEFAULT = 3600,
    STS__ROLE_SESSION_S_MAX = 43200,
    STS__CHAINED_SESSION_S_MAX = 3600,
    STS__USER_SESSION_S_DEFAULT = 43200,
    STS__USER_SESSION_S_MAX = STS_SESSION_S_MAX,
};

/* The values are bits, so that a parameter can name a set of actions. */
enum sts__action {
    STS__UNKNOWN = 0,
    STS__CALLER_IDENTITY = 1,
    STS__SESSION_TOKEN = 2,
    STS__ROLE = 4,
    STS__WEB_ROLE = 8,
};

enum sts__action sts__action_of(const struct form *form);

#endif
