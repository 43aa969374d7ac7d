// Finds the files to read: all matches without duplicates, limited to the first ones in each group.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time/time_layout.h"
#include "components/otelcol/receiver/filelog/arguments.h"
#include "components/shared/file_tail/mounts/mount_watch.h"
#include "components/shared/file_tail/rotation/file_identity.h"
#include "ottl/text/time_format.h"
#include "text/patterns/glob.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::receiver_filelog {

class FileSearch {
 public:
  static Result<FileSearch> create(const Arguments& arguments);

  using Sizes = std::map<std::string, int64_t>;  // File sizes by path.
  // The paths, sorted. `followed` are those of the last search, which stay. On mounts that hang,
  // nothing is touched: what is followed there stays followed. Blocks.
  Result<std::vector<std::string>> find(const std::vector<std::string>& followed,
                                        const file_tail::HangingMounts& hanging,
                                        const UnreadableHandler& on_unreadable = {},
                                        Sizes* too_old = nullptr) const;
  // Removes the copies of other files, except those that have been read before. Files that were
  // created after `new_since_ns` only count as copies if their times show it. Blocks.
  void remove_doubles(std::vector<std::string>& paths, const file_tail::HangingMounts& hanging,
                      const std::function<bool(const std::string&)>& is_known,
                      int64_t new_since_ns = file_tail::no_time_limit) const;
  const std::vector<Glob>& excluded() const { return excluded_; }
  // Tells whether a pattern of `include` matches the path, and none of `exclude`.
  bool includes(const std::string& path) const;
  bool is_too_old(const FileInfo& file) const;

 private:
  struct Sorting {
    enum class By : uint8_t { number, text, time, change } by = By::text;
    int group = 0;
    bool is_ascending = false;
    std::optional<ottl::TimeFormat> format;
    TimeZonePointer zone = TimeZone::utc();
  };
  struct Candidate;

  FileSearch() = default;
  Result<> read_ordering(const OrderingArguments& arguments);
  static Result<Sorting> read_sorting(const SortArguments& arguments,
                                      const std::optional<SearchExpression>& expression);
  bool is_wanted(const std::string& path, const UnreadableHandler& on_unreadable) const;
  void pick_first(std::vector<std::string>& paths) const;

  std::vector<Glob> included_;
  std::vector<Glob> excluded_;
  Duration age_max_ = 0s;
  bool respects_locks_ = false;
  size_t fingerprint_bytes_ = 0;
  std::optional<SearchExpression> expression_;  // Extracts the sort keys from paths.
  std::optional<SearchExpression> group_;
  std::vector<Sorting> sorting_;
  size_t first_count_ = 0;  // How many files to take in sort order; 0 means all.
};

}  // namespace alloy::otelcol::receiver_filelog
