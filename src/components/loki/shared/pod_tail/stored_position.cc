#include "components/loki/shared/pod_tail/stored_position.h"

#include <charconv>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::loki {
namespace {

constexpr int64_t nanoseconds_a_microsecond = 1000;
constexpr std::string_view exact_prefix = "cursor-exact-";

// The position may be followed by "in 3" or "after 3", where 3 is the container's restart count.
std::optional<StoredPosition> parse_exact(std::string_view text) {
  const std::vector<std::string_view> words = split(text, ' ');
  const auto position = words.empty() ? std::nullopt : parse_exact_position(words[0]);
  if (!position) return std::nullopt;
  uint32_t run = 0;
  if (words.size() < 3 ||
      std::from_chars(words[2].data(), words[2].data() + words[2].size(), run).ec != std::errc())
    return StoredPosition{*position};
  return StoredPosition{*position, RunProgress{.run = run, .is_whole = words[1] == "after"}};
}

}  // namespace

std::optional<StoredPosition> find_position(const PositionsFile& positions,
                                            const PositionKey& key) {
  PositionKey found = key;
  auto text = positions.get(key);
  if (!text) {
    for (auto& [other, value] : positions.all_of(key.path)) {
      if (text && value.size() <= text->size() && value <= *text) continue;
      found = other;
      text = value;
    }
  }
  if (!text) return std::nullopt;
  int64_t microseconds = 0;
  std::from_chars(text->data(), text->data() + text->size(), microseconds);
  if (microseconds == 0) return std::nullopt;
  // The exact position is used, unless another program has read further since.
  const auto exact = parse_exact(positions.get(exact_key(found)).value_or(""));
  if (exact && exact->position.last_ns / nanoseconds_a_microsecond == microseconds) return exact;
  return StoredPosition{{.last_ns = microseconds * nanoseconds_a_microsecond}};
}

void store_position(PositionsFile& positions, const PositionKey& key,
                    const StoredPosition& stored) {
  std::string exact = format_exact_position(stored.position);
  if (const auto& progress = stored.progress)
    exact += fmt::format(" {} {}", progress->is_whole ? "after" : "in", progress->run);
  positions.put(key, std::to_string(stored.position.last_ns / nanoseconds_a_microsecond));
  positions.put(exact_key(key), std::move(exact));
}

PositionKey exact_key(const PositionKey& key) {
  return {std::string(exact_prefix) + key.path, key.labels};
}

bool is_exact(const PositionKey& key) {
  // The key of an exact position is a prefix plus an ordinary key, which begins with "cursor-".
  return key.path.starts_with(exact_prefix) &&
         key.path.substr(exact_prefix.size()).starts_with("cursor-");
}

}  // namespace alloy::loki
