// A money transfer (cp). Ann has 100 and spends 80 on both sides of a network partition. An ap
// keyspace would allow both. A cp keyspace serves only the side with a majority, so she cannot
// overdraw. The accounts are spread over four partitions.
#include "lab.h"

std::string transfer(const riftkv::Keyspace& bank, const std::string& from, const std::string& to, int amount) {
  // The cluster checks the balance and moves the money in one step. `sure` asks it for the outcome
  // of a commit whose response was lost.
  const auto moved = bank.txn().if_at_least(from, amount).add(from, -amount).add(to, amount).commit({.sure = true});
  if (moved.is_done()) return "paid";
  if (moved.is_unknown()) return "unknown: look at the accounts before you retry";
  return moved.code() == riftkv::Code::condition_failed ? "not enough money" : "try again later";
}

// A transaction reads all partitions at one instant. A scan could see half of a transfer.
void audit(const riftkv::Keyspace& bank, const std::vector<std::string>& names) {
  riftkv::Txn reads = bank.txn();
  for (const std::string& name : names) reads.get(name);
  const riftkv::Committed accounts = reads.commit().or_throw();
  std::int64_t total = 0;
  for (std::size_t i = 0; i < names.size(); ++i) {
    std::cout << names[i] << " has " << accounts.step(i).number() << '\n';
    total += accounts.step(i).number();
  }
  std::cout << "the audit finds " << total << " in " << accounts.parts().size() << " partitions\n";
}

int main() {
  const lab::Keyspace accounts("bank", "cp", 4);
  const auto small = accounts.small_side_once();
  const auto large = accounts.large_side();
  large.put("ann", "100").or_throw();

  lab::split();
  std::cout << "majority side, 80 to the barber: " << transfer(large, "ann", "barber", 80) << '\n';
  std::cout << "minority side, 80 to the tailor: " << transfer(small, "ann", "tailor", 80) << '\n';

  lab::heal();
  accounts.converge();
  std::cout << "80 to the tailor: " << transfer(large, "ann", "tailor", 80) << '\n';
  audit(large, {"ann", "barber", "tailor"});
}
