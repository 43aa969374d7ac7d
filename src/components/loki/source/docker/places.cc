#include "components/loki/source/docker/places.h"

#include <charconv>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::loki::source_docker {
namespace {

constexpr std::string_view cursor_prefix = "cursor-";
// A position stored without a count of following lines treats all older lines as delivered.
constexpr uint64_t all_followers = uint64_t{1} << 62;

PositionKey key_of(const std::string& container_id, const std::string& labels) {
  return {std::string(cursor_prefix) + container_id, labels};
}

int64_t to_integer(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace

void Place::set_since(const std::vector<LogLine>& delivered, std::optional<int64_t> open_since) {
  since_ns = latest().timestamp_ns;
  if (!open_since) return;
  // A long line may overtake one that began later. Moving the time back by 1 ns records that in the
  // position, for is_within_line().
  const auto overtakes = [&](const LogLine& line) {
    return line.timestamp_ns == since_ns && line.other_held_bytes > 0;
  };
  if (std::ranges::any_of(delivered, overtakes)) --since_ns;
  since_ns = std::min(since_ns, *open_since);
}

Result<std::shared_ptr<Places>> Places::open(const std::string& folder,
                                             outgoing::StoredData* stored) {
  TRY(auto seconds, PositionsFile::open(folder + "/positions.yml", stored));
  TRY(auto exact, PositionsFile::open(folder + "/positions_exact.yml", stored));
  return std::shared_ptr<Places>(new Places(std::move(seconds), std::move(exact)));
}

Place Places::get(const std::string& container_id) const {
  Place furthest;
  for (const auto& [key, seconds] : seconds_->all_of(key_of(container_id, "").path)) {
    const Place place = get(key, seconds);
    if (std::pair(place.latest(), place.followers) >
        std::pair(furthest.latest(), furthest.followers))
      furthest = place;
  }
  return furthest;
}

Place Places::get(const PositionKey& key, const std::string& seconds) const {
  // The entry has a time and a count each for the resume point, stdout and stderr, then both
  // outputs' open bytes, then their followers. Earlier releases wrote only the first pair. The
  // entry is ignored if another program has changed the file with whole seconds.
  const std::string exact = exact_->get(key).value_or("");
  const std::vector<std::string_view> words = split(exact, ' ');
  const auto count_at = [&](size_t index, uint64_t otherwise) {
    return index < words.size() ? static_cast<uint64_t>(to_integer(words[index])) : otherwise;
  };
  const auto pair_at = [&](size_t index) {
    if (index + 1 >= words.size()) index = 0;
    return OutputPlace{to_integer(words[index]), count_at(index + 1, 0)};
  };
  if (words.size() >= 2 && seconds_text(pair_at(0).timestamp_ns) == seconds) {
    Place place{pair_at(0).timestamp_ns, {pair_at(2), pair_at(4)}};
    for (size_t i = 0; i < place.outputs.size(); ++i) {
      place.outputs[i].open_bytes = count_at(6 + i, 0);
      place.followers[i] = count_at(8 + i, all_followers);
    }
    return place;
  }
  const OutputPlace both{.timestamp_ns = to_integer(seconds) * second_ns};
  return {both.timestamp_ns, {both, both}, {all_followers, all_followers}};
}

void Places::put(const std::string& container_id, const std::string& labels, Place place) {
  const PositionKey key = key_of(container_id, labels);
  const auto& [out, error] = place.outputs;
  uint64_t count = 0;
  for (const OutputPlace& output : place.outputs)
    count += output.timestamp_ns == place.since_ns ? output.count : 0;
  exact_->put(
      key, fmt::format("{} {} {} {} {} {} {} {} {} {}", place.since_ns, count, out.timestamp_ns,
                       out.count, error.timestamp_ns, error.count, out.open_bytes, error.open_bytes,
                       place.followers[0], place.followers[1]));
  seconds_->put(key, seconds_text(place.since_ns));
}

void Places::forget(const std::string& container_id) {
  for (PositionsFile* file : {seconds_.get(), exact_.get()})
    for (const auto& [key, position] : file->all_of(key_of(container_id, "").path))
      file->remove(key);
}

std::set<std::string> Places::containers() const {
  std::set<std::string> ids;
  for (const auto& [key, position] : seconds_->all())
    if (key.path.starts_with(cursor_prefix)) ids.insert(key.path.substr(cursor_prefix.size()));
  return ids;
}

std::string Places::text(const std::string& container_id, const std::string& labels) const {
  return seconds_->get(key_of(container_id, labels)).value_or("");
}

std::vector<PositionsOwner::File> Places::files() const {
  const auto explain = [](const PositionKey& key) {
    const std::string_view path = key.path;
    return PositionsOwner::Entry{
        path.substr(path.starts_with(cursor_prefix) ? cursor_prefix.size() : 0)};
  };
  return {{.positions = exact_.get(), .name = "positions_exact.yml", .explain = explain},
          {.positions = seconds_.get(), .explain = explain}};
}

Result<> Places::save() {
  TRY(exact_->save());
  return seconds_->save();
}

}  // namespace alloy::loki::source_docker
