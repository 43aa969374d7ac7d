#include "components/local/file_match/search.h"

#include <algorithm>
#include <set>

#include "signals/long_targets.h"
#include "text/patterns/glob.h"

namespace alloy::local::file_match {
namespace {

constexpr std::string_view path_label = "__path__";
constexpr std::string_view exclude_label = "__path_exclude__";

Found search_once(const Query& query, const TargetList& former,
                  const file_tail::HangingMounts& hanging) {
  Found found;
  LabelBuilder builder;
  size_t long_bytes = 0;
  for (const Target& target : query.patterns) {
    if (query.stop.stop_requested()) break;
    FileQuery files_of{
        .pattern = std::string(target.get(path_label)),
        .exclude = std::string(target.get(exclude_label)),
        .ignore_older_than = query.ignore_older_than,
        .is_off_limits = [&hanging](const std::string& path) { return hanging.concern(path); },
        .on_unreadable = [&found](const std::string&,
                                  const Error& error) { found.unreadable.insert(error.message()); },
        .on_folder = found.folders.recorder()};
    if (query.table != nullptr)
      files_of.on_too_old =
          std::bind_front(&file_tail::QuietFiles::note, &query.table->quiet_files());
    const auto files = find_files(files_of);
    if (!files) {
      found.errors.emplace_back(files_of.pattern, files.error());
      continue;
    }
    found.folders.add_files(files->size());
    for (const std::string& file : *files) {
      builder.reset(target.labels());
      builder.set(path_label, file);
      // Labels with an empty value are removed.
      builder.erase_if([](const Label& label) { return label.value.empty(); });
      if (!admit_target(long_bytes, bytes_of_labels(builder.labels()))) {
        found.unreadable.insert(std::string(too_many_long_targets) +
                                "; further long ones are left out");
        break;
      }
      found.targets.push_back(target.changed_to(builder.labels()));
    }
  }
  for (const Target& target : former)
    if (hanging.concern(target.get(path_label))) found.targets.push_back(target);
  return found;
}

std::set<std::string> paths_of(const auto& targets) {
  std::set<std::string> paths;
  for (const Target& target : targets) paths.emplace(target.get(path_label));
  return paths;
}

}  // namespace

bool Found::is_incomplete() const {
  return std::ranges::any_of(
      errors, [](const auto& entry) { return entry.second.kind() == ErrorKind::full; });
}

Found search(const Query& query, const TargetList& former,
             const file_tail::HangingMounts& hanging) {
  Found found = search_once(query, former, hanging);
  const std::set<std::string> before = paths_of(former);
  const std::set<std::string> now = paths_of(found.targets);
  std::vector<std::string> vanished;
  std::ranges::set_difference(before, now, std::back_inserter(vanished));
  // With ignore_older_than, a file that left the result may still exist, so skip the check.
  if (query.ignore_older_than == Duration::zero() && any_is_back(vanished))
    return search_once(query, former, hanging);
  return found;
}

}  // namespace alloy::local::file_match
