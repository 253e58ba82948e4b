#include "cluster/admin/directory.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

bool directory_create_all(const char *path) {
    char part[DIRECTORY_PATH_BYTES_MAX];
    for (size_t i = 1; path[i - 1] != '\0' && i < sizeof part; i++) {
        if (path[i] != '/' && path[i] != '\0')
            continue;
        memcpy(part, path, i);
        part[i] = '\0';
        if (mkdir(part, 0755) != 0 && errno != EEXIST)
            return false;
    }
    return true;
}

void directory_remove_tree(const char *path) {
    char command[] = "/bin/rm";
    char flag[] = "-rf";
    char *argv[] = {command, flag, (char *)(uintptr_t)path, NULL};
    extern char **environ;
    pid_t pid = fork();
    if (pid == 0) {
        execve(command, argv, environ);
        _exit(127);
    }
    if (pid > 0)
        (void)waitpid(pid, NULL, 0);
}

bool directory_is_lost_and_found(const char *name) {
    return strcmp(name, "lost+found") == 0;
}
