"""rift export and rift import: what goes out comes in again, byte for byte."""

from __future__ import annotations

import csv
import json
import os
from pathlib import Path
from typing import Iterator

import pytest
from clusters import Shell, running

PAIRS = {
    "plain": "1",
    "comma,semi;tab\t": 'a "quote"',
    "lines": "one\ntwo\r\nthree\r",
    "empty": "",
    "#hash": " blank ",
    "Grüße": "世界 🙂",
    "formula": "=1+1",
    "sep=;": "key",
}


@pytest.fixture(scope="module")
def rift(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shell]:
    with running(tmp_path_factory.mktemp("export"), 1) as cluster:
        cluster.rift("keyspace create text --mode cp")
        lines = "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in PAIRS.items())
        cluster.rift("import --ks text --file - --format jsonl --exact", input=lines)
        yield cluster.rift


def exported(rift: Shell, keyspace: str) -> list[str]:
    return sorted(rift(f"export --ks {keyspace}").splitlines())


@pytest.mark.parametrize("file, mode", [("out.jsonl", "ap"), ("out.CSV", "cp"), ("marked.csv", "cp")])
def test_text_survives_the_round_trip(rift: Shell, file: str, mode: str) -> None:
    rift(f"export --ks text --file {file}" + (" --bom" if "marked" in file else ""))
    rift(f"keyspace create {file} --mode {mode} --partitions 2")
    rift(f"import --ks {file} --file {file} --exact")
    assert {line["key"]: line["value"] for line in map(json.loads, exported(rift, file))} == PAIRS


@pytest.mark.parametrize("form", ["jsonl", "csv"])
def test_a_pipe_copies_a_keyspace_with_its_times_to_live(rift: Shell, form: str) -> None:
    for name in ("from", "to"):
        rift(f"keyspace create {name}-{form} --mode cp")
    rift(f"put --ks from-{form} k a=b --ttl 8000h")
    rift(f"import --ks to-{form} --file -", input=rift(f"export --ks from-{form} --format {form}"))
    (line,) = map(json.loads, exported(rift, f"to-{form}"))
    assert (line["key"], line["value"]) == ("k", "a=b") and round(int(line["ttl"][:-2]) / 3_600_000) == 8000


def test_no_file_gets_a_name_that_lies(rift: Shell) -> None:
    assert "cannot export to a .xlsx file" in rift.refused("export --ks text --file out.XLSX")
    assert not (rift.folder / "out.XLSX").exists()


def test_another_program_reads_the_csv_and_is_warned_of_formulas(rift: Shell) -> None:
    assert "1 cell begins with =" in rift.attempt("export --ks text --file other.csv").stderr
    with Path(rift.folder, "other.csv").open(newline="", encoding="utf-8") as file:
        assert {row["key"]: row["value"] for row in csv.DictReader(file)} == PAIRS


@pytest.mark.parametrize("encoding, flag", [("utf-16", ""), ("utf-8-sig", ""), ("cp1252", "--encoding windows-1252")])
def test_import_reads_what_a_spreadsheet_saves(rift: Shell, encoding: str, flag: str) -> None:
    Path(rift.folder, "sheet.csv").write_bytes("Key;Value\r\nKäse;5 €\r\n".encode(encoding))
    rift(f"keyspace create {encoding} --mode cp")
    rift(f"import --ks {encoding} --file sheet.csv {flag}")
    assert rift(f"get --ks {encoding} Käse") == "5 €\n"


def test_bytes_that_are_no_text_need_json(rift: Shell) -> None:
    line = '{"key":"raw","value_base64":"/wA="}'
    rift("keyspace create raw --mode cp")
    rift("import --ks raw --file - --format jsonl", input=line)
    assert exported(rift, "raw") == [line]
    assert "--format jsonl" in rift.refused("export --ks raw --file raw.csv")
    assert not list(rift.folder.glob("raw.csv*"))
    os.mkfifo(rift.folder / "pipe")
    assert "not a regular file" in rift.refused("export --ks raw --file pipe")


@pytest.mark.parametrize("merge, values", [("set", ["a", "b"]), ("siblings", ["a", "b"]), ("counter", ["-5"])])
def test_merging_keyspaces_have_a_line_for_each_value(rift: Shell, merge: str, values: list[str]) -> None:
    lines = [f'{{"key":"k","value":"{value}"}}' for value in values]
    rift(f"keyspace create {merge} --mode ap --merge {merge} --partitions 1")
    rift(f"import --ks {merge} --file - --format jsonl", input="\n".join(lines))
    assert exported(rift, merge) == lines


def test_one_bad_number_stops_an_import_before_it_writes(rift: Shell) -> None:
    rift("keyspace create likes --mode ap --merge counter --partitions 1")
    rift("import --ks likes --file -", input=rift("export --ks likes"))
    for number in ('"1,500"', "1.000", "1.5E+03"):
        (rift.folder / "likes.csv").write_text(f"key,value\na,10\nb,{number}\n")
        assert "likes.csv:3" in rift.refused("import --ks likes --file likes.csv")
    rift("import --ks likes --file - --format csv --header", input="post,likes\na, 10\nb,1500.0\n")
    assert [json.loads(line)["value"] for line in exported(rift, "likes")] == ["10", "1500"]


def test_each_row_keeps_its_own_time_to_live(rift: Shell) -> None:
    rift("keyspace create sessions --mode cp")
    rift("import --ks sessions --file - --ttl 3h", input="key,value,ttl\na,x,1h\nb,x,2h\nc,x,\n")
    assert [round(int(json.loads(line)["ttl"][:-2]) / 3_600_000) for line in exported(rift, "sessions")] == [1, 2, 3]


def test_a_formula_behind_a_separator_is_counted(rift: Shell) -> None:
    rift("keyspace create cells --mode cp")
    for key, value in enumerate(["a;=1+1", "\t@SUM(A1)", "a;-1"]):
        rift(f"put --ks cells {key} '{value}'")
    assert "2 cells" in rift.attempt("export --ks cells --format csv").stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="only root could give a file away")
def test_the_owner_of_a_folder_does_not_get_an_export_of_root(rift: Shell, tmp_path: Path) -> None:
    os.chown(tmp_path, 12345, 12345)
    rift(f"export --ks text --file {tmp_path}/out.csv")
    assert (tmp_path / "out.csv").stat().st_uid == 0


def test_rows_that_replace_each_other_are_counted(rift: Shell) -> None:
    (rift.folder / "towns.csv").write_text("town,people\nSpringfield,114\nSalem,175\nSpringfield,169\nSalem,44\n")
    words = "--file towns.csv --key town --value people"
    for merge, expected in (("lww", (2, 4)), ("counter", (0, 0)), ("siblings", (0, 0))):
        rift(f"keyspace create towns_{merge} --mode ap --merge {merge} --partitions 1")
        told = rift.json(f"import --ks towns_{merge} {words}")
        assert (told["replaced"], told["first_replacing_line"]) == expected
    for command in ("import", "mput"):
        notice = rift.attempt(f"{command} --ks towns_lww {words}").stderr
        assert "2 rows replace" in notice and "line 4 ('Springfield')" in notice


def test_whole_documents_come_from_a_pipe(rift: Shell) -> None:
    rift("keyspace create documents --mode cp")
    document = '{"user": {"id": 7}, "price": 1.50}\n'
    rift("import --ks documents --file - --key user.id --whole", input=document)
    assert rift("get --ks documents 7") == document


def test_a_pair_that_may_be_a_redis_command_is_imported_with_a_warning(rift: Shell) -> None:
    rift("keyspace create doubtful --mode cp")
    done = rift.attempt("import --ks doubtful --file -", input="SET a YQ==\n")
    assert done.returncode == 0 and "perhaps it holds Redis commands" in done.stderr
