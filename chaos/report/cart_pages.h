// The cart story (experiment/cart_story.h) as pages of words and pictures. The lab, the demo and
// the report show the same pages. A sentence states a value or an outcome only if the nodes gave
// it. Pure functions.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "chaos/experiment/cart_story.h"

namespace rift::chaos::report {

// What a client was told. stale: a read lacked an item that the store had acknowledged.
enum class CartReply : std::uint8_t { none, done, stale, refused, unknown };
std::string_view to_string(CartReply reply);

// One store after one step.
struct CartPanel {
  std::string name;  // "CP store"
  topology::KeyspaceSpec keyspace;
  experiment::CartStep step;
  bool is_cut = false;
  NodeId client{};        // the node of the client that acts; 0: none does
  std::string request{};  // "+ tea", "cart?"
  CartReply reply = CartReply::none;
  std::string reply_words{};               // "added tea"
  std::array<experiment::Cart, 3> lost{};  // the items that each copy has lost in this step
  std::string caption{};
};

struct CartPage {
  std::string title;
  std::string text;
  std::array<CartPanel, 2> panels;
  std::string question{};  // if not empty, the lab asks it before it shows the text and the replies
};
std::vector<CartPage> cart_pages(const experiment::CartStory& story);

// What the story has cost one store.
struct CartTally {
  std::string name;
  std::size_t refused = 0;  // requests during the network partition, also those without an answer
  std::size_t stale = 0;    // reads
  std::size_t lost = 0;     // items
  std::string gave_up{};    // "availability"
};
std::array<CartTally, 3> cart_tallies(const experiment::CartStory& story);

// The end of the story.
constexpr std::string_view cap_theorem =
    "While the network is partitioned, a store must give up consistency or availability. Without a partition, it "
    "can have both.";
constexpr std::array<std::array<std::string_view, 2>, 3> cap_letters = {{
    {"Consistency", "Every read sees the latest write."},
    {"Availability", "Every running server answers every request."},
    {"Partition", "The network loses the messages between servers."},
}};

std::string cart_story_text(const experiment::CartStory& story);  // in lines of at most 78 columns

}  // namespace rift::chaos::report
