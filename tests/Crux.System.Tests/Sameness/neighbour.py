"""Accepts connections on port 8000. With addresses as arguments it is a name server too: ADDRESS=ANSWER."""
import socket
import sys
import threading

KNOWN = (b"\x09neighbour\x07example\0", b"\x07special\x07example\0")


def reply(query, answer):
    question = query[12 : query.index(0, 12) + 5]
    if question[:-4] not in KNOWN:
        return query[:2] + b"\x81\x83\0\1\0\0\0\0\0\0" + question
    if question[-4:-2] != b"\0\1":
        return query[:2] + b"\x81\x80\0\1\0\0\0\0\0\0" + question
    record = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(answer)
    return query[:2] + b"\x81\x80\0\1\0\1\0\0\0\0" + question + record


def answer_datagrams(address, answer):
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((address, 53))
    while True:
        query, client = server.recvfrom(512)
        server.sendto(reply(query, answer), client)


def answer_streams(address, answer):
    server = socket.create_server((address, 53))
    while True:
        with server.accept()[0] as client, client.makefile("rb") as stream:
            message = reply(stream.read(int.from_bytes(stream.read(2))), answer)
            client.sendall(len(message).to_bytes(2) + message)


for pair in sys.argv[1:]:
    for serve in answer_datagrams, answer_streams:
        threading.Thread(target=serve, args=pair.split("=")).start()
listener = socket.create_server(("", 8000))
while True:
    listener.accept()[0].close()
