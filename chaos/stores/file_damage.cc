#include "chaos/stores/file_damage.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include <fmt/core.h>

#include "base/printable.h"
#include "cluster/descriptor.h"
#include "cluster/io_error.h"

namespace rift::chaos::stores {
namespace {

constexpr std::size_t walked_entries_max = 100'000;
constexpr std::size_t walked_depth_max = 32;
constexpr off_t scan_block_bytes = 1 << 16;
constexpr off_t scanned_bytes_max = off_t{4} << 30;  // of zeros, in all files together
constexpr off_t cut_bytes_max = 4096;

struct FoundFile {
  std::filesystem::path path;  // below the node's directory
  std::tuple<time_t, long> written;
  off_t size = 0;
};

// A second name may be outside the directory.
bool is_own_file(const struct stat& facts) { return S_ISREG(facts.st_mode) && facts.st_nlink == 1; }

// Opens one name at a time, so that no part of the path can be a link.
cluster::Descriptor open_below(const std::string& dir, const std::filesystem::path& path, int flags) {
  constexpr int safely = O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK | O_NOCTTY;
  cluster::Descriptor opened(::open(dir.c_str(), O_DIRECTORY | safely));
  for (auto name = path.begin(); name != path.end() && opened.get() >= 0; ++name) {
    const bool is_last = std::next(name) == path.end();
    opened = cluster::Descriptor(::openat(opened.get(), name->c_str(), (is_last ? flags : O_DIRECTORY) | safely));
  }
  return opened;
}

Result<std::vector<FoundFile>> find_files(const DamageTarget& target) {
  std::vector<FoundFile> found;
  std::size_t entries = 0;
  for (std::vector<std::filesystem::path> open = {""}; !open.empty();) {
    const std::filesystem::path folder = std::move(open.back());
    open.pop_back();
    const cluster::Descriptor dir = open_below(target.dir, folder, O_DIRECTORY);
    DIR* listing = dir.get() < 0 ? nullptr : ::fdopendir(::fcntl(dir.get(), F_DUPFD_CLOEXEC, 0));
    if (listing == nullptr) continue;  // the node has closed it to us, or removed it
    const std::unique_ptr<DIR, int (*)(DIR*)> closer(listing, ::closedir);
    while (const dirent* entry = ::readdir(listing)) {
      const std::string name = entry->d_name;
      struct stat facts {};
      if (name == "." || name == ".." || ::fstatat(dir.get(), name.c_str(), &facts, AT_SYMLINK_NOFOLLOW) != 0) continue;
      const std::filesystem::path path = folder / name;
      if (++entries > walked_entries_max || std::distance(path.begin(), path.end()) > std::ptrdiff_t{walked_depth_max})
        return rift::fail(Code::invalid,
                          fmt::format("cannot choose a file to damage: {} has over {} entries or {} levels", target.dir,
                                      walked_entries_max, walked_depth_max));
      if (S_ISDIR(facts.st_mode)) open.push_back(path);
      if (is_own_file(facts) && (target.pattern.empty() || ::fnmatch(target.pattern.c_str(), path.c_str(), 0) == 0))
        found.push_back({path, {facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec}, facts.st_size});
    }
  }
  std::ranges::sort(found, [&target](const FoundFile& a, const FoundFile& b) {
    if (target.pattern.empty()) return std::tie(a.size, a.written, a.path) > std::tie(b.size, b.written, b.path);
    return std::tie(a.written, a.path) > std::tie(b.written, b.path);
  });
  return found;
}

// The offset of the last byte before `end` that is not 0. Stores fill files with zeros in advance,
// and damage there would prove nothing.
Result<std::optional<off_t>> last_data_before(int file, off_t end, off_t& scanned) {
  for (std::string block; end > 0; end -= std::ssize(block)) {
    block.assign(static_cast<std::size_t>(std::min(end, scan_block_bytes)), '\0');
    const off_t begin = end - std::ssize(block);
    if (::pread(file, block.data(), block.size(), begin) < 0) return cluster::io_error("cannot read a file to damage");
    if (const std::size_t last = block.find_last_not_of('\0'); last != std::string::npos)
      return std::optional(begin + static_cast<off_t>(last));
    if ((scanned += std::ssize(block)) > scanned_bytes_max)
      return rift::fail(Code::invalid, "the files to damage end in over 4 GiB of zeros; name others with 'file'");
  }
  return std::optional<off_t>();
}

off_t draw_offset(Rng& rng, off_t end) { return static_cast<off_t>(rng.below(static_cast<std::uint64_t>(end))); }

Result<check::FaultProof> flip_bit(int file, const std::string& name, off_t offset, Rng& rng) {
  unsigned char before = 0;
  if (::pread(file, &before, 1, offset) != 1) return cluster::io_error("cannot read " + name);
  const auto after = static_cast<unsigned char>(before ^ (1U << rng.below(8)));
  if (::pwrite(file, &after, 1, offset) != 1) return cluster::io_error("cannot write " + name);
  return check::FaultProof{
      .what = fmt::format("bits flipped in {} at offset {} ({:#04x} became {:#04x})", name, offset, before, after),
      .count = 1};
}

// The zeros behind the data go too, but do not count.
Result<check::FaultProof> cut_tail(int file, const std::string& name, off_t data_end, Rng& rng) {
  const off_t most = std::min(cut_bytes_max, (data_end + 1) / 2);
  const off_t bytes = most - draw_offset(rng, (most + 1) / 2);
  if (::ftruncate(file, data_end - bytes) != 0) return cluster::io_error("cannot truncate " + name);
  return check::FaultProof{.what = fmt::format("bytes cut from {} at offset {}", name, data_end - bytes),
                           .count = static_cast<std::uint64_t>(bytes)};
}

}  // namespace

Result<check::FaultProof> damage_file(const DamageTarget& target, Rng& rng) {
  const std::filesystem::path node = std::filesystem::path(target.dir).filename();
  off_t scanned = 0;
  for (const FoundFile& found : TRY(find_files(target))) {
    const std::string name = printable((node / found.path).string());
    const cluster::Descriptor file = open_below(target.dir, found.path, O_RDWR);
    struct stat facts {};
    if (file.get() < 0 || ::fstat(file.get(), &facts) != 0 || !is_own_file(facts)) continue;
    const std::optional<off_t> last = TRY(last_data_before(file.get(), facts.st_size, scanned));
    if (!last) continue;
    if (target.trouble == fault::DiskTrouble::cut_tail) return cut_tail(file.get(), name, *last + 1, rng);
    const std::optional<off_t> drawn = TRY(last_data_before(file.get(), draw_offset(rng, *last + 1) + 1, scanned));
    return flip_bit(file.get(), name, drawn.value_or(*last), rng);
  }
  const std::string matching = target.pattern.empty() ? "" : " that match " + printable(target.pattern);
  return check::FaultProof{.what = fmt::format("writable files with data in {}{}", node.string(), matching)};
}

Result<void> FileDamages::begin(experiment::FaultId id, const fault::Damage& damage, StoreCluster& cluster) {
  const std::string& pattern = damage.file.empty() ? recipe_.data_files : damage.file;
  for (const NodeId node : damage.nodes) {
    check::FaultProof proof = TRY(damage_file({shell_.dir_of(node), pattern, damage.trouble}, rng_));
    if (proof.count > 0) damaged_.insert(node);
    effects_[id].proofs.push_back(std::move(proof));
    TRY(cluster.tracers().sync(node));  // a later power loss must not undo the damage
  }
  return {};
}

void FileDamages::give_up_exited(StoreCluster& cluster) {
  for (const NodeId node : damaged_) {
    const std::size_t others = cluster.nodes().size() - 1, gone = notes_.size() + 1;
    const std::string why = others > gone ? cluster.give_up_if_exited(node) : "";
    if (why.empty()) continue;
    notes_.push_back(fmt::format("{} exited after its file was damaged ({}), so only the other replicas were compared",
                                 to_string(node), why));
  }
}

}  // namespace rift::chaos::stores
