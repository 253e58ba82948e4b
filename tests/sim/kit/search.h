/* Searches a simulated disk for bytes that must not be stored in plain form. */
#ifndef TC_SIM_KIT_SEARCH_H
#define TC_SIM_KIT_SEARCH_H

#include "env/fs.h"

/* Return true, and set ret_path, if a file at or below `path` contains the text. All files must be
 * readable. */
bool sim_search(struct tc_fs *fs, const char *path, const char *text,
                char ret_path[TC_FS_PATH_MAX]);

#endif
