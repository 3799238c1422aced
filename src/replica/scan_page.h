// One page of a scan while it is being filled. It is bounded in keys and bytes returned, and in
// rows and bytes read for them. The next page continues at the first row that did not fit. Used by
// the scans of both modes, on the shard's thread.
#pragma once

#include "base/limits.h"
#include "kv/request.h"

namespace rift {

// The rows and bytes that may be read for one page.
constexpr std::size_t scan_rows_max = 4 * limits::scan_page_keys_max;
constexpr std::size_t scan_read_bytes_max = 4 * limits::scan_page_bytes_max;

class ScanPage {
 public:
  ScanPage(const Operands& operands, Results& results);

  // The number of rows to read next: at most those that may still fit into the page, and the one
  // that ends it, or as many as were unwanted so far. A large page takes several reads.
  std::size_t rows_wanted() const;
  std::size_t bytes_max() const { return bytes_max_; }
  // Takes the next row. An unwanted row counts only as read: it is deleted, expired or, in ap,
  // outside the range, because ap rows are ordered by a hash of the key. Returns false if the page
  // is complete, and notes in the results that the next one begins with this row.
  bool take(ByteView key, const Version& version, Bytes value, bool is_wanted);

 private:
  bool keys_only_;
  std::size_t keys_max_;
  const std::size_t bytes_max_;
  Results& results_;
  std::size_t rows_ = 0;
  std::size_t read_bytes_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace rift
