#include "components/prometheus/exporter/squid/pages.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <unordered_map>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_squid {
namespace {

struct Counter {
  std::string_view key;
  std::string_view name;
  std::string_view help;
};

constexpr auto counters = std::to_array<Counter>({
    {"client_http.errors", "client_http_errors_total", "The total number of client http errors"},
    {"client_http.hit_kbytes_out", "client_http_hit_kbytes_out_bytes_total",
     "The total number of client kbytes cache hit"},
    {"client_http.hits", "client_http_hits_total", "The total number of client cache hits"},
    {"client_http.kbytes_in", "client_http_kbytes_in_kbytes_total",
     "The total number of client kbytes received"},
    {"client_http.kbytes_out", "client_http_kbytes_out_kbytes_total",
     "The total number of client kbytes transferred"},
    {"client_http.requests", "client_http_requests_total", "The total number of client requests"},
    {"server.all.errors", "server_all_errors_total", "The total number of server all errors"},
    {"server.all.kbytes_in", "server_all_kbytes_in_kbytes_total",
     "The total number of server kbytes received"},
    {"server.all.kbytes_out", "server_all_kbytes_out_kbytes_total",
     "The total number of server kbytes transferred"},
    {"server.all.requests", "server_all_requests_total", "The total number of server all requests"},
    {"server.ftp.errors", "server_ftp_errors_total", "The total number of server ftp errors"},
    {"server.ftp.kbytes_in", "server_ftp_kbytes_in_kbytes_total",
     "The total number of server ftp kbytes received"},
    {"server.ftp.kbytes_out", "server_ftp_kbytes_out_kbytes_total",
     "The total number of server ftp kbytes transferred"},
    {"server.ftp.requests", "server_ftp_requests_total", "The total number of server ftp requests"},
    {"server.http.errors", "server_http_errors_total", "The total number of server http errors"},
    {"server.http.kbytes_in", "server_http_kbytes_in_kbytes_total",
     "The total number of server http kbytes received"},
    {"server.http.kbytes_out", "server_http_kbytes_out_kbytes_total",
     "The total number of server http kbytes transferred"},
    {"server.http.requests", "server_http_requests_total",
     "The total number of server http requests"},
    {"server.other.errors", "server_other_errors_total", "The total number of server other errors"},
    {"server.other.kbytes_in", "server_other_kbytes_in_kbytes_total",
     "The total number of server other kbytes received"},
    {"server.other.kbytes_out", "server_other_kbytes_out_kbytes_total",
     "The total number of server other kbytes transferred"},
    {"server.other.requests", "server_other_requests_total",
     "The total number of server other requests"},
    {"swap.files_cleaned", "swap_files_cleaned_total",
     "The number of orphaned cache files removed by the periodic cleanup procedure"},
    {"swap.ins", "swap_ins_total", "The number of objects read from disk"},
    {"swap.outs", "swap_outs_total", "The number of objects saved to disk"},
});

// A line of Squid's page "info", with the unit and meaning of its number.
struct Line {
  std::string_view label;
  std::string_view unit;
  std::string_view help = {};  // If empty, the label is the help text.
};

constexpr auto lines = std::to_array<Line>({
    {"Number of clients accessing cache", "number"},
    {"Number of HTTP requests received", "number"},
    {"Number of ICP messages received", "number"},
    {"Number of ICP messages sent", "number"},
    {"Number of queued ICP replies", "number"},
    {"Number of HTCP messages received", "number"},
    {"Number of HTCP messages sent", "number"},
    {"Request failure ratio", "%"},
    {"Average HTTP requests per minute since start", "%"},
    {"Average ICP messages per minute since start", "%"},
    {"Select loop called", "number"},
    {"Hits as % of all requests", "%"},
    {"Hits as % of bytes sent", "%"},
    {"Memory hits as % of hit requests", "%"},
    {"Disk hits as % of hit requests", "%"},
    {"Storage Swap size", "KB"},
    {"Storage Swap capacity", "% use"},
    {"Storage Mem size", "KB"},
    {"Storage Mem capacity", "% used"},
    {"Mean Object Size", "KB"},
    {"Requests given to unlinkd", "number"},
    {"UP Time", "seconds", "time squid is up"},
    {"CPU Time", "seconds"},
    {"CPU Usage", "%", "of cpu usage"},
    {"CPU Usage, 5 minute avg", "%", "of cpu usage"},
    {"CPU Usage, 60 minute avg", "%", "of cpu usage"},
    {"Maximum Resident Size", "KB"},
    {"Total accounted", "KB"},
    {"memPoolAlloc calls", "number"},
    {"memPoolFree calls", "number"},
    {"Maximum number of file descriptors", "number"},
    {"Largest file desc currently in use", "number"},
    {"Number of file desc currently in use", "number"},
    {"Files queued for open", "number"},
    {"Available number of file descriptors", "number"},
    {"Reserved number of file descriptors", "number"},
    {"Store Disk files open", "number"},
    {"StoreEntries", "number"},
    {"StoreEntries with MemObjects", "number"},
    {"Hot Object Cache Items", "number"},
    {"on-disk objects", "number", "on disk objects"},
});

constexpr auto timed = std::to_array<std::string_view>(
    {"HTTP Requests (All)", "Cache Misses", "Cache Hits", "Near Hits", "DNS Lookups"});

// "HTTP Requests (All)" as part of a name: HTTP_Requests_All.
std::string name_of(std::string_view label) {
  std::string name;
  for (const char c : label) {
    if (c == '%') {
      name += "pct";
    } else if (c == ' ' || c == '-') {
      name += '_';
    } else if (!std::string_view("(),/").contains(c)) {
      name += c;
    }
  }
  return name;
}

// The number that a text begins with: "6.67%", "232 KB".
std::optional<double> first_number(std::string_view text) {
  const auto is_blank = [](char c) { return c == ' ' || c == '\t' || c == '\r'; };
  const auto is_part = [](char c) { return (c >= '0' && c <= '9') || c == '.' || c == '-'; };
  const auto begin = std::ranges::find_if_not(text, is_blank);
  return parse_double({begin, std::find_if_not(begin, text.end(), is_part)});
}

// A metric's final name, help and unit. They are built once, not for each scrape.
struct Named {
  std::string name;
  std::string help;
  std::string_view unit = {};
};
using NamedByLabel = std::unordered_map<std::string_view, Named>;

const NamedByLabel& named_counters() {
  static const NamedByLabel all = [] {
    NamedByLabel named;
    for (const Counter& counter : counters)
      named[counter.key] = {"squid_" + std::string(counter.name), std::string(counter.help)};
    return named;
  }();
  return all;
}

const NamedByLabel& named_lines() {
  static const NamedByLabel all = [] {
    NamedByLabel named;
    for (const Line& line : lines) {
      named[line.label] = {"squid_info_" + name_of(line.label),
                           std::string(line.help.empty() ? line.label : line.help), line.unit};
    }
    return named;
  }();
  return all;
}

void add_line(std::string_view label, std::string_view value, Metrics& out) {
  const auto found = named_lines().find(label);
  if (found == named_lines().end()) return;
  const auto& [name, help, unit] = found->second;
  // Averages look like "5min: 0.0%, 60min: 0.0%", while other values are a single number.
  if (!value.starts_with("5min:")) {
    if (const auto number = first_number(value))
      out.gauge(name, fmt::format("{} in {}", help, unit), {}, *number);
    return;
  }
  for (const std::string_view part : split(value, ',')) {
    const size_t colon = part.find(':');
    if (colon == part.npos) continue;
    const std::string_view span = trim(part.substr(0, colon));
    if (const auto number = first_number(part.substr(colon + 1))) {
      out.gauge(fmt::format("{}_{}", name, name_of(span)),
                fmt::format("{} {} in {}", help, span, unit), {}, *number);
    }
  }
}

}  // namespace

void add_counters(std::string_view page, Metrics& out) {
  for (const std::string_view line : split(page, '\n')) {
    const size_t equals = line.find('=');
    if (equals == line.npos) continue;
    const auto known = named_counters().find(trim(line.substr(0, equals)));
    if (known == named_counters().end()) continue;
    if (const auto value = first_number(line.substr(equals + 1)))
      out.counter(known->second.name, known->second.help, {}, *value);
  }
}

void add_information(std::string_view page, Metrics& out) {
  std::string_view version;
  std::string_view build;
  std::string_view service;
  for (const std::string_view raw : split(page, '\n')) {
    const std::string_view line = trim(raw);
    const size_t colon = line.find(':');
    if (colon == line.npos) {  // A line without a colon is like "56 StoreEntries with MemObjects".
      const size_t blank = line.find(' ');
      if (blank != line.npos) add_line(trim(line.substr(blank)), line.substr(0, blank), out);
      continue;
    }
    const std::string_view label = line.substr(0, colon);
    const std::string_view value = trim(line.substr(colon + 1));
    if (label == "Squid Object Cache") {
      version = value.substr(value.find(' ') + 1);  // The value is like "Version 5.7".
    } else if (label == "Build Info") {
      build = value;
    } else if (label == "Service Name") {
      service = value;
    } else {
      add_line(label, value, out);
    }
  }
  out.gauge(
      "squid_info_service", "Metrics as string from info on cache_object",
      {{"Squid_Object_Cache_Version", version}, {"Build_Info", build}, {"Service_Name", service}},
      1);
}

void add_service_times(std::string_view page, Metrics& out) {
  std::string_view what;
  std::string name;  // The current block's metric; empty if not exposed.
  for (std::string_view line : split(page, '\n')) {
    // A block begins like "HTTP Requests (All): 5% 0.00091 0.00091". Later lines have no title.
    const size_t colon = line.find(':');
    if (colon != line.npos) {
      what = trim(line.substr(0, colon));
      name = contains(timed, what) ? fmt::format("squid_{}_", name_of(what)) : "";
      line.remove_prefix(colon + 1);
    }
    const size_t percent = line.find('%');
    if (name.empty() || percent == line.npos) continue;
    const std::string_view rank = trim(line.substr(0, percent));
    const auto seconds = first_number(line.substr(percent + 1));
    const bool is_told = rank != "100" || what == "HTTP Requests (All)";
    if (is_told && seconds)
      out.gauge(name + std::string(rank), "Service Time Percentiles 5min", {}, *seconds);
  }
}

}  // namespace alloy::prometheus::exporter_squid
