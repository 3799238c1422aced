// Parses the language of `rift txn`: one statement per line. Pure.
//
//   if KEY = VALUE | if KEY exists | if KEY absent | if KEY version N | if KEY created N
//   then put KEY VALUE [ttl 10s] | then del KEY | then get KEY | then incr KEY DELTA
//   else ... likewise
//
// The conditions are checked first, wherever they stand. If all hold, or there is none, the `then`
// steps run in their order, otherwise the `else` steps.
//
// N is a revision: `version` compares that of the last write to the key, `created` that of its
// creation. Blanks separate words. "..." keeps blanks in a word; inside it, \" and \\ mean the
// characters " and \. A line that begins with # is a comment.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/client.h"

namespace rift::cli {

struct Statement {
  std::string text;
  std::string origin{};  // "moves.txt:3", for error messages; empty: the command line
};

// Refuses the whole text if one statement is wrong, or if there is none.
Result<TxnRequest> parse_txn(const std::vector<Statement>& statements);

}  // namespace rift::cli
