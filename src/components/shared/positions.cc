#include "components/shared/positions.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>
#include <xxhash.h>

#include "base/file.h"
#include "base/system/private_storage.h"
#include "base/text.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "signals/relabel.h"
#include "text/yaml.h"

namespace alloy {
namespace {

// Returns the members of the mapping below "positions".
Result<std::vector<YamlMember>> read_position_entries(std::string_view yaml) {
  TRY(YamlNode root, parse_yaml(yaml));
  if (!root.is_null() && !root.is_map()) return fail("not a map", ErrorKind::invalid);
  const auto found = std::ranges::find(root.members, "positions", &YamlMember::key);
  if (found == root.members.end() || found->value.is_null()) return {};
  if (!found->value.is_map()) return fail("positions: not a map", ErrorKind::invalid);
  return std::move(found->value.members);
}

// Tells whether YAML reads the text back as the same string without quotes. This is strict, because
// paths must be exact.
bool is_plain(std::string_view text) {
  if (text.empty() || (text.front() != '/' && !std::isalpha(static_cast<unsigned char>(text[0]))))
    return false;
  if (text.front() != '/' && text.find('-') == std::string_view::npos) return false;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (!std::isalnum(byte) && std::string_view("/._-+@=").find(c) == std::string_view::npos)
      return false;
  }
  return true;
}

void append_scalar(std::string& out, std::string_view text) {
  if (is_plain(text)) {
    out += text;
    return;
  }
  const bool is_simple = is_utf8(text) && std::ranges::none_of(text, [](char c) {
                           return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
                         });
  if (!is_simple) {
    // A JSON string is also a valid YAML string.
    append_json_string(out, text);
    return;
  }
  out += '\'';
  for (const char c : text) {
    if (c == '\'') out += '\'';
    out += c;
  }
  out += '\'';
}

bool is_cursor(std::string_view path) {
  return path.starts_with("cursor-") || path.starts_with("journal-");
}

// Turns {k.s="v"} into {"k.s"="v"}. Returns nothing unless the text has labels with bare names.
std::optional<std::string> quote_label_names(std::string_view labels) {
  std::string out;
  for (std::string_view separator = "{"; labels.starts_with(separator); separator = ", ") {
    labels.remove_prefix(separator.size());
    const size_t equals = labels.find("=\"");
    if (equals == labels.npos || labels.starts_with('"')) return std::nullopt;
    size_t end = equals + 2;
    while (end < labels.size() && labels[end] != '"') end += labels[end] == '\\' ? 2 : 1;
    if (end >= labels.size()) return std::nullopt;
    const std::string_view name = labels.substr(0, equals);
    out += separator;
    out += is_legacy_label_name(name) ? std::string(name) : quote(name);
    out += labels.substr(equals, end + 1 - equals);
    labels.remove_prefix(end + 1);
  }
  return labels == "}" ? std::optional(out + '}') : std::nullopt;
}

// Grafana Alloy doesn't quote unusual label names, so its keys are converted. If the file has an
// entry in both spellings, the one in this program's spelling wins.
Positions with_own_keys(const Positions& stored) {
  Positions positions;
  for (const auto& [key, position] : stored) {
    PositionKey own{key.path, quote_label_names(key.labels).value_or(key.labels)};
    if (own == key || !stored.contains(own)) positions.emplace(std::move(own), position);
  }
  return positions;
}

}  // namespace

Result<Positions> parse_positions(std::string_view yaml) {
  TRY(const auto entries, read_position_entries(yaml));
  Positions positions;
  for (const YamlMember& entry : entries) {
    const YamlNode* key = entry.complex_key.get();
    if (key == nullptr || !key->is_map()) return fail("a position without path and labels");
    positions[{std::string(key->text_of("path")), std::string(key->text_of("labels"))}] =
        entry.value.text;
  }
  return positions;
}

Result<Positions> parse_legacy_positions(std::string_view yaml) {
  TRY(const auto entries, read_position_entries(yaml));
  Positions positions;
  for (const YamlMember& entry : entries) {
    if (entry.complex_key != nullptr || !entry.value.is_scalar())
      return fail("a position that is no text", ErrorKind::invalid);
    positions[{entry.key, "{}"}] = entry.value.text;
  }
  return positions;
}

std::string write_positions(const Positions& positions) {
  if (positions.empty()) return "positions: {}\n";
  std::string out = "positions:\n";
  for (const auto& [key, position] : positions) {
    out += "  ? path: ";
    append_scalar(out, key.path);
    out += "\n    labels: ";
    append_scalar(out, key.labels);
    out += "\n  : ";
    append_json_string(out, position);
    out += "\n";
  }
  return out;
}

Result<std::unique_ptr<PositionsFile>> PositionsFile::open(std::string path,
                                                           outgoing::StoredData* stored) {
  Positions positions;
  auto text = read_file(path, file_bytes_max);
  std::error_code ignored;
  const bool is_foreign = !text && (text.error().kind() == ErrorKind::full ||
                                    std::filesystem::is_directory(path, ignored));
  if (!text && !is_foreign && text.error().kind() != ErrorKind::not_found)
    return std::unexpected(std::move(text).error());
  if (text || is_foreign) {
    auto parsed = text ? parse_positions(*text) : std::unexpected(text.error());
    if (!parsed) {
      // The damaged file is renamed, so that it can be repaired but doesn't make every start fail.
      const bool is_moved = std::rename(path.c_str(), (path + ".damaged").c_str()) == 0;
      return fail(
          fmt::format("invalid yaml positions file [{}]: {}{}", path, parsed.error().message(),
                      is_moved ? "; it is renamed to .damaged, so the next start has none" : ""),
          ErrorKind::invalid);
    }
    positions = with_own_keys(*parsed);
  }
  std::unique_ptr<PositionsFile> file(
      new PositionsFile(std::move(path), stored, std::move(positions)));
  if (text) {
    const MutexLock lock(file->mutex_);
    file->text_hash_ = XXH3_64bits(text->data(), text->size());
  }
  return file;
}

Result<std::unique_ptr<PositionsFile>> PositionsFile::open(std::string path,
                                                           outgoing::StoredData* stored,
                                                           const std::string& legacy) {
  auto text = read_file(legacy, file_bytes_max);
  if (!text && text.error().kind() != ErrorKind::not_found)
    return fail(
        fmt::format("legacy positions file {} exists but could not be read, refusing to "
                    "start to avoid re-ingesting logs: {}",
                    quote(legacy), text.error().message()));
  TRY(auto file, open(path, stored));
  std::error_code ignored;
  const bool is_new =
      !std::filesystem::exists(path, ignored) || std::filesystem::file_size(path, ignored) == 0;
  if (!text || !is_new) return file;
  if (auto parsed = parse_legacy_positions(*text)) {
    MutexLock lock(file->mutex_);
    file->positions_ = *std::move(parsed);
    file->is_changed_ = true;
    lock.unlock();
    TRY(file->save({}, Origin::taken_over));
    // The modification time is kept, because it tells which log files the positions belong to.
    const auto written = std::filesystem::last_write_time(legacy, ignored);
    if (!ignored) std::filesystem::last_write_time(path, written, ignored);
  }
  return file;
}

std::optional<std::string> PositionsFile::get(const PositionKey& key) const {
  const MutexLock lock(mutex_);
  const auto found = positions_.find(key);
  if (found == positions_.end()) return std::nullopt;
  return found->second;
}

void PositionsFile::put(const PositionKey& key, std::string position) {
  const MutexLock lock(mutex_);
  std::string& present = positions_[key];
  if (present == position) return;
  present = std::move(position);
  is_changed_ = true;
}

void PositionsFile::remove(const PositionKey& key) {
  const MutexLock lock(mutex_);
  if (positions_.erase(key) > 0) is_changed_ = true;
}

Positions PositionsFile::all() const {
  const MutexLock lock(mutex_);
  return positions_;
}

Positions PositionsFile::all_of(const std::string& path) const {
  const MutexLock lock(mutex_);
  Positions found;
  for (auto at = positions_.lower_bound({path, ""});
       at != positions_.end() && at->first.path == path; ++at)
    found.insert(*at);
  return found;
}

void PositionsFile::forget_missing_files() {
  for (const auto& [key, position] : all()) {
    struct stat info = {};
    if (is_cursor(key.path) || ::stat(key.path.c_str(), &info) == 0 || errno != ENOENT) continue;
    remove(key);
  }
}

Result<> PositionsFile::save(const std::function<void(uint64_t)>& announce, Origin origin) {
  const SerialLock saving(saving_);
  std::string text;
  {
    const MutexLock lock(mutex_);
    // If the file was deleted, it is written again even without changes.
    const bool is_gone = text_hash_ != 0 && ::access(path_.c_str(), F_OK) != 0 && errno == ENOENT;
    if (!is_changed_ && !is_gone) return {};
    is_changed_ = false;
    text = write_positions(positions_);
  }
  Result<> result = stored_ != nullptr && origin == Origin::read ? stored_->sync() : Result<>();
  const uint64_t hash = XXH3_64bits(text.data(), text.size());
  if (result && announce) announce(hash);
  if (result) result = replace_private_file(path_, text);
  const MutexLock lock(mutex_);
  if (result)
    text_hash_ = hash;
  else
    is_changed_ = true;
  return result;
}

uint64_t PositionsFile::text_hash() const {
  const MutexLock lock(mutex_);
  return text_hash_;
}

}  // namespace alloy
