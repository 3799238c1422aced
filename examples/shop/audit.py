"""Compares the database with the receipts in the files named as arguments."""

import fileinput
import os
import sys

import psycopg

RECEIPTS_MIN = 10
TOO_FEW_TO_TELL = 77
# Each rule has its own exit status, so that `rift chaos shrink` can tell them apart.
RULES = {
    3: """SELECT format('order %s was charged %s times', reference, count(*))
          FROM orders JOIN payments ON order_id = id GROUP BY reference HAVING count(*) > 1""",
    4: """SELECT format('coupon %s was used %s times', coupon, count(DISTINCT reference))
          FROM orders GROUP BY coupon HAVING count(DISTINCT reference) > 1""",
    5: "SELECT format('order %s was never paid', reference) FROM orders WHERE id NOT IN (SELECT order_id FROM payments)",
}
ORDER_MISSING = 6

receipts = {line.strip() for line in fileinput.input()} - {""}
with psycopg.connect(os.environ["DATABASE_URL"], connect_timeout=10) as database:
    findings = {status: [row[0] for row in database.execute(rule)] for status, rule in RULES.items()}
    stored = {row[0] for row in database.execute("SELECT reference FROM orders")}
findings[ORDER_MISSING] = [f"order {order} has a receipt, but is gone" for order in receipts - stored]

for status, lines in findings.items():
    if lines:
        print(*lines, sep="\n")
        sys.exit(status)
print(f"{len(receipts)} receipts, each with one order and one payment")
sys.exit(0 if len(receipts) >= RECEIPTS_MIN else TOO_FEW_TO_TELL)
