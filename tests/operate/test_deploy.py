"""The files of cluster/deploy against their schemas. The checkers come from PyPI, and bring the schemas."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
from clusters import TOP

DEPLOY = TOP / "cluster/deploy"
PARSE_CONTAINERFILE = """
import dockerfile, sys
commands = [command.cmd.lower() for command in dockerfile.parse_file(sys.argv[1])]
sys.exit(commands[0] != "from" or not set(commands) <= set(dockerfile.all_cmds()))
"""


@pytest.fixture(scope="module")
def tools(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("checkers")
    subprocess.run([sys.executable, "-m", "venv", folder], check=True)
    subprocess.run([folder / "bin/pip", "install", "-q", "check-jsonschema", "kubernetes-validate", "dockerfile"], check=True)
    return folder / "bin"


@pytest.mark.parametrize(
    "file, command, right, wrong",
    [
        ("compose.yaml", ["check-jsonschema", "--builtin-schema", "vendor.compose-spec"], "cap_drop", "cap_dorp"),
        ("statefulset.yaml", ["kubernetes-validate", "--strict"], "serviceName", "servicename"),
        ("Containerfile", ["python", "-c", PARSE_CONTAINERFILE], "EXPOSE", "EXPOSES"),
    ],
)
def test_the_file_fits_and_a_misspelt_one_does_not(
    tools: Path, tmp_path: Path, file: str, command: list[str], right: str, wrong: str
) -> None:
    (tmp_path / file).write_text((DEPLOY / file).read_text().replace(right, wrong))
    fitting, misspelt = (
        subprocess.run([tools / command[0], *command[1:], folder / file], capture_output=True, text=True)
        for folder in (DEPLOY, tmp_path)
    )
    assert fitting.returncode == 0, fitting.stdout + fitting.stderr
    assert misspelt.returncode != 0
