#include "components/shared/file_tail/start_position.h"

#include <algorithm>
#include <charconv>
#include <limits>

namespace alloy::file_tail {
namespace {

std::optional<int64_t> parse_position(const std::string& text) {
  int64_t position = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), position);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return std::max<int64_t>(position, 0);
}

}  // namespace

int64_t published_position(const PositionsFile& positions, const PositionKey& key) {
  const auto text = positions.get(key);
  if (!text) return ReadMark::unpublished;
  // Text that is no position agrees with nothing.
  return parse_position(*text).value_or(std::numeric_limits<int64_t>::min());
}

int64_t stored_position(const Turn& turn) {
  const PositionsFile& positions = turn.environment.positions;
  int64_t offset = published_position(positions, turn.key);
  if (offset <= 0 && turn.settings->has_legacy_positions)
    offset = published_position(positions, {turn.key.path, "{}"});
  return std::max<int64_t>(offset, 0);
}

std::optional<StartPosition> find_start_position(Turn& turn, const FileInfo& file) {
  const TailSettings& settings = *turn.settings;
  const PositionsFile& positions = turn.environment.positions;
  int64_t offset = stored_position(turn);
  const bool is_young = file.is_birth_known && file.born_ns > turn.marks().new_since_ns();
  const bool is_new =
      (is_young || !settings.tail_from_end) && positions.all_of(turn.key.path).empty();
  bool is_from_end = settings.tail_from_end && !is_new;
  if (const auto text = positions.get(turn.key)) {
    const auto position = parse_position(*text);
    if (!position && settings.on_position_error == OnPositionError::skip) {
      turn.report_once("failed to get file position", "not a number: " + *text);
      return std::nullopt;
    }
    if (!position) is_from_end = settings.on_position_error == OnPositionError::restart_from_end;
  }
  if (turn.is_compressed()) return StartPosition{.offset = offset};
  offset = std::min(offset, file.size);
  return StartPosition{
      .offset = offset, .skips_lines = offset == 0 && is_from_end, .is_new = is_new};
}

}  // namespace alloy::file_tail
