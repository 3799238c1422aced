"""The last item in stock (cp).

Two customers want it, one on each side of a network partition. The minority side could read its
stale replica and sell the item again, so it does not sell at all.
"""
import lab
import riftkv


def buy(shop: riftkv.Keyspace, item: str) -> str:
    while True:
        try:
            stock = shop.get(item)
            if stock.number <= 0:
                return "sold out"
            shop.cas(stock, str(stock.number - 1), sure=True)
            return "bought"
        except riftkv.ConditionFailed:
            continue
        except riftkv.NotDone:
            return "the shop is closed for a moment"
        except riftkv.Unknown:
            return "we will let you know"


shop = lab.Keyspace("shop", "cp")
small, large = shop.small_side(), shop.large_side()
large.put("tea", "1")
shop.converge()

lab.split()
print("majority side:", buy(large, "tea"))
print("minority side: its replica still says", small.get("tea", level=riftkv.Level.ONE).number)
print("minority side:", buy(small, "tea"))

lab.heal()
shop.converge()
print("second customer:", buy(large, "tea"))
