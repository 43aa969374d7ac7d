// Negotiation of formats.
#include "components/prometheus/scrape/protocols.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"

namespace alloy::prometheus::scrape {

namespace {

struct Protocol {
  std::string_view name;
  std::string_view accept;
  std::string_view media_type;
  bool has_escaping;
};

// The protocols are sorted by name.
constexpr Protocol protocols_known[] = {
    {"OpenMetricsText0.0.1", "application/openmetrics-text;version=0.0.1",
     "application/openmetrics-text", false},
    {"OpenMetricsText1.0.0", "application/openmetrics-text;version=1.0.0",
     "application/openmetrics-text", true},
    {"PrometheusProto",
     "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited",
     "application/vnd.google.protobuf", false},
    {"PrometheusText0.0.4", "text/plain;version=0.0.4", "text/plain", false},
    {"PrometheusText1.0.0", "text/plain;version=1.0.0", "text/plain", true},
};

const Protocol* find_protocol(std::string_view name) {
  const auto found = std::ranges::find(protocols_known, name, &Protocol::name);
  return found == std::end(protocols_known) ? nullptr : found;
}

bool is_token(std::string_view text) {
  constexpr std::string_view marks = "!#$%&'*+-.^_`{|}~";
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return ascii::is_letter_or_digit(c) || marks.contains(c);
  });
}

// Removes a parameter's value from the front of the text. Returns false if it is malformed.
bool skip_parameter_value(std::string_view& rest) {
  if (!rest.starts_with('"')) {
    const std::string_view token = rest.substr(0, rest.find_first_of("; \t"));
    rest.remove_prefix(token.size());
    return is_token(token);
  }
  for (size_t i = 1; i < rest.size(); i += rest[i] == '\\' ? 2 : 1) {
    if (rest[i] != '"') continue;
    rest.remove_prefix(i + 1);
    return true;
  }
  return false;
}

// Returns the type without its parameters (RFC 2045, section 5.1). Nothing where it is broken.
std::optional<std::string_view> parse_media_type(std::string_view text) {
  std::string_view rest = text.substr(std::min(text.find(';'), text.size()));
  const std::string_view type = trim(text.substr(0, text.size() - rest.size()));
  const size_t slash = type.find('/');
  if (!is_token(type.substr(0, slash))) return std::nullopt;
  if (slash != std::string_view::npos && !is_token(type.substr(slash + 1))) return std::nullopt;
  while (!(rest = trim(rest)).empty()) {
    if (rest.front() != ';') return std::nullopt;
    rest = trim(rest.substr(1));
    if (rest.empty()) break;
    const size_t equal = rest.find('=');
    if (equal == std::string_view::npos || !is_token(rest.substr(0, equal))) return std::nullopt;
    rest.remove_prefix(equal + 1);
    if (!skip_parameter_value(rest)) return std::nullopt;
  }
  return type;
}

std::optional<BodyFormat> format_of(std::string_view media_type) {
  if (ascii::equals_ignoring_case(media_type, "text/plain")) return BodyFormat{};
  if (ascii::equals_ignoring_case(media_type, "application/openmetrics-text")) {
    return BodyFormat{.text = wire::TextFormat::open_metrics, .warning = {}};
  }
  if (ascii::equals_ignoring_case(media_type, "application/vnd.google.protobuf")) {
    return BodyFormat{.is_protobuf = true, .warning = {}};
  }
  return std::nullopt;
}

}  // namespace

bool is_known_protocol(std::string_view name) { return find_protocol(name) != nullptr; }

std::string list_known_protocols() {
  std::string list = "[";
  for (const Protocol& protocol : protocols_known) {
    if (list.size() > 1) list += ' ';
    list += protocol.name;
  }
  return list + "]";
}

std::string accept_header(const std::vector<std::string>& protocols, std::string_view escaping) {
  std::string header;
  header.reserve(512);
  size_t weight = std::size(protocols_known) + 1;
  for (const std::string& name : protocols) {
    const Protocol* protocol = find_protocol(name);
    ASSERT(protocol != nullptr);
    header += protocol->accept;
    if (protocol->has_escaping) header.append(";escaping=").append(escaping);
    fmt::format_to(std::back_inserter(header), ";q=0.{},", weight--);
  }
  fmt::format_to(std::back_inserter(header), "*/*;q=0.{}", weight);
  return header;
}

Result<BodyFormat> body_format(std::string_view content_type, std::string_view fallback) {
  std::optional<std::string_view> media;
  if (!content_type.empty()) media = parse_media_type(content_type);
  if (media) {
    if (auto format = format_of(*media)) return *std::move(format);
  }
  const bool has_fallback = !fallback.empty();
  std::string reason;
  if (content_type.empty()) {
    reason = "non-compliant scrape target sending blank Content-Type";
  } else if (!media) {
    reason = fmt::format("{} Content-Type {}",
                         has_fallback ? "could not parse received" : "cannot parse",
                         quote(content_type));
  } else {
    reason = fmt::format("received unsupported Content-Type {}", quote(content_type));
  }
  if (!has_fallback) {
    return fail(reason + (content_type.empty() || media
                              ? " and no fallback_scrape_protocol specified for target"
                              : " and no fallback_scrape_protocol for target"));
  }
  const Protocol* protocol = find_protocol(fallback);
  ASSERT(protocol != nullptr);
  BodyFormat format;
  format.is_protobuf = protocol->name == "PrometheusProto";
  if (protocol->media_type == "application/openmetrics-text") {
    format.text = wire::TextFormat::open_metrics;
  }
  format.warning =
      fmt::format("{}, using fallback_scrape_protocol {}", reason, quote(protocol->media_type));
  return format;
}

}  // namespace alloy::prometheus::scrape
