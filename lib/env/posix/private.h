/* Private functions shared by the files of env/posix. */
#ifndef TC_ENV_POSIX_PRIVATE_H
#define TC_ENV_POSIX_PRIVATE_H

#include "env/posix/posix.h"

/* Convert an errno value to a tc_err. */
tc_err posix__err(int error);
tc_err posix__open(struct tc_fs *fs, const char *path, unsigned flags, struct tc_file **ret_file);

#endif
