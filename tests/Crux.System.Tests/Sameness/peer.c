// A server and its clients, for peers.sh. A client prints one line: its result, or the name of the error.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <errno.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char GROUP[] = "239.1.2.3";
static unsigned char buffer[65536];

static long check(long result) {
    if (result >= 0)
        return result;
    puts(errno == EAGAIN || errno == EINPROGRESS ? "timeout" : strerrorname_np(errno));
    exit(1);
}

static struct addrinfo *resolve(const char *host, const char *port, int family) {
    struct addrinfo *found;
    int code = getaddrinfo(host, port, &(struct addrinfo){.ai_family = family, .ai_socktype = SOCK_STREAM}, &found);
    if (code == 0)
        return found;
    puts(code == EAI_NONAME ? "unknown" : gai_strerror(code));
    exit(1);
}

static int open_socket(int type) {
    int descriptor = check(socket(AF_INET, type, 0));
    struct timeval limit = {.tv_sec = atoi(getenv("SECONDS_TO_WAIT") ?: "10")};
    setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    setsockopt(descriptor, SOL_SOCKET, SO_BROADCAST, &(int){1}, sizeof(int));
    return descriptor;
}

static int open_to(int type, const char *host, const char *port) {
    int descriptor = open_socket(type);
    check(connect(descriptor, resolve(host, port, AF_INET)->ai_addr, sizeof(struct sockaddr_in)));
    return descriptor;
}

static int open_on(int type, const char *host, const char *port) {
    int descriptor = check(socket(AF_INET, type, 0));
    check(bind(descriptor, resolve(host, port, AF_INET)->ai_addr, sizeof(struct sockaddr_in)));
    return descriptor;
}

static void answer_datagrams(const char *role, int server) {
    struct ip_mreq group = {.imr_multiaddr.s_addr = inet_addr(GROUP)};
    if (!strcmp(role, "server"))
        setsockopt(server, IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof group);
    for (struct sockaddr_in sender;;) {
        long size = recvfrom(server, buffer, sizeof buffer, 0, &sender, &(socklen_t){sizeof sender});
        long length = 1 + sprintf((char *)buffer, "%s got %ld from %s", role, size, inet_ntoa(sender.sin_addr));
        sendto(server, buffer, size > length ? size : length, 0, &sender, sizeof sender);
    }
}

// It answers a connection only after the caller has closed its half.
static void serve(const char *role, const char *host, const char *port) {
    int datagrams = open_on(SOCK_DGRAM, host, port), listener = open_on(SOCK_STREAM, host, port);
    check(listen(listener, 64));
    signal(SIGCHLD, SIG_IGN);
    // The command returns once the port is open.
    check(daemon(0, 0));
    if (fork() == 0)
        answer_datagrams(role, datagrams);
    for (struct sockaddr_in caller, own;;) {
        int client = accept(listener, &caller, &(socklen_t){sizeof caller});
        if (fork() == 0) {
            long total = 0;
            for (long size; (size = read(client, buffer, sizeof buffer)) > 0;)
                total += size;
            getsockname(client, &own, &(socklen_t){sizeof own});
            dprintf(client, "%s at %s", role, inet_ntoa(own.sin_addr));
            dprintf(client, " got %ld from %s", total, inet_ntoa(caller.sin_addr));
            _exit(0);
        }
        close(client);
    }
}

static void call(const char *host, const char *port, long size) {
    int stream = open_to(SOCK_STREAM, host, port);
    while (size > 0)
        size -= check(write(stream, buffer, size < 4096 ? size : 4096));
    shutdown(stream, SHUT_WR);
    check(recv(stream, buffer, sizeof buffer - 1, MSG_WAITALL));
    puts((char *)buffer);
}

// A connected socket takes an answer only from the address that it has sent to.
static void send_datagram(const char *host, const char *port, long size) {
    int sender = open_to(SOCK_DGRAM, host, port);
    check(send(sender, buffer, size, 0));
    long length = check(recv(sender, buffer, sizeof buffer, 0));
    printf("%s, answer %s\n", buffer, length >= size ? "whole" : "cut");
}

static void send_to_all(const char *host, const char *port) {
    int sender = open_socket(SOCK_DGRAM);
    check(sendto(sender, "x", 1, 0, resolve(host, port, AF_INET)->ai_addr, sizeof(struct sockaddr_in)));
    do
        check(recv(sender, buffer, sizeof buffer, 0));
    while (strncmp((char *)buffer, "server ", 7));
    puts("answered");
}

static void print_addresses(const char *host) {
    char text[NI_MAXHOST];
    for (struct addrinfo *it = resolve(host, NULL, AF_UNSPEC); it; it = it->ai_next) {
        getnameinfo(it->ai_addr, it->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST);
        printf("%s%s", text, it->ai_next ? " " : "\n");
    }
}

static void print_name(const char *address) {
    char name[NI_MAXHOST];
    struct addrinfo *found = resolve(address, NULL, AF_INET);
    puts(getnameinfo(found->ai_addr, found->ai_addrlen, name, sizeof name, NULL, 0, NI_NAMEREQD) ? "unknown" : name);
}

// One question to the name server, as the resolvers of nginx, Go and Node.js ask it.
static void ask(int type, const char *name, int record, int prints_lifetime) {
    unsigned char query[512] = {0, 0, 0, 7, 1, 0, 0, 1}, *end = query + 2 + NS_HFIXEDSZ;
    end += ns_name_compress(name, end, NS_MAXCDNAME, NULL, NULL);
    NS_PUT16(record, end);
    NS_PUT16(ns_c_in, end);
    long size = query[1] = end - query - 2;
    int server = open_to(type, "127.0.0.11", "53"), prefix = type == SOCK_STREAM ? 2 : 0;
    check(send(server, query + 2 - prefix, size + prefix, 0));
    if (prefix)
        check(recv(server, buffer, prefix, MSG_WAITALL));
    check(recv(server, buffer, prefix ? ns_get16(buffer) : sizeof buffer, prefix ? MSG_WAITALL : 0));
    // The first answer follows the question, and its name is a pointer or the question's name again.
    int name_size = buffer[size] >= NS_CMPRSFLGS ? 2 : size - NS_HFIXEDSZ - NS_QFIXEDSZ;
    if (prints_lifetime)
        printf("%lu\n", ns_get32(buffer + size + name_size + 4));
    else
        printf("code %d, %d answers, recursion %d\n", buffer[3] & 15, ns_get16(buffer + 6), buffer[3] >> 7);
}

int main(int count, char **words) {
    const char *command = count > 2 ? words[1] : "";
    if (!strcmp(command, "serve"))
        serve(words[2], words[3], words[4]);
    else if (!strcmp(command, "call"))
        call(words[2], words[3], count > 4 ? atol(words[4]) : 0);
    else if (!strcmp(command, "send"))
        send_datagram(words[2], words[3], atol(words[4]));
    else if (!strcmp(command, "send-to-all"))
        send_to_all(words[2], words[3]);
    else if (!strcmp(command, "resolve"))
        print_addresses(words[2]);
    else if (!strcmp(command, "reverse"))
        print_name(words[2]);
    else if (!strcmp(command, "ask"))
        ask(strcmp(words[2], "tcp") ? SOCK_DGRAM : SOCK_STREAM, words[3], atoi(words[4]), 0);
    else if (!strcmp(command, "lifetime"))
        ask(SOCK_DGRAM, words[2], ns_t_a, 1);
    else
        return 2;
    return 0;
}
