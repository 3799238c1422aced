"""Services and their load for test_services.py.

    relay.py serve [NEXT]   answers each line, after the service at NEXT has; $SLOW delays its start and stop
    relay.py ask ADDRESS    asks once
    relay.py load ADDRESS   asks for ever, and prints whether it was served
"""

import os
import signal
import socket
import socketserver
import sys
import time

SLOW = float(os.environ.get("SLOW", "0"))


def ask(address):
    host, port = address.split(":")
    try:
        with socket.create_connection((host, int(port)), timeout=1) as server:
            server.sendall(b"?\n")
            return server.recv(1) == b"!"
    except OSError:
        return False


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        if self.rfile.readline():
            self.wfile.write(b"!" if all(map(ask, sys.argv[2:])) else b"-")


def stop(*_):
    time.sleep(SLOW)
    print("stopped")
    os._exit(0)


if sys.argv[1] == "ask":
    sys.exit(not ask(sys.argv[2]))
while sys.argv[1] == "load":
    print("served" if ask(sys.argv[2]) else "unserved", flush=True)
    time.sleep(0.05)
signal.signal(signal.SIGTERM, stop)
time.sleep(SLOW)
print("started")
socketserver.TCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
