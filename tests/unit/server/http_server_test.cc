#include "server/http_server.h"

#include <future>

#include <gmock/gmock.h>

#include "tests/unit/chaos_live/sockets.h"

namespace rift::server {
namespace {

using chaos::live::test::Socket;
using testing::EndsWith;
using testing::StartsWith;

// /events is a stream, /held waits for release(), and any other path returns the request's body.
class HttpServerTest : public testing::Test {
 protected:
  void start(Duration time_max = std::chrono::minutes(10)) {
    const auto screen = [](const HttpRequest& request) {
      return request.path == "/closed" ? std::optional(HttpAnswer{.status = 403}) : std::nullopt;
    };
    const auto handler = [this](const HttpRequest& request, const HttpServer::Respond& respond) {
      if (request.path == "/held") {
        held_.set_value();
        released_.get_future().wait_for(std::chrono::minutes(1));
      }
      respond([](const HttpRequest& it) { return HttpAnswer{.body = it.body, .is_stream = it.path == "/events"}; });
    };
    server_ = MUST(HttpServer::create({.listen = "127.0.0.1:0",
                                       .limits = {.connections_max = 4,
                                                  .streams_max = 2,
                                                  .head_bytes_max = 100,
                                                  .body_bytes_max = 5,
                                                  .time_max = time_max,
                                                  .is_time_per_step = true},
                                       .screen = screen,
                                       .handler = handler,
                                       .workers = 2}));
  }
  Socket send(const std::string& text) const {
    Socket socket = chaos::live::test::dial("127.0.0.1:" + std::to_string(server_->port()));
    socket.send(text);
    return socket;
  }
  std::string ask(const std::string& text) const { return send(text).receive(1000); }
  Socket open_stream() const {
    const std::string head = render({.is_stream = true}, false);
    Socket socket = send("GET /events\r\n\r\n");
    EXPECT_EQ(socket.receive(head.size()), head);
    return socket;
  }
  Socket hold() {
    Socket socket = send("GET /held\r\n\r\n");
    held_.get_future().wait_for(std::chrono::minutes(1));
    return socket;
  }
  void release() { released_.set_value(); }

  std::promise<void> held_;
  std::promise<void> released_;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpServerTest, ReadsABodyOfTheAnnouncedLengthAfterTheScreen) {
  start();
  const std::string post = "POST / HTTP/1.1\r\nContent-Length: ";
  Socket in_parts = send(post + "5\r\n\r\nab");
  EXPECT_THAT(ask(post + "2\r\n\r\nabc"), EndsWith("\r\n\r\nab"));
  in_parts.send("cde");
  EXPECT_THAT(in_parts.receive(1000), EndsWith("\r\n\r\nabcde"));
  EXPECT_THAT(ask(post + "6\r\n\r\n"), StartsWith("HTTP/1.1 413"));
  EXPECT_THAT(ask(post + "99999999999999999999\r\n\r\n"), StartsWith("HTTP/1.1 413"));
  EXPECT_THAT(ask(post + "-1\r\n\r\n"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(ask("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"), StartsWith("HTTP/1.1 411"));
  EXPECT_THAT(ask("POST /closed HTTP/1.1\r\nContent-Length: 6\r\n\r\n"), StartsWith("HTTP/1.1 403"));
}

TEST_F(HttpServerTest, AClientCanFinishSendingARefusedBody) {
  start();
  const std::string body(16 * limits::mebi, 'x');  // more than the sockets hold
  Socket socket = send("POST / HTTP/1.1\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n");
  EXPECT_EQ(::send(socket.fd(), body.data(), body.size(), MSG_NOSIGNAL), std::ssize(body));
  EXPECT_THAT(socket.receive(1000), StartsWith("HTTP/1.1 413"));
}

TEST_F(HttpServerTest, TheTimeLimitEndsARefusedBodyThatNeverEnds) {
  start(std::chrono::milliseconds(200));
  Socket socket = send("POST / HTTP/1.1\r\nContent-Length: 99999999999999\r\n\r\n");
  const std::string part(limits::mebi, 'x');
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (::send(socket.fd(), part.data(), part.size(), MSG_NOSIGNAL) > 0)
    ASSERT_LT(std::chrono::steady_clock::now(), deadline);
}

TEST_F(HttpServerTest, LimitsTheHead) {
  start();
  const auto head_of = [](std::size_t bytes) { return "GET /\r\nX: " + std::string(bytes - 14, 'x') + "\r\n\r\n"; };
  EXPECT_THAT(ask(head_of(100)), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(ask(head_of(101)), StartsWith("HTTP/1.1 431"));
  EXPECT_THAT(ask("GET /" + std::string(100, 'x')), StartsWith("HTTP/1.1 414"));
  EXPECT_THAT(ask("GET\r\n\r\n"), StartsWith("HTTP/1.1 400"));
}

TEST_F(HttpServerTest, ASlowReaderSkipsToTheNewestEvent) {
  start();
  server_->publish("1");
  server_->publish("2");
  Socket stream = open_stream();
  EXPECT_EQ(stream.receive(1), "2");
  const std::string large(16 * limits::mebi, 'x');  // more than the sockets hold
  for (const std::string& event : {large, std::string("3"), std::string("4")}) server_->publish(event);
  EXPECT_EQ(open_stream().receive(1), "4");
  EXPECT_EQ(stream.receive(large.size()).size(), large.size());
  EXPECT_EQ(stream.receive(1), "4");
}

TEST_F(HttpServerTest, IdleConnectionsDisplaceNeitherStreamsNorRequestsInProgress) {
  start();
  Socket first = open_stream();
  Socket second = open_stream();
  Socket held = hold();
  std::vector<Socket> idle;
  idle.reserve(10);
  for (int i = 0; i < 10; ++i) idle.push_back(send("GET"));
  EXPECT_THAT(ask("GET /events\r\n\r\n"), StartsWith("HTTP/1.1 503"));
  server_->publish("1");
  EXPECT_EQ(first.receive(1) + second.receive(1), "11");
  release();
  EXPECT_THAT(held.receive(1000), StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpServerTest, TheTimeLimitIsForTheClientAlone) {
  start(std::chrono::seconds(1));
  Socket stream = open_stream();
  Socket held = hold();
  EXPECT_THAT(ask("POST / HTTP/1.1\r\nContent-Length: 2\r\n\r\na"), StartsWith("HTTP/1.1 408"));
  server_->publish("1");
  EXPECT_EQ(stream.receive(1), "1");
  release();
  EXPECT_THAT(held.receive(1000), StartsWith("HTTP/1.1 200"));
}

}  // namespace
}  // namespace rift::server
