// The part of the probe that a shell can't do.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <mqueue.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

// In a child, because a call may change the process or end it.
#define TRY(name, ...)                                                                         \
    if (fork() == 0) {                                                                        \
        long result = (__VA_ARGS__);                                                          \
        dprintf(1, "@ system call %s = %s\n", name, result < 0 ? strerrorname_np(errno) : "ok"); \
        _exit(0);                                                                             \
    }                                                                                         \
    wait(NULL)

static int listen_on(int port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    return bind(socket(AF_INET, SOCK_STREAM, 0), (struct sockaddr *)&address, sizeof address);
}

static void report(void) {
    char zeros[256] = {0};
    TRY("add_key", syscall(SYS_add_key, "user", "probe", "x", 1, -2));
    TRY("bpf", syscall(SYS_bpf, 0, zeros, sizeof zeros));
    TRY("chroot", chroot("/"));
    TRY("clone3", syscall(SYS_clone3, NULL, 0));
    TRY("io_uring_setup", syscall(SYS_io_uring_setup, 1, zeros));
    TRY("listen on port 81", listen_on(81));
    TRY("mlock", syscall(SYS_mlock, zeros, sizeof zeros));
    TRY("mount", syscall(SYS_mount, "none", "/missing", "tmpfs", 0, NULL));
    TRY("mq_open", mq_open("/probe", O_CREAT | O_RDWR, 0600, &(struct mq_attr){.mq_maxmsg = 1, .mq_msgsize = 8}));
    TRY("nice", syscall(SYS_setpriority, 0, 0, -5));
    TRY("ptrace", syscall(SYS_ptrace, 0, 0, 0, 0));
    TRY("sethostname", syscall(SYS_sethostname, zeros, sizeof zeros));
    TRY("socket of ICMP", socket(AF_INET, SOCK_DGRAM, IPPROTO_ICMP));
    TRY("socket of raw IP", socket(AF_INET, SOCK_RAW, IPPROTO_ICMP));
    TRY("socket of vsock", socket(AF_VSOCK, SOCK_STREAM, 0));
    TRY("unshare user", unshare(CLONE_NEWUSER));
    TRY("userfaultfd", syscall(SYS_userfaultfd, 0));
}

static const char *kind_of(int descriptor) {
    struct stat status;
    fstat(descriptor, &status);
    return isatty(descriptor) ? "terminal" : S_ISFIFO(status.st_mode) ? "pipe" : "other";
}

// Notes what the engine has left in the process, and runs the shell script.
static int start(char **arguments) {
    char noted[512];
    unsigned long ignored = 0, blocked = 0;
    sigset_t mask;
    sigprocmask(SIG_BLOCK, NULL, &mask);
    for (int number = 1; number < 32; number++) {
        struct sigaction action;
        sigaction(number, NULL, &action);
        ignored |= (unsigned long)(action.sa_handler == SIG_IGN) << number;
        blocked |= (unsigned long)sigismember(&mask, number) << number;
    }
    int open_files = 0;
    for (int descriptor = 0; descriptor < 1024; descriptor++)
        open_files += fcntl(descriptor, F_GETFD) >= 0;
    struct pollfd input = {.fd = 0, .events = POLLIN};
    snprintf(noted, sizeof noted,
             "@ signals = ignored %lx blocked %lx\t@ streams = %s %s %s\t@ input = %s\t@ open files = %d\t@ leads a session = %d",
             ignored, blocked, kind_of(0), kind_of(1), kind_of(2), poll(&input, 1, 100) ? "ended" : "open", open_files,
             getsid(0) == getpid());
    setenv("NOTED", noted, 1);
    arguments[0] = "/probe";
    return execv(arguments[0], arguments);
}

static void attributes(const char *path) {
    const char *names[] = {"user.note", "security.capability"};
    for (int index = 0; index < 2; index++) {
        unsigned char value[64];
        ssize_t length = lgetxattr(path, names[index], value, sizeof value);
        for (int at = 0; at < length; at++)
            printf("%02x%s", value[at], at == length - 1 ? " " : "");
    }
}

static void capabilities(void) {
    unsigned header[2] = {0x20080522, 0}, sets[6];
    syscall(SYS_capget, header, sets);
    printf("%x\n", sets[0]);
}

int main(int count, char **arguments) {
    const char *command = count > 1 ? arguments[1] : "";
    if (!strcmp(command, "start"))
        return start(arguments + 1);
    if (!strcmp(command, "report"))
        report();
    else if (!strcmp(command, "euid"))
        printf("%d\n", geteuid());
    else if (!strcmp(command, "capabilities"))
        capabilities();
    else if (!strcmp(command, "attributes"))
        attributes(arguments[2]);
    else
        return 2;
    return 0;
}
