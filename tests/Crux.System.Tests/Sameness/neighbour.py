"""Accepts connections on port 8000. With addresses as arguments it is a name server too: ADDRESS=ANSWER."""
import socket
import sys
import threading


def answer_names(address, answer):
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((address, 53))
    while True:
        query, client = server.recvfrom(512)
        question = query[12 : query.index(0, 12) + 5]
        record = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(answer)
        server.sendto(query[:2] + b"\x81\x80\0\1\0\1\0\0\0\0" + question + record, client)


for pair in sys.argv[1:]:
    threading.Thread(target=answer_names, args=pair.split("=")).start()
listener = socket.create_server(("", 8000))
while True:
    listener.accept()[0].close()
