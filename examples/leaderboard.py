"""A leaderboard (cp).

Only a cp keyspace scans in order, so a key that begins with the inverted score puts the best first.
A transaction moves a player, so nobody is listed twice. During a network partition, the minority
side can still show its last board, at consistency level ONE.
"""
import itertools

import lab
import riftkv
from riftkv import Level


def rank_key(score: int, player: str) -> str:
    return f"rank:{1_999_999 - score}:{player}"  # always seven digits


def score(board: riftkv.Keyspace, player: str, points: int) -> None:
    while True:
        before = board.get(f"score:{player}")
        total = before.number + points
        txn = board.txn().if_unchanged(before).put(before.key, str(total))
        txn.delete(rank_key(before.number, player)).put(rank_key(total, player), f"{player}={total}")
        try:
            txn.commit(sure=True)
            return
        except riftkv.ConditionFailed:
            continue


def top(board: riftkv.Keyspace, level: Level = Level.MAJORITY) -> list[str]:
    return [item.text for item in itertools.islice(board.scan("rank:", level=level, page_keys=3), 3)]


board = lab.Keyspace("board", "cp")
small, large = board.small_side(), board.large_side()
for name, first_points in [("ann", 90), ("bob", 120), ("cem", 70), ("dee", 8)]:
    score(large, name, first_points)
board.converge()

lab.split()
score(large, "dee", 200)
print("majority side:", *top(large))
print("minority side, stale:", *top(small, Level.ONE))

lab.heal()
board.converge()
print("minority side:", *top(small, Level.ONE))
