#include "components/otelcol/exporter/prometheus_endpoint/served_names.h"

#include "base/ascii.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

using exporter_prometheus::MetricKind;

// The names of otelcol.exporter.prometheus keep letters of any script, which no scrape may have.
std::string without_other_scripts(std::string_view name) {
  std::string plain(name);
  for (char& c : plain)
    if (static_cast<unsigned char>(c) > 127) c = '.';
  return plain;
}

// Adds the suffixes for the unit and the type, and leaves the rest of the name unchanged.
std::string with_suffixes(std::string_view name, std::string_view unit, MetricKind kind) {
  const std::string_view last = kind == MetricKind::counter                ? "total"
                                : kind == MetricKind::gauge && unit == "1" ? "ratio"
                                                                           : "";
  if (!last.empty() && name.ends_with(last) && name.size() > last.size() + 1)
    name.remove_suffix(last.size() + 1);
  // The metric's name may already contain either part of a unit such as "By/s".
  const auto words_of = [](std::string_view part) {
    return exporter_prometheus::metric_name("", part, MetricKind::other, true);
  };
  const size_t slash = std::min(unit.find('/'), unit.size());
  const std::string words = words_of(unit.substr(0, slash));
  const std::string per = slash == unit.size() ? "" : words_of(unit.substr(slash));
  if (!per.empty() && name.ends_with("_" + per)) name.remove_suffix(per.size() + 1);
  std::string whole(name);
  if (!name.ends_with(words)) whole += "_" + words;
  if (!per.empty()) whole += "_" + per;
  if (!last.empty()) whole.append("_").append(last);
  return whole;
}

}  // namespace

// Prometheus takes a zero byte in a name for the end of the page.
bool Naming::ends_scrape(std::string_view name) const {
  return keeps_characters && name.contains('\0');
}

std::string Naming::metric_name(std::string_view name, std::string_view unit,
                                MetricKind kind) const {
  if (name.empty() || ends_scrape(name)) return {};
  const std::string prefix = name_space.empty() ? "" : name_space + "_";
  if (keeps_characters)
    return prefix + (adds_suffixes ? with_suffixes(name, unit, kind) : std::string(name));
  std::string own = exporter_prometheus::metric_name(
      without_other_scripts(name), without_other_scripts(unit), kind, adds_suffixes, U":");
  if (own.empty() || prefix.empty()) return own;
  // Only the start of the whole name needs an underscore before a digit.
  if (ascii::is_digit(name.front()) || (adds_suffixes && own.front() == '_')) own.erase(0, 1);
  return escape_name(ascii::is_digit(prefix.front()) ? "_" + prefix : prefix, NameOf::metric) + own;
}

std::string Naming::label_name(std::string_view name) const {
  if (ends_scrape(name)) return {};
  const bool needs_start = !name.empty() && ascii::is_digit(name.front());
  const std::string escaped =
      escape_name((needs_start ? "key_" : "") + std::string(name), NameOf::label);
  // Names with two underscores in front are Prometheus' own, such as __name__.
  const std::string_view served = keeps_characters ? name : escaped;
  return served == "_" || served.starts_with("__") ? "" : std::string(served);
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
