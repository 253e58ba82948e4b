/* A library that tests/integration/operations/test_upgrade.py preloads into a router. It removes
 * the item from GetItem responses. */
#include <dlfcn.h>
#include <string.h>
#include <sys/socket.h>

typedef ssize_t send_message(int fd, const struct msghdr *message, int flags);

ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
    static const char name[] = "\"Item\":";
    for (size_t i = 0; i < message->msg_iovlen; i++) {
        const struct iovec *part = &message->msg_iov[i];
        char *found = memmem(part->iov_base, part->iov_len, name, sizeof name - 1);
        if (found)
            found[1] = 'X';
    }
    send_message *next;
    *(void **)&next = dlsym(RTLD_NEXT, "sendmsg");
    return next(fd, message, flags);
}
