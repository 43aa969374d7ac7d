#include "components/shared/outgoing/cluster/backlogs.h"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <vector>

#include <fmt/format.h>

namespace alloy::outgoing {
namespace {

// The maximum length of an encoded line that has no tenant name.
constexpr size_t last_line_bytes = 48;

template <typename Number>
bool take_number(std::string_view& line, Number& number) {
  const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), number);
  line.remove_prefix(end - line.data());
  if (error != std::errc() || !line.starts_with(' ')) return false;
  line.remove_prefix(1);
  return true;
}

}  // namespace

// A line is "<oldest> <deliveries> =<tenant>", or ends in "*" if it applies to all tenants.
std::string write_backlogs(const Backlogs& backlogs, size_t bytes_max) {
  std::vector<const Backlogs::value_type*> by_age;
  for (const auto& entry : backlogs) by_age.push_back(&entry);
  std::ranges::sort(by_age, {}, [](const auto* entry) { return entry->second.oldest_ms; });
  std::string text;
  for (const auto* entry : by_age) {
    const auto& [tenant, backlog] = *entry;
    text += fmt::format("{} {} ", backlog.oldest_ms, backlog.deliveries);
    // A final "*" line applies to all tenants, so it covers the remaining, newer backlogs too.
    if (!tenant || tenant->contains('\n') ||
        text.size() + tenant->size() + last_line_bytes > bytes_max)
      return text + "*\n";
    text += fmt::format("={}\n", *tenant);
  }
  return text;
}

Backlogs read_backlogs(std::string_view text) {
  Backlogs backlogs;
  for (const auto part : text | std::views::split('\n')) {
    std::string_view line(part);
    Backlog backlog;
    if (!take_number(line, backlog.oldest_ms) || !take_number(line, backlog.deliveries)) continue;
    if (line == "*") backlogs.emplace(std::nullopt, backlog);
    if (line.starts_with('=')) backlogs.emplace(line.substr(1), backlog);
  }
  return backlogs;
}

void TenantTimes::lower(const std::optional<std::string>& tenant, int64_t time_ms) {
  int64_t& kept_ms =
      tenant ? of_tenant_ms_.try_emplace(*tenant, time_ms).first->second : of_all_ms_;
  kept_ms = std::min(kept_ms, time_ms);
  earliest_ms_ = std::min(earliest_ms_, time_ms);
}

int64_t TenantTimes::of(const std::string& tenant) const {
  const auto own = of_tenant_ms_.find(tenant);
  return own == of_tenant_ms_.end() ? of_all_ms_ : std::min(own->second, of_all_ms_);
}

}  // namespace alloy::outgoing
