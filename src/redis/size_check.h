// Stops a command as soon as its reply or its write is certain to be too large: by the number of
// its elements, or else while it reads them. The sizes here are lower bounds, so a command that
// fits is never stopped. The exact checks come after the work (job.cc, commit.cc).
#pragma once

#include <functional>

#include "redis/command.h"

namespace rift::redis {

class SizeCheck {
 public:
  // For a result that is only counted.
  explicit SizeCheck(const Call& call) : call_(call) {}
  static SizeCheck of_reply(const Call& call);
  // For a new collection at `key`. It may have any size if the job can still delete or trim it.
  static SizeCheck of_stored(const Call& call, const Bytes& key, Type type);

  // After an error of these, the command must return. Its job is stopped.
  Result<void> expect(std::size_t elements);
  Result<void> add(std::size_t element_bytes);
  Result<std::vector<Row>> read(const Elements& elements, Span span,
                                const std::function<std::size_t(const Row&)>& element_bytes);
  // For a command that removes so many rows one by one, and leaves others.
  Result<void> expect_removals(const Elements& elements, std::size_t count) const;

 private:
  Result<void> check(std::size_t bytes);

  const Call& call_;
  std::size_t bytes_max_ = SIZE_MAX;
  std::size_t overhead_bytes_ = 0;  // per element
  std::size_t copies_ = 1;          // of each element
  std::size_t bytes_ = 0;
  const Bytes* stored_key_ = nullptr;
};

// Reads a span in growing parts, so that a command that ends early has loaded few pages.
class PartReader {
 public:
  PartReader(const Call& call, const Elements& elements, Span span) : call_(call), elements_(elements), left_(span) {}
  // Empty at the end, and once the snapshot has a miss.
  std::vector<Row> next();

 private:
  const Call& call_;
  const Elements& elements_;
  Span left_;
  std::size_t done_ = 0;
};

// For Effects::excess.
std::string reply_excess();

}  // namespace rift::redis
