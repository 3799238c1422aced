"""Compares the payments in the database with the receipts in the files named as arguments."""

import fileinput
import os
import sys

import psycopg

RECEIPTS_MIN = 20
CHARGED_TWICE, PAYMENT_MISSING, TOO_FEW_TO_TELL = 3, 4, 77  # exit statuses

receipts = [line.strip() for line in fileinput.input()]
with psycopg.connect(os.environ["DATABASE_URL"], connect_timeout=10) as database:
    charges = dict(database.execute("SELECT order_id::text, count(*) FROM payments GROUP BY 1").fetchall())

repeated = [f"order {order} was charged {count} times" for order, count in charges.items() if count > 1]
missing = [f"order {order} has a receipt, but no payment" for order in receipts if order not in charges]
if repeated or missing:
    print(*repeated, *missing, sep="\n")
    sys.exit(CHARGED_TWICE if repeated else PAYMENT_MISSING)
if len(receipts) < RECEIPTS_MIN:
    print(f"only {len(receipts)} receipts")
    sys.exit(TOO_FEW_TO_TELL)
print(f"{len(receipts)} receipts, each with one payment")
