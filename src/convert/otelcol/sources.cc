#include "convert/otelcol/sources.h"

#include <algorithm>
#include <unordered_map>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/memory/memory_share.h"
#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/guards/missing_guards.h"
#include "convert/otelcol/value_parts.h"
#include "convert/source_file.h"
#include "text/number_text.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::convert::otelcol {
namespace {

// Returns "env" for "env:NAME". The Collector takes a single letter for a Windows drive.
std::string_view scheme_of(std::string_view location) {
  const size_t end = location.find_first_not_of(
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+.-");
  const bool has_scheme = end != std::string_view::npos && end > 1 && location[end] == ':';
  return has_scheme ? location.substr(0, end) : std::string_view();
}

// Returns the name for messages, which must not repeat a text or the credentials of a URL.
std::string shown_location(std::string_view location, size_t number) {
  const std::string_view scheme = scheme_of(location);
  if (scheme == "file") return std::string(location.substr(scheme.size() + 1));
  if (scheme.empty() || scheme == "env") return std::string(location);
  return fmt::format("--config #{} ({})", number, scheme);
}

bool is_part_of_name(char c) { return c == '_' || ascii::is_letter_or_digit(c); }

bool is_variable_name(std::string_view name) {
  return !name.empty() && !ascii::is_digit(name.front()) &&
         std::ranges::all_of(name, is_part_of_name);
}

// Returns nothing for a variable that isn't set and has no default.
Result<std::optional<std::string>> retrieve(std::string_view location, const Providers& providers) {
  const std::string_view scheme = scheme_of(location);
  const std::string rest(location.substr(scheme.size() + 1));
  if (scheme == "yaml") return rest;
  if (scheme == "file") return providers.read_file(rest);
  if (scheme == "http" || scheme == "https") return providers.download(std::string(location));
  if (scheme != "env") {
    return fail(
        fmt::format("the scheme {} is none of env, file, http, https and yaml", quote(scheme)));
  }
  const size_t otherwise = rest.find(":-");
  const std::string name = rest.substr(0, otherwise);
  if (!is_variable_name(name)) {
    return fail(fmt::format("{} is not the name of a variable; write $$ for a dollar sign",
                            quote_abridged(name)));
  }
  auto value = providers.read_variable(name);
  if (!value && otherwise != std::string::npos) value = rest.substr(otherwise + 2);
  return value;
}

void renumber(YamlNode& node, const std::function<size_t(size_t)>& number_of) {
  node.line = number_of(node.line);
  for (YamlNode& item : node.items) renumber(item, number_of);
  for (YamlMember& member : node.members) {
    member.line = number_of(member.line);
    renumber(member.value, number_of);
  }
}

// Returns the length of the reference at the beginning of the text, or 0 if there is none.
size_t reference_length(std::string_view text) {
  if (!text.starts_with("${")) return 0;
  const size_t end = closing_brace(text, 2);
  return end == std::string_view::npos ? 0 : end + 1;
}

bool is_reference(const YamlNode& node) {
  return node.is_scalar() && !node.text.empty() && reference_length(node.text) == node.text.size();
}

// A ${...} reference gets this YAML tag if a later configuration source merges keys into it.
constexpr std::string_view extended_tag = "!extended";

// A bare key such as `http:` only enables a section. It mustn't erase one from a reference.
void keep_sections(const YamlNode& referenced, YamlNode& later) {
  const bool is_lost =
      referenced.tag == empty_reference_tag || referenced.tag == referenced_null_tag;
  for (YamlMember& member : later.members) {
    const YamlNode* const earlier = is_lost ? &referenced : referenced.find(member.key);
    if (earlier == nullptr) continue;
    keep_sections(*earlier, member.value);
    if (!member.value.is_null() || member.value.tag == empty_reference_tag) continue;
    if (is_lost || earlier->tag == empty_reference_tag)
      member.value.tag = empty_reference_tag;
    else if (earlier->is_map())
      member.value = {.kind = YamlNode::Kind::map, .line = member.line};
  }
}

// Joins the maps that keys such as "a::b" and "a::c" stand for, since each merge reads all of "a".
std::vector<YamlMember> with_joined_paths(std::vector<YamlMember> members) {
  std::vector<YamlMember> joined;
  std::unordered_map<std::string, size_t> open;
  for (YamlMember& member : members) {
    nest_path(member);
    if (!member.value.is_map() || !member.value.tag.empty()) {
      open.erase(member.key);
    } else if (const auto [first, is_new] = open.emplace(member.key, joined.size()); !is_new) {
      std::ranges::move(member.value.members,
                        std::back_inserter(joined[first->second].value.members));
      continue;
    }
    joined.push_back(std::move(member));
  }
  return joined;
}

// Adds the members of `later` to the map. The key "a::b" means the key "b" in the map "a". An
// unread reference stores them for later, since the map that it stands for may have a guard.
Result<> merge_maps(YamlNode& map, YamlNode later, size_t depth = 0) {
  constexpr size_t depth_max = 100;
  if (depth > depth_max) return fail("the maps are nested too deeply");
  if (!map.is_map() && !is_reference(map)) {
    const bool is_lost = map.tag == empty_reference_tag || map.tag == referenced_null_tag;
    map = {.kind = YamlNode::Kind::map, .line = depth == 0 ? map.line : later.line};
    map.text = std::move(later.text);
    if (is_lost) map.tag = lost_base_tag;
  }
  if (!map.is_map()) map.tag = extended_tag;
  if (later.tag == lost_base_tag) map.tag = lost_base_tag;
  std::unordered_map<std::string, size_t> positions;
  for (size_t i = 0; i < map.members.size(); ++i) positions.emplace(map.members[i].key, i);
  for (YamlMember& member : with_joined_paths(std::move(later.members))) {
    const auto [position, is_new] = positions.emplace(member.key, map.members.size());
    if (is_new) map.members.push_back({member.key, member.line, {}});
    YamlMember* const earlier = &map.members[position->second];
    if (!member.value.is_map()) {
      *earlier = std::move(member);
      continue;
    }
    if (map.tag == lost_base_tag && earlier->value.is_null())
      earlier->value.tag = empty_reference_tag;
    TRY(merge_maps(earlier->value, std::move(member.value), depth + 1));
  }
  return {};
}

// Aliases and short items make a tree much larger than its text. Each scalar is also copied for
// hiding it in messages.
size_t bytes_of_tree(const YamlNode& node) {
  constexpr size_t bytes_per_node = 256;
  size_t bytes = bytes_per_node + (2 * node.text.size());
  for (const YamlNode& item : node.items) bytes += bytes_of_tree(item);
  for (const YamlMember& member : node.members)
    bytes += (2 * member.key.size()) + bytes_of_tree(member.value);
  return bytes;
}

// Replaces the references in the values of a tree. What they stand for may have references too.
class References {
 public:
  References(const Providers& providers, MergedSources& merged)
      : providers_(providers),
        diagnostics_(merged.diagnostics),
        replacements_(merged.replacements),
        texts_(merged.texts),
        referenced_files_(merged.referenced_files),
        former_guards_(merged.former_guards),
        hollow_lines_(merged.hollow_lines) {}

  void replace_in(YamlNode& node, size_t depth = 0) {
    for (YamlNode& item : node.items) replace_in(item, depth);
    for (YamlMember& member : node.members) {
      report(check_unmarked(member.key), member.line);
      path_.push_back(member.key);
      path_bytes_ += member.key.size() + 1;
      replace_in(member.value, depth);
      path_bytes_ -= path_.back().size() + 1;
      path_.pop_back();
    }
    if (depth > 0 && node.is_null()) node.tag = referenced_null_tag;
    if (!node.is_scalar() || has_too_many_) return;
    const size_t line = node.line;
    if (node.text.contains('$')) {
      const bool is_extended = node.tag == extended_tag;
      YamlNode later{.line = line};
      later.members.swap(node.members);
      const Result<> replaced = replace_scalar(node, depth);
      if (replaced || !is_extended || has_too_many_) {
        report(replaced, line);
      } else {
        // Only a warning: the Collector never reads a reference that later settings extend.
        diagnostics_.add(Severity::warning, replaced.error().message(), line);
        node.text.clear();
      }
      if (node.text.empty() || (is_extended && !node.is_map())) node.tag = empty_reference_tag;
      keep_sections(node, later);
      if (is_extended && path_bytes_ <= key_path_bytes_max)
        add_written_guards(node, path_, former_guards_);
      if (is_extended) report(merge_maps(node, std::move(later)), line);
    }
    report(check_unmarked(node.text), line);
  }

 private:
  // These limits end references that lead in a circle or multiply.
  static constexpr size_t depth_max = 10;
  static constexpr size_t count_max = 10'000;
  static constexpr size_t bytes_max = 64 << 20;
  static constexpr size_t unended_line_bytes_max = 256;
  // The translation makes several copies of the tree.
  static size_t tree_bytes_max() {
    constexpr size_t tree_bytes_min = 32 << 20;
    return std::max(bytes_of_share({.parts = 4, .bytes_max = 256 << 20}), tree_bytes_min);
  }

  void report(const Result<>& result, size_t line) {
    if (!result) diagnostics_.add(Severity::critical, result.error().message(), line);
  }

  // A reference that is the whole value has the type that its text has in YAML.
  Result<> replace_scalar(YamlNode& node, size_t depth) {
    if (reference_length(node.text) != node.text.size()) {
      std::vector<ReferencePlace> places;
      TRY(node.text, replace_text(node.text, node.line, depth, &places));
      add_hollow_lines(node.text, places, hollow_lines_);
      std::erase_if(places, [](const ReferencePlace& each) { return each.begin == each.end; });
      note_short_values(node, places);
      node.tag = "!";
      return {};
    }
    const size_t line = node.line;
    TRY(const std::string text, look_up(node.text, line, depth));
    const std::string reference = replacements_.back().reference;
    auto parsed = read_source_file(text);
    if (parsed) tree_bytes_ += bytes_of_tree(*parsed);
    has_too_many_ = tree_bytes_ > tree_bytes_max();
    if (has_too_many_)
      return fail(fmt::format("the lists and maps of all references take more than {} MiB",
                              tree_bytes_max() >> 20));
    if (parsed && (parsed->is_map() || trim(text).empty()) && path_bytes_ <= key_path_bytes_max &&
        !reference.starts_with("${env:")) {
      ConfigText& added = texts_.emplace_back(reference, text, ConfigText::Origin::file, *parsed);
      added.place = path_;
      added.line = line;
    }
    // An empty default is an empty string, which differs from no value only in a processor's
    // `value`.
    const bool is_empty_text = text.empty() && node.text.ends_with(":-}") && !path_.empty() &&
                               path_.front() == "processors" && path_.back() == "value";
    const bool is_text = is_empty_text || !parsed ||
                         (parsed->is_null() && !text.empty() && text != "null") ||
                         (parsed->is_scalar() && is_string(*parsed));
    node = is_text ? YamlNode{.kind = YamlNode::Kind::scalar, .text = text, .tag = "!"}
                   : *std::move(parsed);
    // A password may look like a list or a map, so the raw text is kept for string settings.
    if (node.is_list() || node.is_map()) node.text = text;
    const bool has_more_text = node.is_scalar() && !is_text && node.text != trim(text);
    renumber(node, [line](size_t) { return line; });
    replace_in(node, depth + 1);
    if (has_more_text) node.items = {{.kind = node.kind, .text = text, .tag = "!", .line = line}};
    note_parts(node, reference, line);
    return {};
  }

  // A short substituted value can only be found again by the text around it, which may contain
  // other substituted values.
  void note_short_values(const YamlNode& node, std::span<const ReferencePlace> places) {
    constexpr size_t around_bytes = distinct_bytes_min;
    const std::string& text = node.text;
    while (!places.empty()) {
      const size_t before = std::min(places.front().begin, around_bytes);
      const size_t begin = places.front().begin - before;
      size_t end = begin;
      std::string shown;
      bool has_short_value = false;
      for (; !places.empty() && places.front().begin <= end + around_bytes;
           places = places.subspan(1)) {
        const ReferencePlace& place = places.front();
        shown += text.substr(end, place.begin - end) + place.reference;
        end = place.end;
        has_short_value |= trim(text.substr(place.begin, end - place.begin)).size() < around_bytes;
      }
      const std::string after = text.substr(end, around_bytes - before);
      if (has_short_value)
        replacements_.push_back(
            {shown + after, text.substr(begin, end - begin) + after, node.line});
    }
  }

  // The parts of a list or a map become settings of their own.
  void note_parts(const YamlNode& node, const std::string& reference, size_t line) {
    if (node.is_scalar()) replacements_.push_back({reference, node.text, line});
    // A number may also be shown normalised, or in JSON rounded or with an exponent, so note those
    // too.
    const auto value =
        node.is_scalar() ? stdlib::resolve_yaml_scalar(node.tag, node.text) : Value();
    if (value && value->is_number()) {
      replacements_.push_back({reference, value->as_number().to_string(), line});
      std::string in_json;
      append_json_number(value->as_number().as_floating(), in_json);
      if (in_json != "null") replacements_.push_back({reference, std::move(in_json), line});
    }
    for (const YamlNode& item : node.items) note_parts(item, reference, line);
    for (const YamlMember& member : node.members) {
      if (!may_name_setting(member.key)) replacements_.push_back({reference, member.key, line});
      note_parts(member.value, reference, line);
    }
  }

  static bool is_string(const YamlNode& scalar) {
    const auto value = stdlib::resolve_yaml_scalar(scalar.tag, scalar.text);
    return !value || value->is_string();
  }

  Result<std::string> replace_text(std::string_view text, size_t line, size_t depth,
                                   std::vector<ReferencePlace>* places = nullptr) {
    std::string out;
    while (!text.empty()) {
      const size_t length = reference_length(text);
      if (length == 0) {
        if (depth == 0) warn_of_bare_variable(text, line);
        out += text.front();
        text.remove_prefix(text.starts_with("$$") ? 2 : 1);
        continue;
      }
      TRY(const std::string found, look_up(text.substr(0, length), line, depth));
      const std::string reference = replacements_.back().reference;
      TRY(const std::string replaced, replace_text(found, line, depth + 1));
      if (replaced != found)
        replacements_.push_back({reference, std::string(trim(replaced)), line});
      const bool is_missing = trim(replaced).empty() && !text.substr(0, length).ends_with(":-}");
      if (places != nullptr && (is_missing || !replaced.empty()))
        places->push_back({reference, out.size(), out.size() + replaced.size(), is_missing});
      out += replaced;
      text.remove_prefix(length);
    }
    return out;
  }

  // Earlier releases of the Collector replaced "$NAME" too.
  void warn_of_bare_variable(std::string_view text, size_t line) {
    if (!text.starts_with('$')) return;
    text.remove_prefix(1);
    const std::string name(text.begin(), std::ranges::find_if_not(text, is_part_of_name));
    if (!is_variable_name(name) || !providers_.read_variable(name)) return;
    diagnostics_.add(Severity::warning,
                     fmt::format("${0} stays as it is; the variable is written ${{env:{0}}}", name),
                     line);
  }

  // Resolves a reference, and appends one entry to the list of replacements.
  Result<std::string> look_up(std::string_view reference, size_t line, size_t depth) {
    has_too_many_ = depth >= depth_max || (depth > 0 && ++count_ > count_max) || bytes_ > bytes_max;
    if (has_too_many_) return fail("there are too many references within references");
    const std::string_view written = reference.substr(2, reference.size() - 3);
    TRY(std::string location, replace_text(written, line, depth + 1));
    const std::string_view scheme = scheme_of(location);
    if (scheme.empty() || std::string_view(location).substr(scheme.size()).starts_with(":-"))
      location.insert(0, "env:");
    TRY(auto text, retrieve(location, providers_));
    if (!text) {
      // A password may have "${...}" in it by chance, and describe() only hides what is quoted.
      const std::string missing =
          depth > 0 && scheme.empty()
              ? "the variable " + quote(location.substr(4)) + " within a value"
              : location;
      diagnostics_.add(Severity::warning, missing + " is not set", line);
      text.emplace();
    }
    if (scheme == "file" && trim(*text).empty())
      diagnostics_.add(Severity::warning, fmt::format("{} is empty", location), line);
    bytes_ += text->size();
    // A default, a URL or the value of a reference within the name may be a secret too.
    const bool has_name = location.starts_with("env:") || location.starts_with("file:");
    const std::string_view spelled = written.find("${") < written.find(":-") ? written : location;
    const std::string_view name = has_name ? spelled.substr(0, spelled.find(":-")) : "...";
    replacements_.push_back({fmt::format("${{{}}}", name), std::string(trim(*text)), line});
    const std::string_view last = trim(std::string_view(*text).substr(text->rfind('\n') + 1));
    if (scheme == "file")
      referenced_files_[replacements_.back().reference] = {
          text->size(), std::string(last.size() <= unended_line_bytes_max ? last : "")};
    return *std::move(text);
  }

  const Providers& providers_;
  Diagnostics& diagnostics_;
  std::vector<Replacement>& replacements_;
  std::vector<ConfigText>& texts_;
  std::map<std::string, ReferencedFile>& referenced_files_;
  KnownGuards& former_guards_;
  HollowLines& hollow_lines_;
  KeyPath path_;
  size_t path_bytes_ = 0;
  size_t count_ = 0;
  size_t bytes_ = 0;
  size_t tree_bytes_ = 0;
  bool has_too_many_ = false;
};

void append_texts(const YamlNode& node, std::string& out) {
  out.append(node.text) += '\n';
  for (const YamlNode& item : node.items) append_texts(item, out);
  for (const YamlMember& member : node.members)
    append_texts(member.value, out += member.key + '\n');
}

Result<> add_source(std::string name, std::string_view text, ConfigText::Origin origin,
                    MergedSources& merged) {
  auto tree = read_source_file(text);
  if (!tree) return fail(fmt::format("{}: {}", name, tree.error().message()));
  if (!tree->is_map() && !tree->is_null())
    return fail(fmt::format("{}: a configuration must be a map", name));
  ConfigText& added = merged.texts.emplace_back(name, text, origin, *tree);
  const size_t before = merged.lines.add(std::move(name), text);
  added.line = before + 1;
  if (tree->is_null()) {
    merged.has_empty_source = true;
    merged.diagnostics.add(Severity::warning, "this source is empty", before + 1);
  }
  renumber(*tree, [before](size_t line) { return before + line; });
  if (const size_t second = line_of_second_document(text); second > 0)
    merged.diagnostics.add(Severity::warning, "only the first document is read", before + second);
  add_written_guards(merged.root, {}, merged.former_guards);
  if (added.has_open_value) mark_erasing_end(merged.root, *tree);
  return merge_maps(merged.root, *std::move(tree));
}

}  // namespace

Result<MergedSources> merge_sources(std::span<const std::string> locations,
                                    std::span<const std::string> settings,
                                    const Providers& providers) {
  using enum ConfigText::Origin;
  MergedSources merged;
  size_t number = 0;
  for (const std::string& location : locations) {
    std::string name = shown_location(location, ++number);
    const auto text =
        retrieve(scheme_of(location).empty() ? "file:" + location : location, providers);
    if (!text) return fail(fmt::format("{}: {}", name, text.error().message()));
    const bool is_file = !location.starts_with("env:") && !location.starts_with("yaml:");
    TRY(add_source(std::move(name), text->value_or(""), is_file ? file : command_line, merged));
  }
  for (const std::string_view setting : settings) {
    const size_t equals = setting.find('=');
    if (equals == std::string_view::npos)
      return fail(fmt::format("--set {}: missing equal sign", quote(setting)));
    const std::string_view key = trim(setting.substr(0, equals));
    std::string text;
    for (const char c : key) text += c == '.' ? "::" : std::string_view(&c, 1);
    text += fmt::format(": {}", trim(setting.substr(equals + 1)));
    TRY(add_source(fmt::format("--set {}", key), text, command_line, merged));
  }
  std::string written;
  append_texts(merged.root, written);
  References(providers, merged).replace_in(merged.root);
  KnownGuards kept;
  add_written_guards(merged.root, {}, kept);
  std::erase_if(merged.former_guards, [&](const auto& each) { return kept.contains(each.first); });
  const auto order_of = [](const ConfigText& text) {
    return std::pair(text.line, text.place.size());
  };
  std::ranges::sort(merged.texts, {}, order_of);
  add_elements_and_hosts(merged.replacements);
  // A host name may equal a component's name, which messages must show, so it isn't masked.
  merged.forget_values_in(written);
  return merged;
}

}  // namespace alloy::convert::otelcol
