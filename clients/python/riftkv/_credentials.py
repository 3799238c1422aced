"""What a client shows to a secured cluster: TLS, and a token or a certificate."""
from __future__ import annotations

import binascii
import contextlib
import ipaddress
import os
import re
import ssl
import time
from pathlib import Path
from typing import Any, Sequence

import grpc

from riftkv._clock import monotonic, wall_time
from riftkv._errors import NotDone

NODE_NAME = "riftkv"  # in the certificate of every node, whatever its address
REREAD_AFTER = 2.0  # seconds


def _read(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError as error:
        raise NotDone("invalid", f"cannot read {path}: {error.strerror}") from None


def _has_expired(pem: bytes) -> bool:
    """Whether all certificates have. The standard library cannot parse one, so this searches for its two dates."""
    ends = []
    for body in re.findall(rb"BEGIN CERTIFICATE-+([^-]+)", pem):
        with contextlib.suppress(binascii.Error):
            dates = re.search(rb"\x30\x1e\x17\x0d\d{12}Z\x17\x0d(\d{12})Z", binascii.a2b_base64(body))
            # Dates from 2050 on have another form.
            ends.append(dates[1].decode() if dates else "99")
    return bool(ends) and max(ends) <= time.strftime("%y%m%d%H%M%S", time.gmtime(wall_time()))


def _read_folder(folder: Path) -> list[bytes]:
    own = ("tls.key", "tls.crt") if (folder / "tls.crt").exists() else ()
    return [_read(folder / name) for name in ("ca.crt", *own)]


def _check_folder(folder: Path) -> None:
    certificate, key = folder / "tls.crt", folder / "tls.key"
    for what, path in (("the CA certificate", folder / "ca.crt"), ("the certificate", certificate)):
        if path.exists() and _has_expired(_read(path)):
            raise NotDone("invalid", f"{what} {path} has expired")
    try:
        if certificate.exists():
            ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_cert_chain(certificate, key, password="")
    except OSError as error:
        raise NotDone("invalid", f"{key} is not the unencrypted key of {certificate}: {error}") from None


def _is_loopback(address: str) -> bool:
    host = address.rpartition(":")[0].strip("[]")
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


class Credentials:
    def __init__(self, tls: str | os.PathLike[str] | None, token: str | None, is_local: bool) -> None:
        # A local cluster has no TLS, so with RIFT_TLS the variables are meant for another cluster.
        environment = {} if is_local and "RIFT_TLS" in os.environ else dict(os.environ)
        token = token or environment.get("RIFT_TOKEN") or ""
        if not token and environment.get("RIFT_TOKEN_FILE"):
            token = _read(Path(environment["RIFT_TOKEN_FILE"])).decode("latin-1")
        # A token is ASCII. So this removes line ends, a byte order mark and the zeros of UTF-16.
        self._token = "".join(letter for letter in token if " " < letter <= "~")
        self._tls = None
        self._files: list[bytes] = []
        self._read_at = monotonic()
        tls = tls or environment.get("RIFT_TLS")
        self._folder = Path(tls).absolute() if tls else None
        if self._folder:
            self._load(self._folder)

    def _load(self, folder: Path) -> bool:
        files = _read_folder(folder)
        if files == self._files or len(files) < len(self._files):
            return False
        _check_folder(folder)
        self._files, self._tls = files, grpc.ssl_channel_credentials(*files)
        return True

    def is_reload_due(self) -> bool:
        return self._folder is not None and monotonic() >= self._read_at + REREAD_AFTER

    def reload(self) -> bool:
        """Whether the files were renewed. A channel keeps the files with which it was made."""
        if self._folder is None or not self.is_reload_due():
            return False
        self._read_at = monotonic()
        try:
            return self._load(self._folder)
        except NotDone:  # a renewal may be half done
            return False

    def channel(self, address: str, options: Sequence[tuple[str, Any]]) -> Any:
        if self._tls is None:
            return grpc.insecure_channel(address, options)
        return grpc.secure_channel(address, self._tls, [*options, ("grpc.ssl_target_name_override", NODE_NAME)])

    def metadata(self, address: str) -> list[tuple[str, str]]:
        """Without TLS, the token does not leave this machine."""
        is_sent = self._token and (self._tls is not None or _is_loopback(address))
        return [("authorization", f"Bearer {self._token}")] if is_sent else []
