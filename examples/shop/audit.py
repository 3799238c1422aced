"""Compares the payments in the database with the receipts in the files named as arguments."""

import fileinput
import os
import sys

import psycopg

RECEIPTS_MIN = 20
TOO_FEW_TO_TELL = 77

receipts = [line.strip() for line in fileinput.input()]
with psycopg.connect(os.environ["DATABASE_URL"], connect_timeout=10) as database:
    charges = dict(database.execute("SELECT order_id::text, count(*) FROM payments GROUP BY 1").fetchall())

findings = [f"order {order} was charged {count} times" for order, count in charges.items() if count > 1]
findings += [f"order {order} has a receipt, but no payment" for order in receipts if order not in charges]
if findings:
    print(*findings, sep="\n")
    sys.exit(1)
if len(receipts) < RECEIPTS_MIN:
    print(f"only {len(receipts)} receipts")
    sys.exit(TOO_FEW_TO_TELL)
print(f"{len(receipts)} receipts, each with one payment")
