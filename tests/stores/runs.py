"""What the tests of the built-in recipes share."""

from __future__ import annotations

import os
import time
from pathlib import Path
from typing import Callable

TOP = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("RIFT_BUILD", TOP / "build/release"))
STORES = Path(os.environ.get("RIFT_STORES", BUILD.parent / "stores"))
RECIPES = TOP / "chaos/stores/recipes"
PATIENCE = 120.0  # for what must happen, on a busy machine


def eventually(holds: Callable[[], object]) -> None:
    give_up = time.monotonic() + PATIENCE
    while not holds():
        assert time.monotonic() < give_up, f"not within {PATIENCE} s"
        time.sleep(0.1)
