// One participant of two-phase commit: its state machine, and the requests that wait at a replica.
#include <gmock/gmock.h>

#include "apply_bench.h"
#include "group.h"

namespace rift::cp::two_phase_test {
namespace {

using wire::TxnBranch;
using wire::TxnPhase;
constexpr PartitionId here(7);  // that of ApplyBench
constexpr PartitionId there(99);

Request request_of(const wire::TxnMessage& message) {
  Request request = kit::put("", "");
  request.verb = Verb::two_phase;
  request.value = wire::encode(message);
  return request;
}
Request prepare(std::uint64_t id, std::vector<Step> steps, bool waits = false, Duration patience = 1s) {
  Request request = request_of({.id = {1, id}, .home = there, .patience = patience, .waits = waits});
  request.operands.emplace().then_steps = std::move(steps);
  return request;
}
Request commit(TxnPhase phase, std::uint64_t id, LogIndex vote, PartitionId voter = here) {
  return request_of({.phase = phase,
                     .id = {1, id},
                     .branch = TxnBranch::then_steps,
                     .participants = {{voter, vote, "k"}, {there, LogIndex(50), "other"}}});
}
Request drop(std::uint64_t id) { return request_of({.phase = TxnPhase::finish, .id = {1, id}}); }
Request inquire(std::uint64_t id, std::uint64_t vote) {
  return request_of({.phase = TxnPhase::inquire, .id = {1, id}, .participants = {{there, LogIndex(vote)}}});
}
const Step add_one = step_of(Verb::increment, "k", "", 1);
const Step read_k = step_of(Verb::get, "k");

struct TwoPhase : testing::Test, ApplyBench {
  wire::TxnReply send(const Request& request) {
    return MUST(wire::decode_txn_reply(apply_one(command_of(request)).value));
  }
};

TEST_F(TwoPhase, ALatePrepareIsNotCommittedAgain) {
  const LogIndex vote = send(prepare(1, {add_one})).index;
  EXPECT_EQ(send(prepare(1, {add_one})).index, vote);
  EXPECT_EQ(send(commit(TxnPhase::finish, 1, vote)).revision, Revision(1));
  send(prepare(1, {add_one}));
  send(commit(TxnPhase::finish, 1, vote));
  send(prepare(1, {add_one}));
  EXPECT_FALSE(send(commit(TxnPhase::decide, 1, vote)).is_committed);
  EXPECT_EQ(value("k")->value, Bytes("1"));
  EXPECT_FALSE(applier().txns().has_locks());
}

TEST_F(TwoPhase, TheStateMachineRefusesEachWriteToALockedKeyAndLetsItsRetryRun) {
  send(prepare(1, {read_k}));
  const wire::Command put = named(put_of("k", "1"), {.client = {1, 1}, .sequence = 1, .floor = 1, .first = true});
  for (const Applied& result :
       apply({put, del_of("k"), del_range_of("a", ""), lock_of("k", "me"), txn_of({}, {add_one})}))
    EXPECT_EQ(result.code, Code::overloaded);
  send(drop(1));
  EXPECT_EQ(apply_one(put).code, Code::ok);
}

TEST_F(TwoPhase, AnInquiryBeforeThePrepareVoidsVotesUpToItsIndex) {
  send(inquire(9, 49));
  EXPECT_TRUE(send(commit(TxnPhase::decide, 1, send(prepare(1, {add_one})).index)).is_committed);
  EXPECT_FALSE(send(inquire(2, 50)).is_committed);
  send(inquire(9, 49));
  restart();
  EXPECT_FALSE(send(commit(TxnPhase::decide, 2, send(prepare(2, {add_one})).index)).is_committed);
  EXPECT_TRUE(send(inquire(1, 50)).is_committed);
}

TEST_F(TwoPhase, ALockedKeyExpiresLaterAndHoldsUpNoOther) {
  apply({put_of("k", "1", 1s), put_of("m", "1", 1s), put_of("z", "1", 1s)});
  log_time = 3s;
  const LogIndex vote = send(prepare(1, {read_k, step_of(Verb::put, "m", "2")})).index;
  for (; log_time < 5s; log_time += 300ms) apply_one(expire_of());
  EXPECT_TRUE(is_live(value("k")));
  EXPECT_FALSE(is_live(value("z")));
  EXPECT_EQ(apply_one(command_of(prepare(2, {read_k}))).code, Code::overloaded) << "readers would keep it for ever";
  send(commit(TxnPhase::finish, 1, vote));
  apply_one(expire_of());
  EXPECT_FALSE(is_live(value("k")));
  EXPECT_EQ(value("m")->value, Bytes("2"));
  EXPECT_EQ(expiry_rows(), 0U);
}

TEST_F(TwoPhase, RestartsChangeNeitherLocksNorSlots) {
  ApplyBench other({}, 2);
  Rng random(1);
  std::map<std::uint64_t, Step> model;
  for (int i = 0; i < 2000; ++i) {
    const std::uint64_t id = random.below(12);
    const std::string key = std::to_string(random.below(6));
    const Step step = step_of(random.chance(0.3) ? Verb::put : Verb::get, key);
    const bool ends = model.erase(id) > 0;
    const bool conflicts = !ends && std::ranges::any_of(model, [&](const auto& held) {
      return held.second.key == step.key && (held.second.verb == Verb::put || step.verb == Verb::put);
    });
    if (!ends && !conflicts) model[id] = step;
    const wire::Command command = command_of(ends ? drop(id) : prepare(id, {step}));
    ASSERT_EQ(apply_one(command).code, conflicts ? Code::overloaded : Code::ok) << i;
    other.apply_one(command);
    if (random.chance(0.2)) restart();
    ASSERT_EQ(dump(), other.dump()) << i;
  }
}

TEST_F(TwoPhase, OpenTransactionsAndCommitRecordsAreBounded) {
  for (int round = 0; round < 5; ++round) {
    std::vector<wire::Command> prepares;
    std::vector<wire::Command> finishes;
    for (std::uint64_t id = 0; id <= wire::txn_open_max; ++id) {
      prepares.push_back(command_of(prepare(id, {step_of(Verb::put, std::to_string(id))})));
      finishes.push_back(command_of(commit(TxnPhase::finish, id, next(applied().index))));
    }
    EXPECT_EQ(apply(prepares).back().code, Code::overloaded);
    restart();
    apply(finishes);
  }
  EXPECT_EQ(applied().txn_commits, 5 * wire::txn_open_max);
  EXPECT_EQ(
      MUST(store().scan(env::Table::state_cp, wire::cp_txn_commit_range(here, Generation(1)), 1 << 20, 1 << 30)).size(),
      wire::txn_commits_kept);
}

struct CommitRecords : TwoPhase {
  // Applies `count` transactions with `width` writers. Only a newer sender tells their number.
  void run(std::uint64_t count, std::uint32_t width, Verb verb, bool is_told) {
    std::vector<wire::Command> prepares, finishes;
    for (std::uint64_t i = 0; i < count; ++i) {
      wire::TxnMessage finish{
          .phase = TxnPhase::finish, .id = {1, ++ids}, .branch = TxnBranch::then_steps, .writers = is_told ? width : 0};
      for (std::uint32_t p = 0; p < width; ++p)
        finish.participants.push_back({PartitionId(here.value() + p), next(applied().index), "k"});
      prepares.push_back(command_of(prepare(ids, {step_of(verb, std::to_string(i))})));
      finishes.push_back(command_of(request_of(finish)));
    }
    apply(prepares);
    apply(finishes);
  }
  // Returns the bytes of the stored records, which must be those of the last commits.
  std::uint64_t check_stored() {
    std::uint64_t bytes = 0;
    const auto rows =
        MUST(store().scan(env::Table::state_cp, wire::cp_txn_commit_range(here, Generation(1)), 1 << 20, 1 << 30));
    for (const env::KeyValue& row : rows) {
      bytes += row.value.size();
      EXPECT_GT(MUST(wire::decode_txn_record(row.value)).id.low, applied().txn_records.dropped);
    }
    EXPECT_EQ(rows.size(), ids - applied().txn_records.dropped);
    EXPECT_EQ(bytes, applied().txn_records.bytes);
    return bytes;
  }
  std::uint64_t ids = 0;
};

TEST_F(CommitRecords, AWideTransactionStoresNoMoreHereThanANarrowOne) {
  run(1, 4, Verb::put, true);
  const std::uint64_t narrow = check_stored();
  run(1, 64, Verb::put, true);
  EXPECT_LE(check_stored(), 2 * narrow);
}

TEST_F(CommitRecords, StayWithinTheirBytesAndDoNotGrowByDeletes) {
  Rng random(1);
  std::uint64_t before = 0, most = 0;
  for (int round = 0; round < 24; ++round) {
    const bool deletes = round % 3 == 0;
    run(1 + random.below(2500), random.chance(0.6) ? 4 : 2 + static_cast<std::uint32_t>(random.below(4)),
        deletes ? Verb::del : Verb::put, true);
    const std::uint64_t bytes = check_stored();
    ASSERT_LE(bytes, deletes ? (before + 511) / 512 * 512 : wire::txn_commit_bytes_max) << round;
    most = std::max(most, before = bytes);
    if (random.chance(0.3)) restart();
  }
  EXPECT_GT(most, wire::txn_commit_bytes_max - 100);
  send(request_of({.phase = TxnPhase::drop_records}));
  EXPECT_EQ(check_stored(), 0U);
}

TEST_F(CommitRecords, OutlastDeletesOfChangingSizes) {
  run(20, 2, Verb::put, true);
  const std::uint64_t before = check_stored();
  for (std::uint32_t i = 0; i < 200; ++i) run(1, 2 + i % 3, Verb::del, true);
  EXPECT_GT(check_stored(), before / 2);
}

TEST_F(CommitRecords, OfAnEarlierReleaseAreTrimmedFromTheOldestOn) {
  for (int round = 0; round < 4; ++round) run(4000, 2, Verb::put, false);
  run(1500, 64, Verb::put, false);  // the ring has wrapped
  EXPECT_EQ(applied().txn_records, wire::TxnRecords());
  send(request_of({.phase = TxnPhase::count_records}));
  EXPECT_THAT(check_stored(), testing::AllOf(testing::Le(wire::txn_commit_bytes_max), testing::Gt(1'000'000U)));
  run(10, 64, Verb::put, false);
  EXPECT_LE(check_stored(), wire::txn_commit_bytes_max);
}

struct LockedKey : testing::Test, Group {
  Response reply_to(RequestId id) {
    std::optional<Response> reply;
    EXPECT_TRUE(run_until([&] { return (reply = take_reply(leader, id)).has_value(); }));
    return reply.value_or(Response());
  }
  NodeId leader = elect();
};

TEST_F(LockedKey, AReaderDoesNotOvertakeAWaitingWrite) {
  write(prepare(1, {read_k}));
  const auto ids = submit(leader, {kit::put("k", "new"), prepare(2, {read_k}, true), prepare(3, {read_k})});
  EXPECT_EQ(reply_to(ids[2]).code, Code::overloaded);
  EXPECT_EQ(read(leader, "k"), "<absent>");
  write(drop(1));
  EXPECT_EQ(reply_to(ids[0]).code, Code::ok);
  EXPECT_EQ(MUST(wire::decode_txn_reply(reply_to(ids[1]).value)).then_trial->items.at(0).value, Bytes("new"));
}

TEST_F(LockedKey, RequestsGiveUpAndNameTheHomePartition) {
  write(prepare(1, {add_one}));
  const auto ids = submit(leader, std::vector(lock_waiters_max + 1, kit::put("k", "9")));
  EXPECT_EQ(reply_to(ids.back()).code, Code::overloaded);
  EXPECT_EQ(replica(leader).status()[Counter::txn_waiting], lock_waiters_max);
  for (const Response& refusal : {reply_to(ids[0]), must_call(leader, kit::get("k"))}) {
    EXPECT_EQ(refusal.outcome, Outcome::not_done);
    EXPECT_THAT(refusal.why, testing::HasSubstr("for 2.0 s, and waits for the decision of partition 99"));
  }
  EXPECT_EQ(read(leader, "k", Level::one), "<absent>");
  EXPECT_EQ(write(kit::put("l", "1")).code, Code::ok);
}

TEST_F(LockedKey, TheTimeInTheQueueCountsTowardsThePatience) {
  write(prepare(1, {add_one}, false, 8s));
  Request second = prepare(2, {add_one}, true, 8s);
  second.budget = 8s;
  const auto ids = submit(leader, std::vector{second});
  run_for(7500ms);
  write(drop(1));
  ASSERT_EQ(reply_to(ids[0]).code, Code::ok);
  EXPECT_LT(replica(leader).txns().intent({1, 2})->record.patience, 2s);
}

TEST_F(LockedKey, CommitRecordsGiveWayOnFullDisks) {
  const LogIndex vote = write(prepare(1, {add_one})).receipt.index;
  write(commit(TxnPhase::finish, 1, vote, partition()));
  const auto stored = [&] {
    const env::Range range = wire::cp_txn_commit_range(partition(), Generation(1));
    return MUST(at(leader).store().scan(env::Table::state_cp, range, 9, 1 << 20)).size();
  };
  run_for(std::chrono::seconds(1));
  EXPECT_EQ(stored(), 1U);
  for (const NodeId node : nodes()) {
    topology::View view = *kit::view_of(catalog(), node, nodes());
    view.full.insert(view.reachable.begin(), view.reachable.end());
    at(node).store().set_pressure(env::Pressure::disk_full);
    at(node).observe(std::make_shared<const topology::View>(view));
  }
  EXPECT_TRUE(run_until([&] { return stored() == 0; }));
}

TEST_F(LockedKey, AFullDiskRefusesAPrepareButNotItsCommit) {
  const LogIndex vote = write(prepare(1, {add_one})).receipt.index;
  at(leader).store().set_pressure(env::Pressure::disk_full);
  const auto ids =
      submit(leader, {prepare(2, {step_of(Verb::put, "l")}), commit(TxnPhase::finish, 1, vote, partition())});
  EXPECT_EQ(reply_to(ids[0]).code, Code::disk_full);
  EXPECT_EQ(reply_to(ids[1]).code, Code::ok);
  EXPECT_EQ(read(leader, "k", Level::one), "1");
}

}  // namespace
}  // namespace rift::cp::two_phase_test
