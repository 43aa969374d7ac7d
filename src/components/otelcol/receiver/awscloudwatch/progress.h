// The position in each selection of streams. It survives restarts.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/error.h"

namespace alloy::otelcol::receiver_awscloudwatch {

class Progress {
 public:
  // Loads a file; an unreadable one counts as empty. Blocks.
  static Progress load(const std::string& folder);
  // Replaces the file. Blocks.
  Result<> save() const;

  // Returns the Unix milliseconds of the next wanted event, or nothing if none was read.
  std::optional<int64_t> of(const std::string& key) const;
  void set(const std::string& key, int64_t milliseconds) { next_[key] = milliseconds; }
  // Limits how many positions are kept outside `selected`. The newest stay, since a group that
  // returns without a position is read again.
  void limit_others(const std::set<std::string>& selected);

 private:
  std::string folder_;
  std::map<std::string, int64_t> next_;
};

}  // namespace alloy::otelcol::receiver_awscloudwatch
