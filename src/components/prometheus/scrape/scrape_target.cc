// The labels, the URL and the timing of a target.
#include "components/prometheus/scrape/scrape_target.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/prometheus_duration.h"
#include "net/url.h"

namespace alloy::prometheus::scrape {

namespace {

// An interval has at least this many time slots, so about 2 % of the targets are due at once.
constexpr int places_min = 50;
constexpr Duration place_step_max = 250ms;

// Returns a target's offset in the interval. Offsets are spread evenly, and equal on all machines.
Duration exact_place_of(const ScrapeTarget& target) {
  return Duration(target.key() % static_cast<uint64_t>(target.interval.count()));
}

// Scrape offsets are rounded down to share wake-ups, since waking with cold caches costs as much as
// scraping a small target.
Duration rounding_of(const ScrapeTarget& target) {
  return exact_place_of(target) %
         std::clamp<Duration>(target.interval / places_min, 1ns, place_step_max);
}

constexpr std::string_view address_label = "__address__";
constexpr std::string_view scheme_label = "__scheme__";
constexpr std::string_view path_label = "__metrics_path__";
constexpr std::string_view interval_label = "__scrape_interval__";
constexpr std::string_view timeout_label = "__scrape_timeout__";
constexpr std::string_view native_label = "__scrape_native_histograms__";
constexpr std::string_view classic_label = "__always_scrape_classic_histograms__";
constexpr std::string_view convert_label = "__convert_classic_histograms_to_nhcb__";
constexpr std::string_view param_prefix = "__param_";
constexpr std::string_view meta_prefix = "__meta_";

void set_defaults(LabelBuilder& labels, const TargetDefaults& defaults) {
  const auto set = [&labels](std::string_view name, std::string_view value) {
    if (labels.get(name).empty()) labels.set(name, value);
  };
  set("job", defaults.job);
  set(interval_label, labels.keep(format_prometheus_duration(defaults.interval)));
  set(timeout_label, labels.keep(format_prometheus_duration(defaults.timeout)));
  set(path_label, defaults.metrics_path);
  set(scheme_label, defaults.scheme);
  for (const auto& [name, values] : defaults.params) {
    if (!values.empty()) set(labels.keep(std::string(param_prefix) + name), values.front());
  }
}

Result<Duration> read_duration(std::string_view what, std::string_view text) {
  auto duration = parse_prometheus_duration(text);
  if (!duration) {
    return std::unexpected(
        std::move(duration).error().with_context(fmt::format("error parsing scrape {}", what)));
  }
  if (*duration <= Duration::zero()) return fail(fmt::format("scrape {} cannot be 0", what));
  return duration;
}

// Reads a boolean label as Go's strconv.ParseBool does. Returns nothing if it is absent.
Result<std::optional<bool>> read_choice(const LabelBuilder& labels, std::string_view label,
                                        std::string_view what) {
  constexpr std::string_view yes[] = {"1", "t", "T", "true", "TRUE", "True"};
  constexpr std::string_view no[] = {"0", "f", "F", "false", "FALSE", "False"};
  const std::string_view text = labels.get(label);
  if (text.empty()) return std::nullopt;
  if (std::ranges::find(yes, text) != std::end(yes)) return true;
  if (std::ranges::find(no, text) != std::end(no)) return false;
  return fail(fmt::format("error parsing {}: strconv.ParseBool: parsing {}: invalid syntax", what,
                          quote(text)));
}

Result<HistogramChoice> read_histogram_choice(const LabelBuilder& labels) {
  HistogramChoice choice;
  TRY(choice.convert_classic,
      read_choice(labels, convert_label, "convert classic histograms to nhcb"));
  TRY(choice.classic_too, read_choice(labels, classic_label, "always scrape classic histograms"));
  TRY(choice.native, read_choice(labels, native_label, "scrape native histograms"));
  return choice;
}

std::string make_url(const LabelBuilder& labels, const TargetDefaults& defaults) {
  std::map<std::string, std::vector<std::string>> params = defaults.params;
  for (const Label& label : labels.labels()) {
    if (!label.name.starts_with(param_prefix)) continue;
    auto& values = params[std::string(label.name.substr(param_prefix.size()))];
    if (values.empty()) values.emplace_back();
    values.front() = label.value;
  }
  std::multimap<std::string, std::string> query;
  for (const auto& [name, values] : params) {
    for (const std::string& value : values) query.emplace(name, value);
  }
  net::Url url;
  url.scheme = labels.get(scheme_label);
  url.host = labels.get(address_label);
  url.path = labels.get(path_label);
  if (!url.path.empty() && !url.path.starts_with('/')) url.path.insert(0, "/");
  url.query = net::encode_query(query);
  url.has_query = !url.query.empty();
  return url.to_string();
}

}  // namespace

uint64_t ScrapeTarget::key() const {
  const Label parts[] = {{"url", url}};
  return labels_hash ^ (LabelSet::from_sorted(parts).hash() * 31);
}

WallTime ScrapeTarget::first_due(WallTime when) const {
  const Duration place = exact_place_of(*this) - rounding_of(*this);
  const Duration past = (when.time_since_epoch() - place) % interval;
  return when + (interval - past) % interval;
}

// The unrounded time decides which node owns a scrape, because earlier releases don't round. A
// handover between the two times would otherwise leave that scrape to nobody.
void ScrapeTarget::set_term(ClusterTerm in_cluster) {
  term = in_cluster;
  if (term.from != WallTime::min()) term.from -= rounding_of(*this);
  if (term.until != WallTime::max()) term.until -= rounding_of(*this);
}

BatchTarget ScrapeTarget::describe(std::string_view scheme) const {
  const std::string_view own_scheme = discovered.get(scheme_label);
  return {.scheme = own_scheme.empty() ? scheme : own_scheme,
          .job = public_labels.get("job"),
          .instance = public_labels.get("instance"),
          .discovered = discovered};
}

Result<ScrapeTarget> make_scrape_target(const Target& target, const TargetDefaults& defaults) {
  LabelBuilder labels;
  labels.reset(target.labels());
  labels.erase_if([](const Label& label) { return label.value.empty(); });
  set_defaults(labels, defaults);

  ScrapeTarget result;
  result.discovered = target;
  if (defaults.relabel_rules != nullptr && !defaults.relabel_rules->apply(labels, defaults.names)) {
    result.is_dropped = true;
    return result;
  }
  const std::string_view address = labels.get(address_label);
  if (address.empty()) return fail("no address");
  if (address.contains('/')) return fail(quote(address) + " is not a valid hostname");
  TRY(result.interval, read_duration("interval", labels.get(interval_label)));
  TRY(result.timeout, read_duration("timeout", labels.get(timeout_label)));
  if (result.timeout > result.interval) {
    return fail(fmt::format("scrape timeout cannot be greater than scrape interval ({} > {})",
                            quote(labels.get(timeout_label)), quote(labels.get(interval_label))));
  }
  TRY(result.histograms, read_histogram_choice(labels));
  labels.erase_if([](const Label& label) { return label.name.starts_with(meta_prefix); });
  if (labels.get("instance").empty()) labels.set("instance", address);
  for (const Label& label : labels.labels()) {
    if (is_utf8(label.value)) continue;
    return fail(
        fmt::format("invalid label value for {}: {}", quote(label.name), quote(label.value)));
  }
  result.labels_hash = labels.build().hash();
  result.url = make_url(labels, defaults);
  labels.erase_if([](const Label& label) { return label.name.starts_with("__"); });
  result.public_labels = labels.build();
  return result;
}

}  // namespace alloy::prometheus::scrape
