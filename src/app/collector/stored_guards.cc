#include "app/collector/stored_guards.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/file.h"
#include "base/system/private_storage.h"
#include "base/text.h"

namespace alloy::app {

StoredGuards::StoredGuards(const std::string& storage_path, const std::string& file)
    : path_(storage_path + "/" + file) {
  const std::string text = read_file(path_).value_or("");
  if (text.contains('\0'))
    warnings_.push_back(path_ + " is damaged, so a lost guard goes unnoticed");
  for (const std::string_view line : split(text, '\n')) {
    const size_t end = std::min(line.find('\t'), line.size());
    if (!line.empty())
      names_.emplace(line.substr(0, end), line.substr(std::min(end + 1, line.size())));
  }
}

convert::KnownGuards StoredGuards::names() const {
  const MutexLock lock(mutex_);
  return names_;
}

std::vector<std::string> StoredGuards::replace(convert::KnownGuards names) {
  const MutexLock lock(mutex_);
  store(std::move(names));
  return std::exchange(warnings_, {});
}

void StoredGuards::add_replaced() {
  const MutexLock lock(mutex_);
  before_.insert(names_.begin(), names_.end());
  store(before_);
}

void StoredGuards::store(convert::KnownGuards names) {
  before_ = std::exchange(names_, std::move(names));
  if (names_ == before_) return;
  std::string text;
  for (const auto& [name, digests] : names_) text += fmt::format("{}\t{}\n", name, digests);
  if (const auto stored = replace_private_file(path_, text); !stored)
    warnings_.push_back("what protects guards across a restart isn't kept: " +
                        stored.error().message());
}

}  // namespace alloy::app
