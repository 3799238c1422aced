#include "kv/retry.h"

#include <gtest/gtest.h>

#include "kv/map_age.h"

namespace rift {
namespace {

TEST(RetryAdvice, NeverCallsAnUnknownOutcomeSafeOrSettled) {
  for (int number = 1; number <= UINT8_MAX; ++number) {
    Response response = refuse({}, Code::timeout, "");
    response.code = static_cast<Code>(number);
    response.receipt.duplicate = true;  // as for a repeated increment that has missed its level
    EXPECT_NE(advise_retry(response), RetryAdvice::safe) << number;
    EXPECT_NE(advise_retry(response), RetryAdvice::settled) << number;
  }
}

TEST(RetryAdvice, FollowsTheOutcomeOfATimeout) {
  Response response = refuse({}, Code::timeout, "");
  EXPECT_EQ(advise_retry(response), RetryAdvice::if_idempotent);
  response.outcome = Outcome::not_done;  // never proposed
  EXPECT_EQ(advise_retry(response), RetryAdvice::safe);
}

TEST(RetryAdvice, SettlesOnlyARefusalThatThePartitionHasRecorded) {
  Response response = refuse({}, Code::invalid, "");
  response.receipt.index = LogIndex(9);  // every refusal of a replica has one
  EXPECT_EQ(advise_retry(response), RetryAdvice::useless);
  response.receipt.reached = Level::majority;
  EXPECT_EQ(advise_retry(response), RetryAdvice::settled);
  response.code = Code::overloaded;  // the deduplication table is full
  EXPECT_EQ(advise_retry(response), RetryAdvice::safe);
  response.code = Code::dedup_expired;
  EXPECT_EQ(advise_retry(response), RetryAdvice::useless);
}

TEST(RetryAdvice, DoubtsAnUnknownKeyspaceIfTheNodeIsCutOff) {
  EXPECT_EQ(advise_retry(refuse_unknown_keyspace({}, "bank", {})), RetryAdvice::useless);
  EXPECT_EQ(advise_retry(refuse_unknown_keyspace({}, "bank", map_age_fresh)), RetryAdvice::safe);
}

}  // namespace
}  // namespace rift
