"""Draws latency against staleness for scripts/bench_regions, as SVG."""

from __future__ import annotations

import math
from dataclasses import dataclass
from statistics import mean

from regions_model import ROUND_TRIPS, Case

WIDTH, HEIGHT = 1280, 720
LEFT, TOP, BOTTOM = 80, 110, 620  # of the plot
ZERO, LAST = 410, 915  # the ends of the staleness axis; the labels stand on both sides of it
LABEL_HEIGHT = 44
COLOURS = {"cp": "#0072b2", "ap": "#c44e00"}
STYLE = ("text{font:15px Helvetica,Arial,sans-serif;fill:#444}.title{font-size:26px;fill:#111}.name{font-size:17px}"
         ".title,.name{font-weight:bold}.middle{text-anchor:middle}.end{text-anchor:end}"
         + "".join(f".{mode}{{fill:{colour}}}" for mode, colour in COLOURS.items()))


@dataclass
class Mark:
    case: Case
    read_ms: float
    write_ms: float
    stale: list[float]  # percent of the reads, for each seed
    age_ms: float

    @property
    def total_ms(self) -> float:
        return self.read_ms + self.write_ms


def text(x: float, y: float, words: object, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" class="{style}">{words}</text>'


def line(path: str, colour: str, width: float = 1) -> str:
    return f'<path d="{path}" stroke="{colour}" stroke-width="{width}" fill="none"/>'


def symbol(x: float, y: float, mode: str, is_filled: bool) -> str:
    return (f'<rect x="{x - 7:.0f}" y="{y - 7:.0f}" width="14" height="14" rx="{0 if mode == "cp" else 7}" '
            f'stroke="{COLOURS[mode]}" stroke-width="2.5" fill="{COLOURS[mode] if is_filled else "#fff"}"/>')


def ticks(most: float) -> range:
    step = next(factor * 10 ** power for power in range(9) for factor in (1, 2, 5) if 7 * factor * 10 ** power >= most)
    return range(0, step * max(math.ceil(most / step), 1) + 1, step)


def spaced(wanted: list[float]) -> list[float]:
    """Moves ascending positions apart, as little as possible, until their labels do not overlap."""
    shifted = [y - i * LABEL_HEIGHT for i, y in enumerate(wanted)]
    blocks: list[list[float]] = []
    for y in shifted:
        blocks.append([y])
        while len(blocks) > 1 and mean(blocks[-2]) > mean(blocks[-1]):
            blocks[-2:] = [blocks[-2] + blocks[-1]]
    return [y + i * LABEL_HEIGHT for i, y in enumerate(mean(block) for block in blocks for _ in block)]


class Plot:
    def __init__(self, marks: list[Mark]) -> None:
        self.shares = ticks(max(max(mark.stale) for mark in marks))
        self.times = ticks(max(mark.total_ms for mark in marks))

    def x(self, percent: float) -> int:
        return round(ZERO + (LAST - ZERO) * percent / self.shares[-1])

    def y(self, ms: float) -> int:
        return round(BOTTOM - (BOTTOM - TOP) * ms / self.times[-1])

    def axes(self) -> list[str]:
        parts = [line(f"M{LEFT} {TOP}V{BOTTOM}M{ZERO} {TOP}V{BOTTOM}H{LAST}", "#888"),
                 text((ZERO + LAST) / 2, BOTTOM + 56, "Stale reads", "name middle"),
                 f'<g transform="rotate(-90)">'
                 f'{text(-(TOP + BOTTOM) / 2, 28, "Latency of one read plus one write (ms)", "name middle")}</g>']
        for ms in self.times:
            parts += [line(f"M{ZERO} {self.y(ms)}H{LAST}", "#00000014"), line(f"M{LEFT} {self.y(ms)}h-5", "#888"),
                      text(LEFT - 9, self.y(ms) + 5, ms, "end")]
        for share in self.shares:
            parts += [line(f"M{self.x(share)} {TOP}V{BOTTOM}", "#00000014"),
                      text(self.x(share), BOTTOM + 28, f"{share} %", "middle")]
        return parts + [f'<circle cx="{ZERO}" cy="{BOTTOM}" r="11" fill="#fff" stroke="#444" stroke-dasharray="3 3"/>',
                        text(ZERO - 30, BOTTOM - 3, "Always fresh, and local", "name end"),
                        text(ZERO - 30, BOTTOM + 15, "impossible for any store", "end")]

    def labels(self, marks: list[Mark], x: int, style: str) -> list[str]:
        marks = sorted(marks, key=lambda mark: -mark.total_ms)
        parts = []
        for mark, y in zip(marks, spaced([self.y(mark.total_ms) for mark in marks])):
            age = f"; up to {mark.age_ms:.0f} ms stale" if any(mark.stale) else ""
            end = x + 6 if style == "end" else x - 6
            parts += [line(f"M{self.x(mean(mark.stale))} {self.y(mark.total_ms)}L{end} {y - 8:.0f}", "#aaa"),
                      text(x, y - 3, mark.case.label, f"name {mark.case.mode} {style}"),
                      text(x, y + 15, f"read {mark.read_ms:.0f} + write {mark.write_ms:.0f}{age}", style)]
        return parts

    def points(self, marks: list[Mark]) -> list[str]:
        bars = [line(f"M{self.x(min(mark.stale))} {self.y(mark.total_ms) - 5}v10m0-5H{self.x(max(mark.stale))}m0-5v10",
                     COLOURS[mark.case.mode], 2) for mark in marks]
        return bars + [symbol(self.x(mean(mark.stale)), self.y(mark.total_ms), mark.case.mode, mark.case.is_linearizable)
                       for mark in marks]


def legend(runs: int) -> list[str]:
    x = LAST + 37
    parts = [line(f"M{x - 7} {TOP + 65}v10m0-5h38m0-5v10", "#444", 2), text(x + 44, TOP + 75, f"range of {runs} runs")]
    for y, is_filled, words in ((TOP + 10, True, "linearizable"), (TOP + 40, False, "not linearizable")):
        parts += [symbol(x, y, "cp", is_filled), symbol(x + 24, y, "ap", is_filled), text(x + 44, y + 5, words)]
    return parts


def picture(marks: list[Mark], is_real: bool) -> str:
    nodes = "real RiftKV processes" if is_real else "simulated RiftKV nodes"
    plot = Plot(marks)
    title = "Fresh or fast: what consistency costs when nothing is broken"
    trips = ", ".join(f"{a}&#8211;{b} {ms} ms" for (a, b), ms in ROUND_TRIPS.items())
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" role="img"><title>{title}</title>',
             f'<style>{STYLE}</style><rect width="100%" height="100%" fill="#fff"/>', text(16, 42, title, "title"),
             text(16, 70, f"Nine {nodes} in three regions, with added round trips: {trips}"),
             text(16, HEIGHT - 12, "Latency is the mean of the three regions' medians. Each key is written about once a second."),
             *plot.axes(), *legend(len(marks[0].stale)),
             *plot.labels([mark for mark in marks if not any(mark.stale)], ZERO - 30, "end"),
             *plot.labels([mark for mark in marks if any(mark.stale)], LAST + 30, ""), *plot.points(marks), "</svg>\n"]
    return "\n".join(parts)
