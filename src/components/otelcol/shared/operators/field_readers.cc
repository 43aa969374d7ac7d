#include "components/otelcol/shared/operators/field_readers.h"

#include <algorithm>
#include <array>
#include <cmath>

#include <fmt/format.h>

#include "base/civil_time.h"
#include "base/text.h"
#include "components/otelcol/shared/operators/expression_values.h"
#include "ottl/value.h"
#include "text/go_strings.h"
#include "text/named_time_zone.h"
#include "text/number_text.h"

namespace alloy::otelcol::operators {
namespace {

constexpr int64_t day_seconds = 86'400;
constexpr int64_t week_seconds = 7 * day_seconds;

std::unexpected<Error> missing(const Field& field) {
  return fail(
      fmt::format("log entry does not have the expected parse_from field {}", field.text()));
}

// Tells whether a Go layout contains a date. A "1" alone may be part of an hour.
bool has_date(std::string_view layout) {
  for (const std::string_view part : {"06", "Jan", "01", "_1", "02", "_2", "Mon"})
    if (layout.contains(part)) return true;
  return false;
}

// The Unix time of one that has been read without a year, and maybe without a date. Its clock time
// stays: in the year 0, in which it was read, the zone had another offset than today.
int64_t with_date(const ParsedTime& parsed, bool has_date, const TimeZone& zone, Clock& clock) {
  const bool is_of_zone = parsed.zone == ParsedTime::Zone::unsaid;
  const int64_t offset = is_of_zone ? zone.at(parsed.seconds).offset : parsed.offset;
  const int64_t local = parsed.seconds + offset;
  const int64_t days = floor_divide(local, day_seconds);
  const int64_t of_day = local - days * day_seconds;
  const auto unix_of = [&](int64_t date) {
    const int64_t time = date * day_seconds + of_day;
    return is_of_zone ? zone.to_unix(time) : time - offset;
  };
  const int64_t now = clock.wall().time_since_epoch().count() / 1'000'000'000;
  const int64_t today =
      floor_divide(now + (is_of_zone ? zone.at(now).offset : offset), day_seconds);
  if (!has_date) return unix_of(today);
  const CivilDate date = civil_from_days(days);
  const int64_t year = civil_from_days(today).year;
  const int64_t seconds = unix_of(days_from_civil(year, date.month, date.day));
  if (seconds <= now + week_seconds) return seconds;
  return unix_of(days_from_civil(year - 1, date.month, date.day));
}

}  // namespace

Result<uint64_t> read_time(const TimeLayout& layout, std::string_view text, const TimeZone& zone,
                           Clock& clock) {
  const auto parsed = layout.parse(text, zone, zone);
  if (!parsed) return fail(parsed.error().message(layout.text(), text));
  const bool is_unknown_zone = parsed->zone == ParsedTime::Zone::offset && parsed->offset == 0 &&
                               !parsed->zone_name.empty() && parsed->zone_name != zone.name();
  if (is_unknown_zone) {
    auto named = find_named_time_zone(parsed->zone_name);
    if (!named)
      return std::unexpected(std::move(named).error().with_context("failed to load location"));
    return read_time(layout, text, **named, clock);
  }
  const int64_t seconds = parsed->year == 0
                              ? with_date(*parsed, has_date(layout.text()), zone, clock)
                              : parsed->seconds;
  return static_cast<uint64_t>(seconds) * 1'000'000'000 +
         static_cast<uint64_t>(parsed->nanoseconds);
}

namespace {

// Some directives accept several forms: offsets without a colon or minutes, and short years.
std::vector<std::string> spellings_of(const std::string& layout) {
  struct Directive {
    std::string_view text;
    std::vector<std::string_view> meanings;
  };
  static const std::array<Directive, 4> directives = {{{"%z", {"%z", "%j", "%i"}},
                                                       {"%D", {"%m/%d/%Y", "%m/%d/%y"}},
                                                       {"%x", {"%m/%d/%Y", "%m/%d/%y"}},
                                                       {"%r", {"%I:%M:%S %P"}}}};
  std::vector<std::string> spellings = {layout};
  for (const Directive& directive : directives) {
    const size_t at = layout.find(directive.text);
    if (at == std::string::npos) continue;
    std::vector<std::string> more;
    for (const std::string& spelling : spellings) {
      for (const std::string_view meaning : directive.meanings) {
        more.push_back(spelling);
        more.back().replace(spelling.find(directive.text), directive.text.size(), meaning);
      }
    }
    spellings = std::move(more);
  }
  return spellings;
}

}  // namespace

TimeReader::TimeReader(Settings& settings, Clock& clock)
    : clock_(clock), from_(settings.wanted_field("parse_from")), layout_(settings.text("layout")) {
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
    format_ = TimeLayout(layout_);
  } else if (type == "strptime" || type.empty()) {
    std::vector<ottl::TimeFormat> formats;
    for (const std::string& spelling : spellings_of(layout_)) {
      auto format = ottl::TimeFormat::create(spelling);
      if (!format) {
        settings.refuse("invalid strptime layout: " + format.error().message());
        return;
      }
      formats.push_back(*std::move(format));
    }
    format_ = std::move(formats);
  } else {
    settings.refuse("unsupported layout_type " + type);
    return;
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
  if (!location.empty()) {
    zone_ = load(location);
  } else if (layout_.ends_with('Z')) {
    zone_ = TimeZone::utc();
  }
  const ObjectPointer locations = settings.object("time_zone_locations");
  if (locations == nullptr) return;
  Settings names(locations);
  for (const Object::Member& member : locations->members())
    zones_[member.key] = load(names.text(member.key));
  if (const auto checked = names.check(); !checked) settings.refuse(checked.error().message());
}

// The zone whose abbreviation is a word of the text.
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
    return value.to_text() + (value.is(AnyKind::integer) && has_fraction ? ".0" : "");
  }();
  const size_t point = std::min(has_fraction ? text.find('.') : text.size(), text.size());
  const auto whole = parse_integer(std::string_view(text).substr(0, point));
  const auto fraction = has_fraction && point < text.size()
                            ? parse_integer(std::string_view(text).substr(point + 1))
                            : std::optional<int64_t>(0);
  if (!whole || !fraction || (has_fraction && point == text.size()))
    return fail(fmt::format("invalid value '{}' for layout '{}'", abridged(text), layout_));
  entry.time_ns = static_cast<uint64_t>(*whole) * static_cast<uint64_t>(epoch.unit_ns) +
                  static_cast<uint64_t>(*fraction) * static_cast<uint64_t>(epoch.fraction_ns);
  return {};
}

Result<> TimeReader::read(Entry& entry, Scratch& scratch) const {
  const AnyValue* value = from_.get(entry, scratch);
  if (value == nullptr) return missing(from_);
  if (const auto* epoch = std::get_if<Epoch>(&format_)) return read_epoch(*value, *epoch, entry);
  if (!value->is(AnyKind::text))
    return fail(fmt::format("type {} cannot be parsed as a time", kind_name(*value)));
  const std::string_view text = value->as_text();
  if (const auto* layout = std::get_if<TimeLayout>(&format_)) {
    TRY(entry.time_ns, read_time(*layout, text, zone_of(text), clock_));
    return {};
  }
  std::optional<Error> problem;
  for (const ottl::TimeFormat& format : std::get<std::vector<ottl::TimeFormat>>(format_)) {
    auto time = read_time(format.reading(), text, zone_of(text), clock_);
    if (time) {
      entry.time_ns = *time;
      return {};
    }
    if (!problem) problem = std::move(time).error();
  }
  return std::unexpected(*std::move(problem));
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
    // An unknown one means none, as in Grafana Alloy.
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

// A text, a number, "4xx" or a range {min, max}.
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
  // Each of them is read, whatever the others are.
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
