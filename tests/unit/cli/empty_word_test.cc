// A flag whose shell variable was not set has an empty value. It must be refused before a request
// leaves.
#include <gtest/gtest.h>

#include "cli/app.h"

namespace rift::cli {
namespace {

TEST(EmptyWord, IsRefusedWhereItWouldMeanSomethingElse) {
  for (std::vector<std::string> words :
       std::vector<std::vector<std::string>>{{"cluster", "down", "--dir", ""},
                                             {"put", "--ks", "bank", "k", "v", "--dir", ""},
                                             {"get", "--ks", "bank", "k", "--endpoints", ""},
                                             {"get", "--ks", "bank", "k", "--via", ""},
                                             {"get", "--ks", "bank", "k", "--value-file", ""},
                                             {"put", "--ks", "bank", "k", "v", "--ttl", ""},
                                             {"get", "--ks", "carts", "k", "--seen", "", "--dir", "/nonexistent"},
                                             {"mput", "--ks", "bank", "a=1", "--file", "", "--dir", "/nonexistent"},
                                             {"members", "replace", "n3", "--at", "", "--dir", "/nonexistent"},
                                             {"bench", "--endpoints", "", "--dir", "/nonexistent"},
                                             {"watch", "--ks", "bank", "", "--endpoints", "127.0.0.1:1"},
                                             {"demo", "--auto", "--out", ""}}) {
    const std::string verb = words.front();
    words.insert(words.begin(), "rift");
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    testing::internal::CaptureStderr();
    EXPECT_EQ(run(static_cast<int>(words.size()), argv.data()), 1) << verb;
    EXPECT_NE(testing::internal::GetCapturedStderr().find("is a variable not set?"), std::string::npos) << verb;
  }
}

}  // namespace
}  // namespace rift::cli
