"""A program for test_packets.py. It uses TCP sockets to n1 until each fails, and prints how."""

import errno
import os
import socket
import threading
import time


def dial():
    tcp = socket.socket()
    tcp.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 1000)
    tcp.connect((os.environ["FIRST"], 7000))
    return tcp


def busy(tcp):
    while tcp.send(b"x") and tcp.recv(1):
        time.sleep(0.02)


def idle(tcp):
    tcp.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL):
        tcp.setsockopt(socket.IPPROTO_TCP, option, 1)
    tcp.recv(1)


def connect(tcp):
    while True:
        dial().close()
        time.sleep(0.1)


def report(use, tcp):
    try:
        use(tcp)
    except OSError as error:
        os.write(1, f"{use.__name__} {errno.errorcode[error.errno]}\n".encode())


for use in (busy, idle, connect):
    threading.Thread(target=report, args=(use, dial())).start()
