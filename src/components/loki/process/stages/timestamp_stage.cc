// stage.timestamp parses its formats once. It remembers each stream's last timestamp, so that lines
// keep their order when timestamps fail to parse or repeat.
#include "components/loki/process/stages/timestamp_stage.h"

#include <cmath>
#include <unordered_map>

#include "base/error_context.h"
#include "base/text.h"
#include "base/time/civil_time.h"
#include "base/time/time_layout.h"
#include "components/shared/time_layout_check.h"
#include "text/number_text.h"

namespace alloy::loki::process {
namespace {

constexpr size_t streams_max = 10'000;
constexpr int64_t ahead_max_seconds = int64_t{7} * 86400;
constexpr int64_t years_max = 10;  // Leap days are up to eight years apart.

// Converts a Unix time in `unit` to nanoseconds. Overflows wrap around, as in Grafana Alloy.
std::optional<int64_t> scaled(std::string_view text, int64_t unit, bool& has_wrapped) {
  const auto number = parse_integer(text);
  if (!number) return std::nullopt;
  int64_t nanoseconds = 0;
  has_wrapped = __builtin_mul_overflow(*number, unit, &nanoseconds);
  return nanoseconds;
}

// Times that can't be stored in nanoseconds (outside the years 1677 to 2262) count as invalid. In
// Grafana Alloy, they lose whole requests.
std::optional<int64_t> whole_seconds(std::string_view text) {
  const auto number = parse_integer(text);
  int64_t nanoseconds = 0;
  if (!number || __builtin_mul_overflow(*number, int64_t{1'000'000'000}, &nanoseconds)) {
    return std::nullopt;
  }
  return nanoseconds;
}

std::optional<int64_t> nanoseconds_of(const ParsedTime& time) {
  int64_t nanoseconds = 0;
  const bool is_far = __builtin_mul_overflow(time.seconds, int64_t{1'000'000'000}, &nanoseconds) ||
                      __builtin_add_overflow(nanoseconds, time.nanoseconds, &nanoseconds);
  return is_far ? std::nullopt : std::optional(nanoseconds);
}

std::optional<int64_t> unix_seconds(std::string_view text) {
  const size_t point = text.find('.');
  if (point == std::string_view::npos || text.find('.', point + 1) != std::string_view::npos) {
    return whole_seconds(text);
  }
  const auto seconds = whole_seconds(text.substr(0, point));
  const std::string_view digits = text.substr(point + 1);
  const auto fraction = parse_integer(digits);
  if (!seconds || !fraction) return std::nullopt;
  const double nanoseconds =
      static_cast<double>(*fraction) * std::pow(10.0, 9 - static_cast<double>(digits.size()));
  return *seconds + static_cast<int64_t>(nanoseconds);
}

class Format {
 public:
  Format(std::string_view format, TimeZonePointer zone, Clock& clock)
      : name_(format), zone_(std::move(zone)), clock_(clock) {
    constexpr std::string_view named[] = {"ANSIC",   "UnixDate",   "RubyDate", "RFC822",
                                          "RFC822Z", "RFC850",     "RFC1123",  "RFC1123Z",
                                          "RFC3339", "RFC3339Nano"};
    if (format == "Unix" || format == "UnixMs" || format == "UnixUs" || format == "UnixNs") return;
    for (const std::string_view name : named) {
      if (name != format) continue;
      layout_.emplace(named_time_layout(name));
      zone_ = nullptr;  // Named formats use UTC unless the text has a zone.
      return;
    }
    layout_.emplace(format);
    has_year_ = format.contains("06");
  }

  // `is_guessed` is set if the text names a zone whose offset isn't known, or its number has
  // wrapped around.
  std::optional<int64_t> parse(std::string_view text, bool& is_guessed) const {
    if (!layout_) {
      if (name_ == "Unix") return unix_seconds(text);
      return scaled(text, name_ == "UnixMs" ? 1'000'000 : name_ == "UnixUs" ? 1000 : 1, is_guessed);
    }
    const auto time =
        zone_ != nullptr ? layout_->parse(text, *zone_, *zone_) : layout_->parse(text);
    if (!time) return std::nullopt;
    is_guessed = time->zone == ParsedTime::Zone::offset && time->offset == 0 &&
                 !time->zone_name.empty() && time->zone_name != "GMT";
    return has_year_ ? nanoseconds_of(*time) : with_year(*time);
  }

  // Returns why no time can be read with this format, if that is so.
  std::optional<std::string> find_error() const {
    return layout_ ? find_layout_error(*layout_) : std::nullopt;
  }

 private:
  // A time without a year gets the latest year that doesn't put it in the future, with some
  // allowance for clocks that are ahead.
  std::optional<int64_t> with_year(const ParsedTime& time) const {
    if (time.year != 0) return std::nullopt;
    const int64_t now = clock_.wall().time_since_epoch() / std::chrono::seconds(1);
    const CivilDate today = civil_from_days(floor_divide(now, 86400));
    // The time was parsed as in the year 0, so find the zone offset that was used for that.
    const TimeZone* zone = zone_ != nullptr ? zone_.get() : TimeZone::utc().get();
    int64_t offset = 0;
    if (time.zone == ParsedTime::Zone::offset) offset = time.offset;
    if (time.zone == ParsedTime::Zone::unsaid) offset = zone->at(time.seconds).offset;
    if (time.zone == ParsedTime::Zone::local) {
      offset = (zone_ != nullptr ? zone : TimeZone::local().get())->at(time.seconds).offset;
    }
    const int64_t local = time.seconds + offset;
    const int64_t days = floor_divide(local, 86400);
    const CivilDate date = civil_from_days(days);
    const int64_t latest = today.year + (date.month == 1 && today.month == 12 ? 1 : 0);
    for (int64_t year = latest; year > latest - years_max; --year) {
      if (date.day > days_in_month(year, date.month)) continue;
      const int64_t seconds =
          days_from_civil(year, date.month, date.day) * 86400 + (local - days * 86400);
      const int64_t unix =
          time.zone == ParsedTime::Zone::unsaid ? zone->to_unix(seconds) : seconds - offset;
      if (unix <= now + ahead_max_seconds) return unix * 1'000'000'000 + time.nanoseconds;
    }
    return std::nullopt;
  }

  std::string name_;
  TimeZonePointer zone_;  // Null means UTC, with the machine's zone abbreviations.
  Clock& clock_;
  std::optional<TimeLayout> layout_;
  bool has_year_ = true;
};

class TimestampStage final : public Stage {
 public:
  TimestampStage(const TimestampArguments& arguments, std::vector<Format> formats,
                 StageContext& context)
      : Stage("timestamp"),
        source_(context.names.add(arguments.source)),
        formats_(std::move(formats)),
        fudges_failures_(arguments.action_on_failure != "skip"),
        fudges_duplicates_(arguments.action_on_duplicate_timestamp != "keep") {}

 private:
  struct LastTime {
    bool is_known = false;
    int64_t parsed = 0;
    int64_t adjusted = 0;
  };

  void process(Line& line, Run& run) override {
    const auto text = run.read(line.extracted[source_]);
    bool is_guessed = false;
    const auto time = text ? parse(*text, is_guessed) : std::nullopt;
    if (!time || is_guessed) note_unmatched(line, text);
    if (time)
      set(line, *time);
    else if (fudges_failures_)
      fudge(line);
    pass(line, run);
  }

  std::optional<int64_t> parse(std::string_view text, bool& is_guessed) const {
    for (const Format& format : formats_) {
      if (const auto time = format.parse(text, is_guessed)) return time;
    }
    return std::nullopt;
  }

  void set(Line& line, int64_t time) {
    line.timestamp_ns = time;
    if (!fudges_duplicates_ && !fudges_failures_) return;
    LastTime& last = last_time(line);
    if (fudges_duplicates_ && last.is_known && last.parsed == time) {
      line.timestamp_ns = last.adjusted + 1;
    }
    last = {.is_known = true, .parsed = time, .adjusted = line.timestamp_ns};
  }

  void fudge(Line& line) {
    LastTime& last = last_time(line);
    if (last.is_known) line.timestamp_ns = ++last.adjusted;
  }

  // Returns the last time of a stream. Only recently used streams are remembered.
  LastTime& last_time(const Line& line) {
    const Series* base = line.labels.base();
    if (base != nullptr && base->uid() == last_uid_) return *last_used_;
    const uint64_t key = line.labels.hash();
    auto found = present_.find(key);
    if (found == present_.end()) {
      const auto before = earlier_.find(key);
      const LastTime known = before == earlier_.end() ? LastTime() : before->second;
      if (present_.size() >= streams_max) earlier_ = std::exchange(present_, {});
      found = present_.emplace(key, known).first;
    }
    last_uid_ = base == nullptr ? 0 : base->uid();
    last_used_ = &found->second;
    return found->second;
  }

  const NameId source_;
  const std::vector<Format> formats_;
  const bool fudges_failures_;
  const bool fudges_duplicates_;
  std::unordered_map<uint64_t, LastTime> present_;
  std::unordered_map<uint64_t, LastTime> earlier_;
  // The id of the previous line's stream, or 0 if its labels were changed.
  uint64_t last_uid_ = 0;
  LastTime* last_used_ = nullptr;
};

Result<> check_action(std::string_view action, std::string_view name,
                      std::string_view alternative) {
  if (action.empty() || action == alternative || action == "fudge") return {};
  const std::string values = alternative == "skip" ? "[skip fudge]" : "[keep fudge]";
  return fail("invalid " + std::string(name) + " (supported values are " + values + ")");
}

}  // namespace

std::vector<FieldError> TimestampArguments::check_strictly() const {
  std::vector<FieldError> found;
  const auto check = [&](std::string_view field, const std::string& text) {
    const auto error =
        text.empty() ? std::nullopt : Format(text, nullptr, real_clock()).find_error();
    if (error) found.push_back({field, *error});
  };
  check("format", format);
  for (const std::string& fallback : fallback_formats) check("fallback_formats", fallback);
  return found;
}

Result<StagePointer> make_stage(const TimestampArguments& arguments, StageContext& context) {
  if (arguments.source.empty()) {
    return fail("timestamp source value is required if timestamp is specified");
  }
  if (arguments.format.empty()) return fail("timestamp format is required");
  TimeZonePointer zone;
  if (arguments.location) {
    TRY(zone, with_context(TimeZone::load(*arguments.location), "invalid location specified: %v"));
  }
  TRY(check_action(arguments.action_on_failure, "action on failure", "skip"));
  TRY(check_action(arguments.action_on_duplicate_timestamp, "action on duplicate timestamp",
                   "keep"));
  std::vector<Format> formats;
  formats.emplace_back(arguments.format, zone, context.clock);
  for (const std::string& format : arguments.fallback_formats) {
    formats.emplace_back(format, zone, context.clock);
  }
  return std::make_unique<TimestampStage>(arguments, std::move(formats), context);
}

}  // namespace alloy::loki::process
