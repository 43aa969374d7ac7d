#include "components/prometheus/exporter/snmp/module_table.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_snmp {
namespace {

// The words of a line: those in order, and the options, such as "scale=0.1" or "1=up".
struct Words {
  std::vector<std::string_view> plain;
  std::vector<std::pair<std::string_view, std::string_view>> options;

  explicit Words(std::string_view line) {
    for (const std::string_view word : split(line, ' ')) {
      const size_t end = word.find('=');
      if (end == std::string_view::npos) {
        plain.push_back(word);
      } else {
        options.emplace_back(word.substr(0, end), word.substr(end + 1));
      }
    }
  }

  double number(std::string_view key) const {
    for (const auto& [name, value] : options)
      if (name == key) return parse_double(value).value_or(0);
    return 0;
  }

  // The names of the values of an enumeration.
  EnumValues values() const {
    EnumValues values;
    for (const auto& [name, value] : options)
      if (const auto number = parse_integer(name)) values.emplace(*number, value);
    return values;
  }
};

Result<ValueType> read_type(std::string_view name) {
  const auto type = find_value_type(name);
  if (!type) return fail("unknown type " + quote(name));
  return *type;
}

Result<> add_id(std::string_view text, std::vector<ObjectId>& ids) {
  TRY(ObjectId id, read_object_id(text));
  ids.push_back(std::move(id));
  return {};
}

// Builds a help text from the metric's name and enum values, as there is no description.
std::string describe(const Metric& metric) {
  if (metric.type != ValueType::gauge || metric.values.empty()) return metric.name;
  std::string text;
  for (const auto& [number, name] : metric.values)
    text += fmt::format("{}{} {}", text.empty() ? "" : ", ", number, name);
  return fmt::format("{} ({})", metric.name, text);
}

class TableReader {
 public:
  Result<> read(std::string_view line);
  Module take();

 private:
  Result<> read_setting(std::string_view keyword, std::string_view value);
  // Parses a line that describes the rows of an SNMP table.
  Result<> read_rows(std::string_view keyword, const Words& words);
  Result<> add_metric(const Words& words);
  // Parses a line that adds a detail to the most recently added metric.
  Result<> complete_metric(std::string_view keyword, std::string_view rest);

  Module module_;
  // These members apply to the objects on the following lines.
  ObjectId parent_;
  std::vector<Index> indexes_;
  std::vector<Lookup> lookups_;
};

Result<> TableReader::read(std::string_view line) {
  const std::string_view keyword = line.substr(0, line.find(' '));
  const std::string_view rest = line.substr(std::min(keyword.size() + 1, line.size()));
  if (parse_integer(keyword)) return add_metric(Words(line));
  if (keyword == "get") return add_id(rest, module_.get);
  if (keyword == "walk") return add_id(rest, module_.walk);
  if (keyword == "below") {
    indexes_.clear();
    lookups_.clear();
    TRY(parent_, read_object_id(rest));
    return {};
  }
  if (keyword == "index" || keyword == "label" || keyword == "drop")
    return read_rows(keyword, Words(rest));
  return module_.metrics.empty() ? read_setting(keyword, rest) : complete_metric(keyword, rest);
}

Result<> TableReader::read_setting(std::string_view keyword, std::string_view value) {
  if (keyword == "timeout") {
    TRY(module_.settings.timeout, parse_duration(value));
  } else if (keyword == "allow_nonincreasing_oids") {
    module_.allows_disorder = value == "true";
  } else if (const auto number = parse_integer(value); number && keyword == "max_repetitions") {
    module_.settings.max_repetitions = static_cast<uint32_t>(*number);
  } else if (number && keyword == "retries") {
    module_.settings.retries = static_cast<int>(*number);
  } else {
    return fail("unknown setting " + quote(keyword));
  }
  return {};
}

Result<> TableReader::read_rows(std::string_view keyword, const Words& words) {
  const auto& plain = words.plain;
  const std::string name(plain[0]);
  if (keyword == "drop") {
    lookups_.push_back({.label = name});
    return {};
  }
  if (plain.size() < (keyword == "index" ? 2 : 3)) return fail("words are missing");
  TRY(const ValueType type, read_type(plain[1]));
  if (keyword == "index") {
    indexes_.push_back({.label = name,
                        .type = type,
                        .fixed_size = static_cast<size_t>(words.number("size")),
                        .is_implied = words.number("implied") != 0,
                        .values = words.values()});
    return {};
  }
  Lookup lookup{.label = name, .type = type, .values = words.values()};
  TRY(lookup.object, read_object_id(plain[2]));
  lookup.labels.assign(plain.begin() + 3, plain.end());
  if (lookup.labels.empty())
    for (const Index& index : indexes_) lookup.labels.push_back(index.label);
  lookups_.push_back(std::move(lookup));
  return {};
}

Result<> TableReader::add_metric(const Words& words) {
  if (words.plain.size() != 3) return fail("an object has a number, a name and a type");
  Metric metric{.name = std::string(words.plain[1]),
                .object = parent_,
                .indexes = indexes_,
                .lookups = lookups_,
                .values = words.values(),
                .offset = words.number("offset"),
                .scale = words.number("scale")};
  metric.object.push_back(static_cast<uint32_t>(parse_integer(words.plain[0]).value_or(0)));
  TRY(metric.type, read_type(words.plain[2]));
  module_.metrics.push_back(std::move(metric));
  return {};
}

Result<> TableReader::complete_metric(std::string_view keyword, std::string_view rest) {
  Metric& metric = module_.metrics.back();
  if (keyword == "help") {
    metric.help = rest;
  } else if (keyword == "date") {
    metric.date_pattern = rest;
  } else if (keyword == "extract") {  // Followed by a metric name, value and expression.
    const size_t name_end = rest.find(' ');
    const size_t value_end = rest.find(' ', name_end + 1);
    if (!rest.starts_with(metric.name) || value_end == std::string_view::npos)
      return fail("extract has a name that begins like the object's, a value and an expression");
    TRY(auto expression,
        SearchExpression::create(fmt::format("^(?:{})$", rest.substr(value_end + 1))));
    metric.extracts[std::string(rest.substr(0, name_end).substr(metric.name.size()))].push_back(
        {std::move(expression), std::string(rest.substr(name_end + 1, value_end - name_end - 1))});
  } else {
    return fail("unknown keyword " + quote(keyword));
  }
  return {};
}

Module TableReader::take() {
  for (Metric& metric : module_.metrics) {
    metric.help = fmt::format("{} - {}", metric.help.empty() ? describe(metric) : metric.help,
                              write_object_id(metric.object));
  }
  return std::move(module_);
}

}  // namespace

Result<Module> read_module_table(std::string_view text) {
  TableReader reader;
  const std::vector<std::string_view> lines = split(text, '\n');
  for (size_t i = 0; i < lines.size();) {
    const size_t first = i;
    std::string line(lines[i++]);
    for (; i < lines.size() && lines[i].starts_with("  "); ++i) line += lines[i].substr(1);
    if (line.empty() || line.starts_with('#')) continue;
    if (auto read = reader.read(line); !read)
      return std::unexpected(
          std::move(read).error().with_context(fmt::format("line {}", first + 1)));
  }
  return reader.take();
}

}  // namespace alloy::prometheus::exporter_snmp
