"""A money transfer (cp).

Ann has 100 and spends 80 on both sides of a network partition. An ap keyspace would allow both. A
cp keyspace serves only the side with a majority, so she cannot overdraw. The accounts are spread
over four partitions.
"""
import lab
import riftkv


def transfer(bank: riftkv.Keyspace, source: str, target: str, amount: int) -> str:
    try:
        # The cluster checks the balance and moves the money in one step. `sure` asks it for the
        # outcome of a commit whose response was lost.
        bank.txn().if_at_least(source, amount).add(source, -amount).add(target, amount).commit(sure=True)
        return "paid"
    except riftkv.ConditionFailed:
        return "not enough money"
    except riftkv.NotDone:
        return "try again later"
    except riftkv.Unknown:
        return "unknown: look at the accounts before you retry"


def audit(bank: riftkv.Keyspace, *names: str) -> None:
    """A transaction reads all partitions at one instant. A scan could see half of a transfer."""
    reads = bank.txn()
    for name in names:
        reads.get(name)
    found = reads.commit()
    balances = [found.step(i).number for i in range(len(names))]
    for name, balance in zip(names, balances):
        print(name, "has", balance)
    print("the audit finds", sum(balances), "in", len(found.parts), "partitions")


accounts = lab.Keyspace("bank", "cp", partitions=4)
small, large = accounts.small_side_once(), accounts.large_side()
large.put("ann", "100")

lab.split()
print("majority side, 80 to the barber:", transfer(large, "ann", "barber", 80))
print("minority side, 80 to the tailor:", transfer(small, "ann", "tailor", 80))

lab.heal()
accounts.converge()
print("80 to the tailor:", transfer(large, "ann", "tailor", 80))
audit(large, "ann", "barber", "tailor")
