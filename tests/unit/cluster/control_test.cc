#include "cluster/control.h"

#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <thread>

#include <gtest/gtest.h>

#include "tests/unit/cluster/folder.h"

namespace rift::cluster {
namespace {

using test::Folder;

constexpr auto control_patience = std::chrono::seconds(5);

TEST(Control, AnswersEveryLineAndManyCallers) {
  const Folder folder;
  const std::string path = folder.path() + "/control.sock";
  const auto server = MUST(ControlServer::create(path, [](const std::string& line) { return "you said " + line; }));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(MUST(control_call(path, "hello", control_patience)), "you said hello");
  const std::string long_line(100'000, 'x');
  EXPECT_EQ(MUST(control_call(path, long_line, control_patience)), "you said " + long_line);
}

TEST(Control, RefusesASecondServerAndReplacesADeadSocketFile) {
  const Folder folder;
  const std::string path = folder.path() + "/control.sock";
  const auto echo = [](const std::string& line) { return line; };
  folder.write("control.sock", "left over");
  auto server = MUST(ControlServer::create(path, echo));
  EXPECT_EQ(ControlServer::create(path, echo).error().code, Code::already_exists);
  server.reset();
  EXPECT_EQ(control_call(path, "hello", control_patience).error().code, Code::unreachable);
  EXPECT_TRUE(ControlServer::create(path, echo));
}

TEST(Control, LeavesAFileAloneThatHasTakenThePlaceOfItsSocket) {
  const Folder folder;
  const std::string path = folder.path() + "/control.sock";
  auto server = MUST(ControlServer::create(path, [](const std::string& line) { return line; }));
  std::filesystem::remove(path);
  folder.write("control.sock", "another's");
  server.reset();
  EXPECT_EQ(folder.read("control.sock"), "another's");
}

TEST(Control, MakesItsSocketAnewWhenSomebodyRemovesIt) {
  const Folder folder;
  const std::string path = folder.path() + "/control.sock";
  auto server = MUST(ControlServer::create(path, [](const std::string& line) { return "you said " + line; }));
  std::filesystem::remove(path);
  const auto deadline = std::chrono::steady_clock::now() + control_patience;
  // The file appears with bind(), a moment before the server listens.
  while (!control_call(path, "hello", control_patience) && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_EQ(MUST(control_call(path, "hello", control_patience)), "you said hello");
  server.reset();
  EXPECT_FALSE(std::filesystem::exists(path));
}

// Takes every file descriptor that this process may still open.
class NoDescriptors {
 public:
  NoDescriptors() {
    ::getrlimit(RLIMIT_NOFILE, &before_);
    const rlimit low{.rlim_cur = 256, .rlim_max = before_.rlim_max};
    ::setrlimit(RLIMIT_NOFILE, &low);
    for (int fd = 0; (fd = ::dup(STDERR_FILENO)) >= 0;) taken_.push_back(fd);
  }
  ~NoDescriptors() {
    for (const int fd : taken_) ::close(fd);
    ::setrlimit(RLIMIT_NOFILE, &before_);
  }
  NoDescriptors(const NoDescriptors&) = delete;
  NoDescriptors& operator=(const NoDescriptors&) = delete;

 private:
  rlimit before_{};
  std::vector<int> taken_;
};

TEST(Control, AcceptsAgainAfterALackOfDescriptors) {
  const Folder folder;
  const std::string path = folder.path() + "/control.sock";
  const auto server = MUST(ControlServer::create(path, [](const std::string& line) { return "you said " + line; }));
  const int client = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  pollfd answer{.fd = client, .events = POLLIN, .revents = 0};
  {
    const NoDescriptors none;
    ASSERT_EQ(::connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    ASSERT_EQ(::write(client, "hello\n", 6), 6);
    EXPECT_EQ(::poll(&answer, 1, 300), 0) << "it could not be accepted";
  }
  EXPECT_EQ(::poll(&answer, 1, 5000), 1) << "the connection that waited";
  ::close(client);
  EXPECT_EQ(MUST(control_call(path, "again", control_patience)), "you said again");
}

TEST(Control, APathThatDoesNotFitIntoASocketAddressIsRefused) {
  const std::string path = "/tmp/" + std::string(200, 'x') + "/control.sock";
  EXPECT_EQ(ControlServer::create(path, [](const std::string& line) { return line; }).error().code, Code::invalid);
  EXPECT_EQ(control_call(path, "hello", control_patience).error().code, Code::invalid);
}

}  // namespace
}  // namespace rift::cluster
