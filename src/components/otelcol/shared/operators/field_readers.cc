#include "components/otelcol/shared/operators/field_readers.h"

#include <algorithm>
#include <array>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/operators/expression_values.h"
#include "components/shared/time_layout_check.h"
#include "ottl/value.h"
#include "text/go_strings.h"
#include "text/number_text.h"

namespace alloy::otelcol::operators {
namespace {

std::unexpected<Error> missing(const Field& field) {
  return fail(
      fmt::format("log entry does not have the expected parse_from field {}", field.text()));
}

// The Collector lets such a time wrap around, so a wrong unit gives a plausible year.
Result<> set_time(Entry& entry, __int128 unix_nanoseconds) {
  if (unix_nanoseconds < 0 || unix_nanoseconds > INT64_MAX)
    return fail("the time is outside of the years 1970 to 2262");
  entry.time_ns = static_cast<uint64_t>(unix_nanoseconds);
  return {};
}

}  // namespace

TimeReader::TimeReader(Settings& settings, const OperatorContext& around)
    : clock_(around.clock),
      from_(settings.wanted_field("parse_from")),
      layout_(settings.text("layout")) {
  const std::string type = settings.text("layout_type", "strptime");
  if (layout_.empty()) {
    settings.refuse("missing required configuration parameter `layout`");
    return;
  }
  if (type == "epoch") {
    constexpr std::array<std::pair<std::string_view, Epoch>, 7> epochs = {{
        {"s", {1'000'000'000, 0, 0}},
        {"ms", {1'000'000, 0, 0}},
        {"us", {1'000, 0, 0}},
        {"ns", {1, 0, 0}},
        {"s.ms", {1'000'000'000, 1'000'000, 3}},
        {"s.us", {1'000'000'000, 1'000, 6}},
        {"s.ns", {1'000'000'000, 1, 9}},
    }};
    for (const auto& [name, epoch] : epochs)
      if (name == layout_) format_ = epoch;
    if (std::holds_alternative<std::monostate>(format_))
      settings.refuse("invalid `layout` for `epoch` type");
    return;
  }
  if (type == "gotime") {
    format_ = ottl::TimeParser::of_layout(layout_, ottl::MissingDate::today);
  } else if (type == "strptime" || type.empty()) {
    auto parser = ottl::TimeParser::of_format(layout_, "", ottl::MissingDate::today);
    if (!parser) {
      settings.refuse("invalid strptime layout: " + parser.error().message());
      return;
    }
    format_ = *std::move(parser);
  } else {
    settings.refuse("unsupported layout_type " + type);
    return;
  }
  if (around.findings != nullptr) {
    if (const auto error = type == "gotime" ? find_layout_error(TimeLayout(layout_)) : std::nullopt)
      around.findings->push_back(*error);
    if (type != "gotime" && !layout_.contains('%'))
      around.findings->emplace_back("the layout has no directive of strptime, such as %Y");
    const auto has = [&](std::string_view directive) { return layout_.contains(directive); };
    if (type != "gotime" && (has("%I") || has("%l")) && !has("%p") && !has("%P"))
      around.findings->emplace_back("the layout has a clock of twelve hours, but no %p");
    for (const std::string_view directive : {"%Y", "%m", "%d", "%H", "%M", "%S"})
      if (type != "gotime" && layout_.find(directive) != layout_.rfind(directive))
        around.findings->push_back(fmt::format("the layout has {} twice", directive));
  }
  read_zones(settings);
  const std::string_view abbreviation = type == "gotime" ? "MST" : "%Z";
  if (!zones_.empty() && !layout_.contains(abbreviation)) {
    settings.refuse(
        fmt::format("'time_zone_locations' requires {} in the layout, but '{}' has none",
                    abbreviation, layout_));
  }
}

void TimeReader::read_zones(Settings& settings) {
  const auto load = [&](std::string_view name) {
    auto zone = TimeZone::load(name);
    if (zone) return *std::move(zone);
    settings.refuse("invalid 'location': " + zone.error().message());
    return TimeZone::utc();
  };
  const std::string location = settings.text("location");
  zone_ = location.empty() ? std::get<ottl::TimeParser>(format_).default_zone() : load(location);
  const ObjectPointer locations = settings.object("time_zone_locations");
  if (locations == nullptr) return;
  Settings names(locations);
  for (const Object::Member& member : locations->members())
    zones_[member.key] = load(names.text(member.key));
  if (const auto checked = names.check(); !checked) settings.refuse(checked.error().message());
}

// Returns the time zone whose abbreviation appears as a word in the text.
const TimeZone& TimeReader::zone_of(std::string_view text) const {
  const auto is_word = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) || c == '_';
  };
  for (size_t begin = 0; !zones_.empty() && begin < text.size();) {
    const size_t end =
        static_cast<size_t>(std::ranges::find_if_not(text.substr(begin), is_word) - text.begin());
    if (const auto known = zones_.find(text.substr(begin, end - begin)); known != zones_.end())
      return *known->second;
    begin = end + 1;
  }
  return *zone_;
}

Result<> TimeReader::read_epoch(const AnyValue& value, const Epoch& epoch, Entry& entry) const {
  const bool has_fraction = epoch.fraction_ns > 0;
  const auto text = [&]() -> std::string {
    if (value.is(AnyKind::real) && has_fraction)
      return fmt::format("{:.{}f}", value.as_real(), epoch.fraction_digits);
    if (value.is(AnyKind::real)) return std::to_string(static_cast<int64_t>(value.as_real()));
    if (value.is(AnyKind::bytes)) return std::string(value.as_bytes());
    return value.to_text() + (value.is(AnyKind::integer) && has_fraction ? ".0" : "");
  }();
  const size_t point = std::min(has_fraction ? text.find('.') : text.size(), text.size());
  const auto whole = parse_integer(std::string_view(text).substr(0, point));
  const auto fraction = has_fraction && point < text.size()
                            ? parse_integer(std::string_view(text).substr(point + 1))
                            : std::optional<int64_t>(0);
  if (!whole || !fraction || (has_fraction && point == text.size()))
    return fail(fmt::format("invalid value '{}' for layout '{}'", abridged(text), layout_));
  return set_time(entry,
                  __int128{*whole} * epoch.unit_ns + __int128{*fraction} * epoch.fraction_ns);
}

Result<> TimeReader::read(Entry& entry, Scratch& scratch) const {
  const AnyValue* value = from_.get(entry, scratch);
  if (value == nullptr) return missing(from_);
  if (const auto* epoch = std::get_if<Epoch>(&format_)) return read_epoch(*value, *epoch, entry);
  if (!value->is(AnyKind::text) && !value->is(AnyKind::bytes))
    return fail(fmt::format("type {} cannot be parsed as a time", kind_name(*value)));
  const std::string_view text = value->is(AnyKind::text) ? value->as_text() : value->as_bytes();
  TRY(const ottl::Moment time,
      std::get<ottl::TimeParser>(format_).parse(text, zone_of(text), clock_));
  return set_time(entry, __int128{time.seconds} * 1'000'000'000 + time.nanoseconds);
}

SeverityReader::SeverityReader(Settings& settings)
    : from_(settings.wanted_field("parse_from")),
      overwrites_text_(settings.flag("overwrite_text")) {
  add_preset(settings.text("preset"));
  const ObjectPointer mapping = settings.object("mapping");
  if (mapping == nullptr) return;
  SeverityReader names = *this;
  names.severities_.clear();
  names.add_preset("otel");
  for (const Object::Member& member : mapping->members()) {
    // An unknown severity name maps to no severity, as in Grafana Alloy.
    const auto known = names.severities_.find(to_lower(member.key));
    const uint32_t severity = known == names.severities_.end() ? 0 : known->second;
    if (!member.value.is_array()) {
      add(severity, member.value, settings);
      continue;
    }
    for (size_t i = 0; i < member.value.as_array()->size(); ++i)
      add(severity, member.value.as_array()->at(i), settings);
  }
}

void SeverityReader::add_preset(std::string_view preset) {
  if (preset == "none") return;
  constexpr std::array<std::string_view, 6> names = {"trace", "debug", "info",
                                                     "warn",  "error", "fatal"};
  for (uint32_t i = 0; i < names.size(); ++i) {
    for (uint32_t step = 0; step < 4; ++step) {
      const std::string number = step == 0 ? "" : std::to_string(step + 1);
      const uint32_t severity = i * 4 + step + 1;
      severities_[std::string(names[i]) + number] = severity;
      severities_[std::to_string(severity)] = severity;
      if (preset == "otel" || preset == "aliases") continue;
      if (names[i] == "warn") severities_["warning" + number] = severity;
      if (names[i] == "error") severities_["err" + number] = severity;
    }
  }
}

// Maps a text, a number, a class such as "4xx" or a range {min, max} to the severity.
void SeverityReader::add(uint32_t severity, const Value& spelled, Settings& settings) {
  const auto add_range = [&](int64_t from, int64_t to) {
    constexpr int64_t range_max = 100'000;
    if (from > to) std::swap(from, to);
    if (to - from > range_max) return settings.refuse("a range of severities is too large");
    for (int64_t i = from; i <= to; ++i) severities_[std::to_string(i)] = severity;
  };
  if (spelled.is_string()) {
    const std::string& text = spelled.as_string();
    if (text.size() == 3 && text.ends_with("xx") && text[0] >= '2' && text[0] <= '5') {
      add_range((text[0] - '0') * 100, (text[0] - '0') * 100 + 99);
    } else {
      severities_[to_lower(text)] = severity;
    }
  } else if (spelled.is_number()) {
    const double number = spelled.as_number().as_floating();
    if (std::trunc(number) != number)
      return settings.refuse("type float64 cannot be parsed as a severity");
    add_range(static_cast<int64_t>(number), static_cast<int64_t>(number));
  } else if (spelled.is_object()) {
    Settings range(spelled.as_object());
    const int64_t from = range.integer("min", 0);
    add_range(from, range.integer("max", from));
    if (const auto checked = range.check(); !checked) settings.refuse(checked.error().message());
  } else {
    settings.refuse(fmt::format("type {} cannot be parsed as a severity", spelled.describe()));
  }
}

Result<> SeverityReader::read(Entry& entry, Scratch& scratch) const {
  const AnyValue* value = from_.get(entry, scratch);
  if (value == nullptr) return missing(from_);
  const bool is_whole =
      value->is(AnyKind::integer) ||
      (value->is(AnyKind::real) && std::trunc(value->as_real()) == value->as_real());
  if (!is_whole && !value->is(AnyKind::text) && !value->is(AnyKind::bytes))
    return fail(fmt::format("type {} cannot be a severity", kind_name(*value)));
  const std::string text = value->is(AnyKind::bytes)  ? std::string(value->as_bytes())
                           : value->is(AnyKind::real) ? fmt::format("{:.0f}", value->as_real())
                                                      : value->to_text();
  entry.severity_text = scratch.keep(std::string_view(text));
  const auto known = severities_.find(to_lower(text));
  entry.severity = known == severities_.end() ? 0 : known->second;
  if (overwrites_text_ && entry.severity > 0) {
    constexpr std::array<std::string_view, 24> texts = {
        "TRACE", "TRACE2", "TRACE3", "TRACE4", "DEBUG", "DEBUG2", "DEBUG3", "DEBUG4",
        "INFO",  "INFO2",  "INFO3",  "INFO4",  "WARN",  "WARN2",  "WARN3",  "WARN4",
        "ERROR", "ERROR2", "ERROR3", "ERROR4", "FATAL", "FATAL2", "FATAL3", "FATAL4"};
    entry.severity_text = texts[entry.severity - 1];
  }
  return {};
}

TraceReader::TraceReader(Settings& settings) {
  const auto read = [&](std::string_view name, Field& field) {
    const ObjectPointer object = settings.object(name);
    if (object == nullptr) return;
    Settings inner(object);
    field = inner.field("parse_from", field);
    if (const auto checked = inner.check(); !checked) settings.refuse(checked.error().message());
  };
  read("trace_id", trace_id_);
  read("span_id", span_id_);
  read("trace_flags", trace_flags_);
}

Result<> TraceReader::read(Entry& entry, Scratch& scratch) const {
  Result<> done;
  const auto take = [&](const Field& field, size_t size) -> std::string_view {
    const AnyValue* value = field.get(entry, scratch);
    const std::string text = value == nullptr ? std::string() : value->to_text();
    if (text.empty()) return {};
    auto bytes = ottl::bytes_of_hex(text, text.size() / 2);
    if (!bytes) {
      if (done) done = std::unexpected(std::move(bytes).error());
      return {};
    }
    bytes->resize(size);
    return scratch.keep(std::string_view(*bytes));
  };
  // The trace id, span id and flags are each read even if another of them is invalid.
  entry.trace_id = take(trace_id_, 16);
  entry.span_id = take(span_id_, 8);
  const std::string_view flags = take(trace_flags_, 1);
  if (!flags.empty()) entry.flags = static_cast<uint8_t>(flags[0]);
  return done;
}

Result<> ScopeNameReader::read(Entry& entry, Scratch& scratch) const {
  const AnyValue* value = from_.get(entry, scratch);
  if (value == nullptr) return missing(from_);
  if (!value->is(AnyKind::text))
    return fail(fmt::format("unable to cast {} to a string", kind_name(*value)));
  entry.scope_name = value->as_text();
  return {};
}

}  // namespace alloy::otelcol::operators
