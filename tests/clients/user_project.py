"""Runs pytest with the plugin on a user's test file, and finds what the run leaves behind."""
from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator

from clusters import PATIENCE, RIFT, TOP


class Project:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.home = folder / "home"
        self.home.mkdir()

    @contextlib.contextmanager
    def start(self, source: str, *flags: str) -> Iterator[subprocess.Popen[str]]:
        (self.folder / "test_user.py").write_text(source)
        variables = {**dict.fromkeys(["HOME", "TMPDIR", "XDG_STATE_HOME"], str(self.home)), "PATH": os.environ["PATH"],
                     "RIFT_BINARY": str(RIFT), "PYTHONPATH": str(TOP / "clients/python"), "PYTHONDONTWRITEBYTECODE": "1"}
        command = [sys.executable, "-m", "pytest", "-p", "pytest_riftkv", "--strict-markers", "--basetemp=base", *flags]
        with subprocess.Popen([*command, "test_user.py"], cwd=self.folder, env=variables, text=True, start_new_session=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                yield process
            finally:
                process.kill()

    def run(self, source: str, *flags: str) -> str:
        with self.start(source, *flags) as process:
            return process.communicate(timeout=5 * PATIENCE)[0]

    def processes(self) -> list[int]:
        """All processes of the run have inherited its working directory."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").readlink() == self.folder:
                    found.append(int(process.name))
        return found

    def leftovers(self) -> list[object]:
        return [*self.processes(), *self.home.iterdir()]


@contextlib.contextmanager
def new_project() -> Iterator[Project]:
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:  # the fixture avoids a long TMPDIR
        yield Project(Path(folder).resolve())
