#include "components/faro/receiver/source_map.h"

#include <algorithm>
#include <array>
#include <limits>

#include "base/memory/memory_share.h"
#include "components/shared/incoming/request_weight.h"
#include "net/url.h"

namespace alloy::faro::receiver {
namespace {

constexpr int depth_max = 4;
constexpr size_t root_bytes_max = 32 << 20;
constexpr size_t mappings_max = 12'000'000;

int digit_of(char c) {
  if (c >= 'A' && c <= 'Z') return c - 'A';
  if (c >= 'a' && c <= 'z') return c - 'a' + 26;
  if (c >= '0' && c <= '9') return c - '0' + 52;
  if (c == '+') return 62;
  if (c == '/') return 63;
  return -1;
}

// A number of variable length: five bits a digit, the lowest first; the lowest of all is the sign.
bool read_number(std::string_view& text, int64_t& value) {
  uint64_t bits = 0;
  for (unsigned shift = 0; shift <= 30; shift += 5) {
    const int digit = text.empty() ? -1 : digit_of(text.front());
    if (digit < 0) return false;
    text.remove_prefix(1);
    bits |= static_cast<uint64_t>(digit & 31) << shift;
    if ((digit & 32) == 0) {
      const auto magnitude = static_cast<int64_t>(bits >> 1);
      value = (bits & 1) != 0 ? -magnitude : magnitude;
      return true;
    }
  }
  return false;
}

Result<> damaged() { return fail("the source map is damaged", ErrorKind::invalid); }

Result<> too_large() { return fail("the source map is too large", ErrorKind::invalid); }

bool is_small(int64_t value) { return value >= 0 && value <= std::numeric_limits<int32_t>::max(); }

std::string folder_of(std::string_view path) {
  return std::string(path.substr(0, path.rfind('/') + 1));
}

// Resolves "." and ".." in a path, as far as there are parent folders.
std::string clean_path(std::string_view path) {
  std::vector<std::string_view> parts;
  while (!path.empty()) {
    const size_t slash = std::min(path.find('/'), path.size());
    const std::string_view part = path.substr(0, slash);
    if (part == ".." && !parts.empty()) parts.pop_back();
    if (!part.empty() && part != "." && part != "..") parts.push_back(part);
    path.remove_prefix(std::min(slash + 1, path.size()));
  }
  std::string clean;
  for (const std::string_view part : parts) clean.append("/").append(part);
  return clean;
}

}  // namespace

Result<SourceMap> SourceMap::parse(std::string_view json, std::string url) {
  if (json.starts_with(")]}")) json.remove_prefix(std::min(json.find('\n'), json.size()));
  TRY(incoming::weigh_text(json, /*sent_bytes=*/0));
  TRY(const auto document, JsonDocument::parse(json));
  SourceMap map;
  map.url_ = std::move(url);
  TRY(map.add(document.root(), 0, 0, 0));
  TRY(document.check());
  std::ranges::sort(map.mappings_, {}, [](const Mapping& m) {
    return std::tuple(m.line, m.column, m.source, m.source_line, m.source_column, m.name);
  });
  return map;
}

Result<> SourceMap::add(const JsonNode& map, uint32_t first_line, uint32_t first_column,
                        int depth) {
  if (depth > depth_max) return damaged();
  if (const JsonNode sections = map["sections"]; sections) {
    for (const JsonNode section : sections.elements()) {
      const int64_t line = section["offset"]["line"].integer();
      const int64_t column = section["offset"]["column"].integer();
      if (!is_small(line) || !is_small(column)) return damaged();
      TRY(add(section["map"], first_line + static_cast<uint32_t>(line),
              static_cast<uint32_t>(column), depth + 1));
    }
    return {};
  }
  if (map["version"].integer() != 3)
    return fail("only version 3 of source maps is known", ErrorKind::invalid);
  const size_t first_source = sources_.size();
  const size_t first_name = names_.size();
  const std::string root(map["sourceRoot"].text());
  for (const JsonNode source : map["sources"].elements()) {
    root_bytes_ += root.empty() ? url_.size() : root.size();
    if (root_bytes_ > root_bytes_max) return too_large();
    sources_.push_back(resolve(source.text(), root));
  }
  for (const JsonNode name : map["names"].elements()) names_.emplace_back(name.scalar_text());
  return add_mappings(map["mappings"].text(), first_line, first_column, first_source, first_name);
}

// In `mappings`, ";" ends a line and "," a segment. Each number is a delta to the previous one.
Result<> SourceMap::add_mappings(std::string_view text, uint32_t first_line, uint32_t first_column,
                                 size_t first_source, size_t first_name) {
  int64_t line = first_line;
  std::array<int64_t, 5> place = {first_column, 0, 0, 0, 0};
  while (!text.empty()) {
    if (text.front() == ';') {
      ++line;
      place[0] = 0;
      text.remove_prefix(1);
      continue;
    }
    if (text.front() == ',') {
      text.remove_prefix(1);
      continue;
    }
    size_t count = 0;
    while (!text.empty() && text.front() != ',' && text.front() != ';') {
      int64_t difference = 0;
      if (count == place.size() || !read_number(text, difference)) return damaged();
      place[count] += difference;
      if (!is_small(place[count])) return damaged();
      ++count;
    }
    Mapping mapping{.line = static_cast<uint32_t>(line), .column = static_cast<uint32_t>(place[0])};
    if (count >= 4) {
      const size_t source = first_source + static_cast<size_t>(place[1]);
      if (source >= sources_.size()) return damaged();
      mapping.source = static_cast<int32_t>(source);
      mapping.source_line = static_cast<uint32_t>(place[2]);
      mapping.source_column = static_cast<uint32_t>(place[3]);
    }
    if (count == 5) {
      const size_t name = first_name + static_cast<size_t>(place[4]);
      if (name >= names_.size()) return damaged();
      mapping.name = static_cast<int32_t>(name);
    }
    if (mappings_.size() * sizeof mapping >=
        bytes_of_share({.parts = 3, .bytes_max = mappings_max * sizeof mapping}))
      return too_large();
    mappings_.push_back(mapping);
  }
  return {};
}

// As in Grafana Alloy's library, everything behind the path of the map's URL is kept.
std::string SourceMap::resolve(std::string_view source, std::string_view root) const {
  if (source.starts_with('/')) return std::string(source);
  if (const auto url = net::parse_url(source); url && !url->scheme.empty())
    return std::string(source);
  auto base = net::parse_url(root.empty() ? std::string_view(url_) : root);
  if (!base || base->scheme.empty()) {
    return root.empty() ? std::string(source)
                        : clean_path(std::string(root) + "/" + std::string(source));
  }
  const std::string folder = root.empty() ? folder_of(base->path) : base->path + "/";
  base->path = clean_path(folder + std::string(source));
  base->raw_path.clear();
  return base->to_string();
}

std::optional<SourceMap::Place> SourceMap::find(int64_t line, int64_t column) const {
  if (!is_small(line - 1) || !is_small(column)) return std::nullopt;
  const auto wanted = std::pair(static_cast<uint32_t>(line - 1), static_cast<uint32_t>(column));
  auto next = std::ranges::upper_bound(
      mappings_, wanted, {}, [](const Mapping& m) { return std::pair(m.line, m.column); });
  if (next == mappings_.begin()) return std::nullopt;
  const Mapping& mapping = *--next;
  if (mapping.line != wanted.first || mapping.source < 0) return std::nullopt;
  return Place{.file = sources_[static_cast<size_t>(mapping.source)],
               .function = mapping.name < 0 ? "" : names_[static_cast<size_t>(mapping.name)],
               .line = int64_t{mapping.source_line} + 1,
               .column = mapping.source_column};
}

size_t SourceMap::size_bytes() const {
  size_t size = mappings_.size() * sizeof(Mapping);
  for (const auto* texts : {&sources_, &names_})
    for (const std::string& text : *texts) size += sizeof text + text.capacity();
  return size;
}

}  // namespace alloy::faro::receiver
