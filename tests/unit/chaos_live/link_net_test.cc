// Link proxies on real loopback sockets. A proxy counts the bytes that it holds back. When this
// count reaches all bytes that were sent, none of them can have arrived, which proves the cut.
#include "chaos/live/link_net.h"

#include <sys/resource.h>

#include <chrono>
#include <random>
#include <thread>

#include <gtest/gtest.h>

#include "tests/unit/chaos_live/sockets.h"

namespace rift::chaos::live {
namespace {

using test::dial;
using test::Listener;
using test::Socket;

constexpr LinkId watched_link{NodeId(1), NodeId(2)};

// Waits until `predicate` holds for the link's counters. Each look is a round trip to the proxies'
// thread.
template <class Predicate>
bool eventually(const LinkNet& net, Predicate predicate) {
  const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (std::chrono::steady_clock::now() < limit) {
    if (predicate(MUST(net.counters(watched_link)))) return true;
  }
  return false;
}

struct LinkNetTest : testing::Test {
  LinkNetTest() : net(MUST(LinkNet::create())), address(MUST(net->add(watched_link, server.address()))) {}
  Listener server;
  std::unique_ptr<LinkNet> net;
  std::string address;
};

TEST_F(LinkNetTest, CarriesBytesBothWaysAndPassesTheEndOn) {
  Socket near = dial(address);
  Socket far = server.accept();
  near.send("ping");
  EXPECT_EQ(far.receive(4), "ping");
  far.send("pong");
  EXPECT_EQ(near.receive(4), "pong");
  near.close();
  EXPECT_FALSE(far.ends_with_reset());
  far.close();
  EXPECT_TRUE(eventually(*net, [](const LinkCounters& c) { return c.open == 0; }));
  const LinkCounters counters = MUST(net->counters(watched_link));
  EXPECT_EQ(counters.bytes_forward, 4U);
  EXPECT_EQ(counters.bytes_back, 4U);
  EXPECT_EQ(counters.bytes_held, 0U);
}

TEST_F(LinkNetTest, CarriesMoreThanItBuffersWithoutLosingAByte) {
  Socket near = dial(address);
  Socket far = server.accept();
  const std::string block(1 << 20, 'x');
  std::thread reader([&] {
    for (int i = 0; i < 32; ++i) EXPECT_EQ(far.receive(block.size()), block);
  });
  for (int i = 0; i < 32; ++i) near.send(block);
  reader.join();
}

TEST_F(LinkNetTest, CarriesEachByteWhileItsBufferGrows) {
  std::mt19937 random(1);
  for (int connection = 0; connection < 8; ++connection) {
    Socket near = dial(address);
    Socket far = server.accept();
    for (std::size_t around = 128; around <= 65536; around *= 8) {
      std::string block(around - 1 + random() % 3, 0);
      for (char& byte : block) byte = static_cast<char>(random());
      near.send(block);
      ASSERT_TRUE(far.receive(block.size()) == block) << block.size() << " bytes";
    }
  }
}

TEST_F(LinkNetTest, ACutHoldsBytesOfLivingConnectionsAndTheHealResetsThem) {
  Socket near = dial(address);
  Socket far = server.accept();
  near.send("a");
  EXPECT_EQ(far.receive(1), "a");

  ASSERT_TRUE(net->shape(watched_link, {.cut_forward = true, .cut_back = true}));
  near.send("held");
  far.send("held too");
  EXPECT_TRUE(eventually(*net, [](const LinkCounters& c) { return c.bytes_held == 12; }));
  EXPECT_TRUE(far.is_silent());
  EXPECT_TRUE(near.is_silent());

  ASSERT_TRUE(net->shape(watched_link, {}));
  EXPECT_TRUE(near.ends_with_reset());
  EXPECT_TRUE(far.ends_with_reset());
  const LinkCounters counters = MUST(net->counters(watched_link));
  EXPECT_EQ(counters.bytes_held, 12U);
  EXPECT_EQ(counters.connections_reset, 1U);
  EXPECT_EQ(counters.open, 0U);

  Socket again = dial(address);
  Socket other = server.accept();
  again.send("b");
  EXPECT_EQ(other.receive(1), "b");
}

TEST_F(LinkNetTest, ACutAcceptsNewConnectionsAndAnswersNothingUntilTheHealResetsThem) {
  ASSERT_TRUE(net->shape(watched_link, {.cut_forward = true, .cut_back = true}));
  Socket near = dial(address);
  near.send("hello");
  EXPECT_TRUE(eventually(*net, [](const LinkCounters& c) { return c.connections_held == 1 && c.bytes_held == 5; }));
  EXPECT_TRUE(near.is_silent());
  server.set_nonblocking_accept();
  EXPECT_FALSE(server.accept().is_open());

  ASSERT_TRUE(net->shape(watched_link, {}));
  EXPECT_TRUE(near.ends_with_reset());
  EXPECT_EQ(MUST(net->counters(watched_link)).connections_reset, 1U);
}

TEST_F(LinkNetTest, AOneWayCutLeavesTheReturnDirectionAlone) {
  Socket near = dial(address);
  Socket far = server.accept();
  near.send("a");
  EXPECT_EQ(far.receive(1), "a");

  ASSERT_TRUE(net->shape(watched_link, {.cut_forward = true}));
  near.send("held");
  far.send("through");
  EXPECT_EQ(near.receive(7), "through");
  EXPECT_TRUE(eventually(*net, [](const LinkCounters& c) { return c.bytes_held == 4; }));
  EXPECT_TRUE(far.is_silent());
}

TEST_F(LinkNetTest, TheDialledSideDoesNotLearnDuringACutThatTheDiallerHasGone) {
  Socket near = dial(address);
  Socket far = server.accept();
  ASSERT_TRUE(net->shape(watched_link, {.cut_forward = true, .cut_back = true}));
  near.send("bye");
  near.close();
  EXPECT_TRUE(eventually(*net, [](const LinkCounters& c) { return c.bytes_held == 3; }));
  EXPECT_TRUE(far.is_silent());
  ASSERT_TRUE(net->shape(watched_link, {}));
  EXPECT_TRUE(far.ends_with_reset());
}

TEST_F(LinkNetTest, HeldConnectionsWhoseDiallerGaveUpAreLetGoButStayCounted) {
  ASSERT_TRUE(net->shape(watched_link, {.cut_forward = true, .cut_back = true}));
  for (int i = 0; i < 3; ++i) {
    Socket near = dial(address);
    near.send("12345");
    near.close();
  }
  EXPECT_TRUE(eventually(
      *net, [](const LinkCounters& c) { return c.connections_held == 3 && c.open == 0 && c.bytes_held == 15; }));
}

TEST_F(LinkNetTest, ADelayIsAddedToOneDirectionOnlyAndKeepsTheOrder) {
  using std::chrono::steady_clock;
  Socket near = dial(address);
  Socket far = server.accept();
  // The delay is longer than any receive() waits.
  ASSERT_TRUE(net->shape(watched_link, {.delay_forward = std::chrono::seconds(30)}));
  far.send("back");
  EXPECT_EQ(near.receive(4), "back");

  constexpr auto delay = std::chrono::milliseconds(100);
  ASSERT_TRUE(net->shape(watched_link, {.delay_forward = delay}));
  const auto start = steady_clock::now();
  near.send("one ");
  near.send("two");
  EXPECT_EQ(far.receive(7), "one two");
  EXPECT_GE(steady_clock::now() - start, delay);
}

TEST_F(LinkNetTest, ADelayDoesNotLimitHowMuchIsUnderWay) {
  Socket near = dial(address);
  Socket far = server.accept();
  ASSERT_TRUE(net->shape(watched_link, {.delay_forward = std::chrono::milliseconds(300)}));
  const std::string block(1 << 20, 'x');
  const auto start = std::chrono::steady_clock::now();
  std::thread writer([&] {
    for (int i = 0; i < 32; ++i) near.send(block);
  });
  for (int i = 0; i < 32; ++i) EXPECT_EQ(far.receive(block.size()).size(), block.size());
  writer.join();
  // Three times the delay.
  EXPECT_LT(std::chrono::steady_clock::now() - start, std::chrono::milliseconds(900));
}

TEST_F(LinkNetTest, TheHandshakeTakesARoundTripToo) {
  constexpr auto delay = std::chrono::milliseconds(100);
  ASSERT_TRUE(net->shape(watched_link, {.delay_forward = delay, .delay_back = delay}));
  const auto start = std::chrono::steady_clock::now();
  Socket near = dial(address);
  near.send("x");
  Socket far = server.accept();
  EXPECT_EQ(far.receive(1), "x");
  EXPECT_GE(std::chrono::steady_clock::now() - start, 3 * delay);
  far.send("y");
  EXPECT_EQ(near.receive(1), "y");
  EXPECT_GE(std::chrono::steady_clock::now() - start, 4 * delay);
}

TEST_F(LinkNetTest, AFairLimitIsThatOfAllConnectionsTogetherAndASmallMessageWaitsForATurnOnly) {
  Socket near = dial(address), small = dial(address);
  Socket far = server.accept(), small_far = server.accept();
  constexpr std::size_t rate = 1'000'000;
  ASSERT_TRUE(net->shape(watched_link, {.rate_forward = rate, .is_fair = true}));
  const auto start = std::chrono::steady_clock::now();
  std::thread writer([&] { near.send(std::string(rate, 'x')); });
  EXPECT_EQ(far.receive(rate / 10).size(), rate / 10);
  const auto asked = std::chrono::steady_clock::now();
  small.send("x");
  EXPECT_EQ(small_far.receive(1), "x");
  EXPECT_LT(std::chrono::steady_clock::now() - asked, std::chrono::milliseconds(300));
  EXPECT_EQ(far.receive(rate * 9 / 10).size(), rate * 9 / 10);
  EXPECT_GE(std::chrono::steady_clock::now() - start, std::chrono::milliseconds(950));
  writer.join();
}

// Both messages go from n1 to n2, on connections that different sides have dialled, and share one
// line.
TEST_F(LinkNetTest, ASmallMessageWaitsBehindAllThatWasSentBeforeInItsDirection) {
  const LinkId reverse{watched_link.to, watched_link.from};
  Listener other;
  const std::string second = MUST(net->add(reverse, other.address()));
  Socket near = dial(address), small = dial(address), answered = dial(second);
  Socket far = server.accept(), small_far = server.accept(), answering = other.accept();
  constexpr std::size_t rate = 1'000'000;
  ASSERT_TRUE(net->shape(watched_link, {.rate_forward = rate}));
  ASSERT_TRUE(net->shape(reverse, {.rate_back = rate}));
  const auto start = std::chrono::steady_clock::now();
  near.send(std::string(rate / 2, 'x'));
  std::this_thread::sleep_for(std::chrono::milliseconds(100));  // gives the proxy time to take it
  small.send("x");
  answering.send("y");
  small_far.send("at once");
  EXPECT_EQ(small.receive(7), "at once");
  EXPECT_LT(std::chrono::steady_clock::now() - start, std::chrono::milliseconds(400));
  EXPECT_EQ(small_far.receive(1), "x");
  EXPECT_EQ(answered.receive(1), "y");
  EXPECT_GE(std::chrono::steady_clock::now() - start, std::chrono::milliseconds(450));
  EXPECT_EQ(far.receive(rate / 2).size(), rate / 2);
}

// Both links carry bytes from n1 to n2. The heal of one drops only the bytes of that one.
TEST_F(LinkNetTest, AfterAHealTheLineIsStillTakenByWhatTheOtherLinkCarries) {
  const LinkId reverse{watched_link.to, watched_link.from};
  Listener other;
  const std::string second = MUST(net->add(reverse, other.address()));
  Socket answered = dial(second);
  Socket answering = other.accept();
  answering.send("a");
  EXPECT_EQ(answered.receive(1), "a");
  constexpr std::size_t rate = 40'000;
  ASSERT_TRUE(net->shape(watched_link, {.rate_forward = rate}));
  ASSERT_TRUE(net->shape(reverse, {.rate_back = rate}));
  const auto start = std::chrono::steady_clock::now();
  answering.send(std::string(rate / 2, 'x'));
  // The proxy reads at least 1 KiB between two looks, so it has taken everything after 20 of them.
  for (int i = 0; i < 200; ++i) MUST(net->counters(reverse));
  ASSERT_TRUE(net->shape(watched_link, {.cut_forward = true, .rate_forward = rate}));
  ASSERT_TRUE(net->shape(watched_link, {.rate_forward = rate}));
  Socket near = dial(address);
  Socket far = server.accept();
  near.send("y");
  EXPECT_EQ(far.receive(1), "y");
  EXPECT_GE(std::chrono::steady_clock::now() - start, std::chrono::milliseconds(450));
}

// Up to 64 MiB may wait for a slow line, which takes minutes. If the line becomes faster, they must
// leave at the new rate.
TEST_F(LinkNetTest, WhatWaitsForALineLeavesAsFastAsTheLineIsNow) {
  constexpr std::size_t bytes = 200'000;  // ten seconds at the first rate
  for (const LinkShape& now : {LinkShape{}, LinkShape{.rate_forward = 50 * bytes}}) {
    for (const bool is_fair : {false, true}) {
      ASSERT_TRUE(net->shape(watched_link, {.rate_forward = bytes / 10, .is_fair = is_fair}));
      Socket near = dial(address);
      Socket far = server.accept();
      near.send(std::string(bytes, 'x'));
      EXPECT_EQ(far.receive(1), "x");
      ASSERT_TRUE(net->shape(watched_link, now));
      const auto start = std::chrono::steady_clock::now();
      EXPECT_EQ(far.receive(bytes - 1).size(), bytes - 1);
      near.send("next");
      EXPECT_EQ(far.receive(4), "next");
      EXPECT_LT(std::chrono::steady_clock::now() - start, std::chrono::seconds(2));
    }
  }
}

TEST_F(LinkNetTest, ADelayThatIsTakenAwayHoldsNothingBack) {
  Socket near = dial(address);
  Socket far = server.accept();
  // The delay is longer than any receive() waits.
  ASSERT_TRUE(net->shape(watched_link, {.delay_forward = std::chrono::seconds(30)}));
  near.send("sent before");
  Socket late = dial(address);
  late.send("dialled before");
  EXPECT_TRUE(eventually(*net, [](const LinkCounters& c) { return c.accepted == 2; }));
  ASSERT_TRUE(net->shape(watched_link, {}));
  EXPECT_EQ(far.receive(11), "sent before");
  EXPECT_EQ(server.accept().receive(14), "dialled before");
}

TEST_F(LinkNetTest, AResetEndsTheConnectionsOfOneLinkAndChangesNothingElse) {
  const LinkId reverse{watched_link.to, watched_link.from};
  Listener other;
  Socket answered = dial(MUST(net->add(reverse, other.address())));
  Socket answering = other.accept();
  Socket first = dial(address), second = dial(address);
  Socket first_far = server.accept(), second_far = server.accept();

  EXPECT_EQ(MUST(net->reset(watched_link)), 2U);
  for (Socket* socket : {&first, &second, &first_far, &second_far}) EXPECT_TRUE(socket->ends_with_reset());
  EXPECT_EQ(MUST(net->reset(watched_link)), 0U);
  const LinkCounters counters = MUST(net->counters(watched_link));
  EXPECT_EQ(counters.connections_reset, 2U);
  EXPECT_EQ(counters.open, 0U);

  answered.send("lives");
  EXPECT_EQ(answering.receive(5), "lives");
  Socket again = dial(address);
  again.send("new");
  EXPECT_EQ(server.accept().receive(3), "new");
}

TEST_F(LinkNetTest, WhatAResetDroppedDoesNotOccupyTheLine) {
  constexpr std::size_t rate = 40'000;
  ASSERT_TRUE(net->shape(watched_link, {.rate_forward = rate}));
  Socket near = dial(address);
  Socket far = server.accept();
  near.send(std::string(20 * rate, 'x'));  // longer than any receive() waits
  EXPECT_EQ(far.receive(1), "x");
  EXPECT_EQ(MUST(net->reset(watched_link)), 1U);
  Socket again = dial(address);
  again.send("y");
  EXPECT_EQ(server.accept().receive(1), "y");
}

TEST_F(LinkNetTest, AResetDuringACutAlsoEndsWhatTheCutHolds) {
  ASSERT_TRUE(net->shape(watched_link, {.cut_forward = true, .cut_back = true}));
  Socket near = dial(address);
  near.send("held");
  EXPECT_TRUE(eventually(*net, [](const LinkCounters& c) { return c.bytes_held == 4; }));
  EXPECT_EQ(MUST(net->reset(watched_link)), 1U);
  EXPECT_TRUE(near.ends_with_reset());
  EXPECT_EQ(MUST(net->counters(watched_link)).bytes_held, 4U);
}

TEST_F(LinkNetTest, AcceptsAgainAfterTheProcessWasOutOfDescriptors) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  Socket near(::socket(AF_INET, SOCK_STREAM, 0));  // takes the last descriptor
  const rlimit none{.rlim_cur = static_cast<rlim_t>(near.fd()) + 1, .rlim_max = before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  test::connect(near, address);
  near.send("x");
  // The proxy fails to accept meanwhile.
  std::this_thread::sleep_for(std::chrono::milliseconds(150));
  EXPECT_EQ(MUST(net->counters(watched_link)).accepted, 0U);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  Socket far = server.accept();
  EXPECT_EQ(far.receive(1), "x");
}

TEST_F(LinkNetTest, ATargetThatDoesNotListenResetsTheDiallerAndIsCounted) {
  server.close();
  Socket near = dial(address);
  EXPECT_TRUE(near.ends_with_reset());
  EXPECT_EQ(MUST(net->counters(watched_link)).connections_refused, 1U);
}

TEST_F(LinkNetTest, LinksAreIndependentAndUnknownOnesRefused) {
  const LinkId reverse{NodeId(2), NodeId(1)};
  Listener other;
  const std::string second = MUST(net->add(reverse, other.address()));
  ASSERT_TRUE(net->shape(watched_link, {.cut_forward = true, .cut_back = true}));
  Socket near = dial(second);
  Socket far = other.accept();
  near.send("x");
  EXPECT_EQ(far.receive(1), "x");

  EXPECT_EQ(net->add(watched_link, other.address()).error().code, Code::already_exists);
  EXPECT_EQ(net->shape({NodeId(4), NodeId(5)}, {}).error().code, Code::invalid);
  EXPECT_EQ(net->reset({NodeId(4), NodeId(5)}).error().code, Code::invalid);
  EXPECT_EQ(net->add({NodeId(7), NodeId(8)}, "nonsense").error().code, Code::invalid);
  EXPECT_EQ(net->links().size(), 2U);
}

}  // namespace
}  // namespace rift::chaos::live
