"""A leaderless store for test_packets.py, and its client. It replicates by UDP, on a fixed port."""

import json
import os
import socket
import socketserver
import sys
import threading
import time

from rift_client import serve

OWN = (os.environ["ADDRESS"], 7000)


class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        while data := self.request.recv(65536):
            self.request.sendall(data)


def node():
    data = {}
    socketserver.TCPServer.allow_reuse_address = True
    threading.Thread(target=socketserver.ThreadingTCPServer(OWN, Echo).serve_forever).start()
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(OWN)

    def spread():
        while True:
            for peer in os.environ["ADDRESSES"].split():
                udp.sendto(json.dumps(dict(data)).encode(), (peer, OWN[1]))
            time.sleep(int(os.environ["SET_round_ms"]) / 1000)

    threading.Thread(target=spread).start()
    while True:
        message, sender = udp.recvfrom(65536)
        data.update({key: max(new, data.get(key, new)) for key, new in json.loads(message).items()})
        if sender[1] != OWN[1]:
            udp.sendto(json.dumps(data).encode(), sender)


def call(change):
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(2)
        udp.connect(OWN)
        udp.send(json.dumps(change).encode())
        return json.loads(udp.recv(65536))


class Client:
    def status(self, request):
        return {"ready": call({}) is not None}

    def read(self, request):
        return call({}).get(request.key, [0, None])[1]

    def write(self, request):
        call({request.key: [time.monotonic(), request.value]})


node() if sys.argv[1] == "node" else serve(Client())
