// This part of TailedTargets says which paths the patterns name, and which name the same file.
#include <algorithm>
#include <filesystem>

#include "components/shared/file_tail/targets.h"

namespace alloy::file_tail {
namespace {

bool has_pattern_for(const Target& target, const std::string& path) {
  const auto matches = [&](std::string_view text) {
    const auto pattern = Glob::parse(text);
    return pattern && pattern->matches(path);
  };
  return matches(target.get(path_label)) && !matches(target.get(exclude_label));
}

std::string behind_link(const std::string& path) {
  std::error_code ignored;
  return (folder_of(path) / std::filesystem::read_symlink(path, ignored)).lexically_normal();
}

}  // namespace

LabelSet public_labels(const Target& target) {
  std::vector<Label> labels = target.labels();
  std::erase_if(labels, [](const Label& label) { return label.name.starts_with("__"); });
  return LabelSet::from_sorted(labels);
}

bool FileSearch::asks_for(const std::string& path) const {
  return std::ranges::any_of(targets, [&](const Target& target) {
    return has_patterns ? has_pattern_for(target, path) : target.get(path_label) == path;
  });
}

std::optional<Target> FileSearch::find_pattern(const PositionKey& key,
                                               const FileTable* table) const {
  if (would_find) return would_find(key.path) ? std::optional(Target()) : std::nullopt;
  if (!has_patterns && table == nullptr) return std::nullopt;
  for (const TargetList& patterns : has_patterns ? std::vector{targets} : table->patterns())
    for (const Target& target : patterns)
      if (public_labels(target).describe() == key.labels && has_pattern_for(target, key.path))
        return target;
  return std::nullopt;
}

// local.file_match passes the label on, but only while it finds a file.
std::vector<Glob> TailedTargets::exclusions_of(const FileSearch& search) const {
  std::set<std::string, std::less<>> texts;
  for (const Target& target : search.targets) texts.emplace(target.get(exclude_label));
  if (!search.has_patterns && !search.would_find && options_.table != nullptr) {
    for (const TargetList& patterns : options_.table->patterns()) {
      for (const Target& target : patterns) {
        const std::string_view text = target.get(exclude_label);
        if (text.empty() || texts.contains(text)) continue;
        const auto is_its = [&, labels = public_labels(target).describe()](const auto& entry) {
          return entry.first.labels == labels && has_pattern_for(target, entry.first.path);
        };
        const std::lock_guard lock(mutex_);
        if (std::ranges::any_of(tails_, is_its) || std::ranges::any_of(retired_, is_its) ||
            std::ranges::any_of(options_.positions->all(), is_its))
          texts.emplace(text);
      }
    }
  }
  texts.erase("");
  std::vector<Glob> patterns;
  for (const std::string& text : texts)
    if (auto pattern = Glob::parse(text)) patterns.push_back(*std::move(pattern));
  return patterns;
}

// A file that links give several names is read once for each set of labels: under the name that
// has been read before, or else under its own. Returns whether a name was left out.
bool TailedTargets::leave_out_second_names(Labels& wanted, const HangingMounts& hanging) {
  enum class Rank : unsigned char { known, file, link };
  std::multimap<Rank, PositionKey> names;
  for (const auto& [key, labels] : wanted) {
    std::error_code ignored;
    if (hanging.concern(key.path)) continue;
    const auto has_position = [&] {
      const std::vector<ReadMark> marks = options_.marks->find(key);
      return marks.empty() ? options_.positions->get(key).has_value()
                           : marks.back().handed_on_ns() == 0;
    };
    if (find_target(key) || has_position())
      names.emplace(Rank::known, key);
    else
      names.emplace(std::filesystem::is_symlink(key.path, ignored) ? Rank::link : Rank::file, key);
  }
  const std::set<PositionKey> reported = std::exchange(second_names_, {});
  if (names.count(Rank::known) == names.size()) return false;
  std::map<std::tuple<uint64_t, uint64_t, std::string_view>, const std::string*> first_names;
  for (const auto& [rank, key] : names) {
    const auto file = inspect(key.path);
    const std::string* first = nullptr;
    if (file) {
      first =
          first_names.try_emplace({file->inode.device, file->inode.number, key.labels}, &key.path)
              .first->second;
    }
    if (rank == Rank::known || (!file && file.error().kind() != ErrorKind::not_found)) continue;
    // A rotation may come between two looks, so a symbolic link is also judged by its text.
    const PositionKey behind{rank == Rank::link ? behind_link(key.path) : "", key.labels};
    const bool may_be_missed = !file || file_time_now() - file->born_ns < 5 * second_ns;
    if (wanted.contains(behind) ||
        (may_be_missed && rank == Rank::link && previous_->find_pattern(behind, options_.table)))
      first = &behind.path;
    if (first == nullptr || first == &key.path) continue;
    second_names_.insert(key);
    if (!reported.contains(key))
      options_.logger.info("a file is read under another name",
                           {{"path", key.path}, {"other", *first}});
  }
  for (const PositionKey& key : second_names_) wanted.erase(key);
  return !second_names_.empty();
}

}  // namespace alloy::file_tail
