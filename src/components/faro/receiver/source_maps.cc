#include "components/faro/receiver/source_maps.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/file.h"
#include "base/memory/memory_claim.h"
#include "base/text.h"
#include "components/faro/receiver/allowed_origins.h"
#include "net/url.h"
#include "text/base64.h"
#include "text/template/value.h"

namespace alloy::faro::receiver {
namespace {

constexpr size_t map_bytes_max = 64 << 20;
constexpr size_t entries_max = 1000;
constexpr size_t key_bytes_max = 8 << 10;
// Source maps beyond this limit are loaded for the next payload that needs them.
constexpr size_t loads_per_payload_max = 20;
constexpr size_t resolved_bytes_max = 32 << 20;
constexpr int hops_max = 10;

class ReleaseData final : public go_template::Data {
 public:
  explicit ReleaseData(std::string release) : release_(std::move(release)) {}
  bool find(std::string_view name, std::string_view& text) const override {
    if (name != "Release") return false;
    text = release_;
    return true;
  }
  std::map<std::string, go_template::Value> all() const override {
    return {{"Release", go_template::Value::text(release_)}};
  }

 private:
  const std::string release_;
};

bool is_url(std::string_view path) {
  return path.starts_with("http://") || path.starts_with("https://");
}

// Tells whether a text that anybody can send would end a path early, or lead elsewhere when a
// server unescapes it.
bool can_leave_place(std::string_view text, std::string_view location) {
  if (text.contains('\0')) return true;
  if (!is_url(location)) return false;
  const auto plain = net::unescape_query(text);
  return !plain || text.find_first_of("?#") != text.npos || plain->contains('\0') ||
         plain->contains('\\') || plain->contains("/../") || plain->starts_with("../") ||
         plain->ends_with("/..") || *plain == "..";
}

// The release becomes one part of a path, whatever its sender called it.
std::string as_path_part(std::string_view release) {
  std::string part;
  for (const char c : release)
    if (c != '/' && c != '\\' && !(c == '.' && part.empty())) part += c;
  return part;
}

// Returns the path of a script's source map in a location, or nothing if the script isn't from
// there.
std::optional<std::string> place_in(const SourceMapLocationArguments& location,
                                    std::string_view script, std::string_view release) {
  if (script.empty() || script.ends_with('/') || !script.starts_with(location.minified_path_prefix))
    return std::nullopt;
  std::string path;
  if (!location.path.execute(ReleaseData(as_path_part(release)), path)) return std::nullopt;
  while (path.ends_with('/')) path.pop_back();
  const std::string_view rest =
      script.substr(0, script.find('?')).substr(location.minified_path_prefix.size());
  std::string below;
  for (const std::string_view part : split(rest, '/'))
    if (!part.empty() && part != "." && part != "..") below.append("/").append(part);
  const std::string named = as_path_part(release);
  if (can_leave_place(below, path) || (path.contains(named) && can_leave_place(named, path)))
    return std::nullopt;
  return path + below + ".map";
}

}  // namespace

std::string_view find_source_map_url(std::string_view script) {
  script = trim(script);
  const size_t line = script.rfind('\n');
  const std::string_view last = line == std::string_view::npos ? script : script.substr(line + 1);
  for (const char* name : {"sourceMappingURL=", "sourceURL="}) {
    const size_t at = last.rfind(name);
    if (at == std::string_view::npos || at < 4) continue;
    const std::string_view mark = last.substr(at - 4, 3);
    if (mark != "//#" && mark != "//@") continue;
    const std::string_view url = trim(last.substr(at + std::string_view(name).size()));
    if (url.find_first_of(" \t") == std::string_view::npos) return url;
  }
  return {};
}

Result<std::string> decode_data_url(std::string_view url) {
  const size_t comma = url.find(',');
  if (!url.starts_with("data:") || comma == std::string_view::npos)
    return fail("no data URL", ErrorKind::invalid);
  const std::string_view data = url.substr(comma + 1);
  if (url.substr(0, comma).ends_with(";base64"))
    return decode_base64(data, Base64Alphabet::standard);
  std::string kept;  // In a data URL, "+" doesn't stand for a space.
  for (const char c : data) c == '+' ? kept += "%2B" : kept += c;
  return net::unescape_query(kept);
}

std::string SourceMaps::origin_of(std::string_view url) {
  const auto parsed = net::parse_url(url);
  return parsed ? origins_.of(fmt::format("{}://{}", parsed->scheme, parsed->host)) : "?";
}

Task<std::optional<std::string>> SourceMaps::read(std::string path, std::string script) {
  auto content = co_await run_blocking(
      options_.blocking, [path = std::move(path)] { return read_file(path, map_bytes_max); });
  const bool is_missing = !content && content.error().kind() == ErrorKind::not_found;
  const char* status = content ? "ok" : is_missing ? "not_found" : "error";
  options_.metrics
      .counter("faro_receiver_sourcemap_file_reads_total",
               "source map file reads from file system, by origin and status",
               {{"origin", origin_of(script)}, {"status", status}})
      .add();
  if (!content) co_return std::nullopt;
  co_return *std::move(content);
}

Task<Result<std::string>> SourceMaps::fetch(std::string url, Chooser chooser, StopToken stop) {
  const SourceMapsArguments& arguments = options_.arguments;
  net::Request request{
      .url = url, .timeout = arguments.download_timeout, .body_size_max = map_bytes_max};
  Result<net::Response> response;
  for (int hops = 0; hops < hops_max; ++hops) {
    if (chooser == Chooser::anybody) {
      CO_TRY(co_await check_download(arguments.download_from_origins, &request,
                                     options_.client.get(), options_.blocking, stop));
    }
    response = co_await options_.client->fetch(request, stop);
    if (!response || response->status / 100 != 3 || !response->headers.contains("Location")) break;
    CO_TRY(const auto base, net::parse_url(request.url));
    CO_TRY(const auto next, net::resolve_url(base, response->headers.get("Location")));
    request.url = next.to_string();
    request.address.clear();
  }
  options_.metrics
      .counter("faro_receiver_sourcemap_downloads_total", "downloads by the source map service",
               {{"http_status", response ? fmt::format("{}", response->status) : "?"},
                {"origin", origin_of(url)}})
      .add();
  if (!response) co_return fail(response.error().message());
  if (response->status != 200)
    co_return fail(fmt::format("unexpected status {}", response->status));
  co_return std::move(response->body);
}

Task<Result<std::optional<SourceMaps::Found>>> SourceMaps::download(std::string script,
                                                                    StopToken stop) {
  CO_TRY(const std::string content, co_await fetch(script, Chooser::anybody, stop));
  const std::string url(find_source_map_url(content));
  if (url.empty()) co_return std::nullopt;
  if (url.starts_with("data:")) {
    CO_TRY(auto data, decode_data_url(url));
    co_return Found{.content = std::move(data), .url = script + ".map"};
  }
  CO_TRY(const auto base, net::parse_url(script));
  CO_TRY(const auto resolved, net::resolve_url(base, url));
  Found found{.content = {}, .url = resolved.to_string()};
  CO_TRY(found.content, co_await fetch(found.url, Chooser::anybody, std::move(stop)));
  co_return found;
}

Task<Result<std::optional<SourceMaps::Found>>> SourceMaps::load(std::string script,
                                                                std::string release,
                                                                StopToken stop) {
  std::vector<std::string> remote;
  for (const SourceMapLocationArguments& location : options_.arguments.locations) {
    const auto place = place_in(location, script, release);
    if (!place) continue;
    if (is_url(*place)) {
      remote.push_back(*place);
    } else if (auto content = co_await read(*place, script)) {
      co_return Found{.content = *std::move(content), .url = script};
    }
  }
  for (const std::string& url : remote)
    if (auto content = co_await fetch(url, Chooser::owner, stop))
      co_return Found{.content = *std::move(content), .url = script};
  const bool may_download =
      options_.arguments.download && is_url(script) &&
      std::ranges::any_of(options_.arguments.download_from_origins, [&](const std::string& origin) {
        return is_from_origin(origin, script);
      });
  if (!may_download) co_return std::nullopt;
  co_return co_await download(std::move(script), std::move(stop));
}

bool SourceMaps::is_expired(const Entry& entry) const {
  const SourceMapCacheArguments& cache = *options_.arguments.cache;
  if (!entry.is_ready) return false;
  const Duration age = options_.clock.steady() - entry.used_at;
  return age > (entry.map ? cache.ttl : cache.error_cleanup_interval);
}

void SourceMaps::count_cached(const std::string& key, int change) {
  options_.metrics
      .gauge("faro_receiver_sourcemap_cache_size",
             "number of items in source map cache, per origin",
             {{"origin", origin_of(key.substr(0, key.rfind(' ')))}})
      .add(change);
}

void SourceMaps::tidy() {
  const MutexLock lock(mutex_);
  for (auto each = entries_.begin(); each != entries_.end();)
    each = is_expired(each->second) ? forget(each) : std::next(each);
}

SourceMaps::Entries::iterator SourceMaps::forget(Entries::iterator known) {
  if (known->second.map) {
    count_cached(known->first, -1);
    kept_bytes_ -= known->second.map->size_bytes();
  }
  return entries_.erase(known);
}

// Removes the least recently used source maps until a new one of this size fits.
void SourceMaps::make_room(size_t bytes) {
  while (entries_.size() >= entries_max || kept_bytes_ + bytes > options_.kept_bytes_max) {
    auto oldest = entries_.end();
    for (auto each = entries_.begin(); each != entries_.end(); ++each) {
      if (!each->second.is_ready) continue;
      if (oldest == entries_.end() || each->second.used_at < oldest->second.used_at) oldest = each;
    }
    if (oldest == entries_.end()) return;
    forget(oldest);
  }
}

Task<SourceMaps::SourceMapPointer> SourceMaps::load_and_read(std::string script,
                                                             std::string release, StopToken stop) {
  auto found = co_await load(script, release, std::move(stop));
  if (!found)
    options_.logger.debug("failed to get source map", {{"url", script}, {"err", found.error()}});
  if (!found || !*found) co_return nullptr;
  // Parsing a large source map takes a second.
  auto parsed = co_await run_blocking(options_.blocking, [&found] {
    return SourceMap::parse((*found)->content, std::move((*found)->url));
  });
  if (parsed) co_return std::make_shared<const SourceMap>(*std::move(parsed));
  options_.logger.debug("failed to parse source map",
                        {{"url", script}, {"release", release}, {"err", parsed.error()}});
  co_return nullptr;
}

// If the source map is already being loaded, the caller waits for it.
Task<SourceMaps::SourceMapPointer> SourceMaps::get(std::string script, std::string release,
                                                   size_t* loads_left, StopToken stop) {
  const std::string key = fmt::format("{} {}", script, release);
  if (key.size() > key_bytes_max) co_return nullptr;
  MemoryClaim::forbid_interruption();  // Others would wait forever for an unfinished entry.
  while (true) {
    const auto ready = std::make_shared<Event>();
    {
      const MutexLock lock(mutex_);
      const auto known = entries_.find(key);
      if (known != entries_.end() && is_expired(known->second)) forget(known);
      if (!entries_.contains(key)) {
        if (*loads_left == 0) co_return nullptr;
        --*loads_left;
        make_room(0);
        entries_.emplace(key, Entry{.used_at = options_.clock.steady()});
        break;
      }
      if (known->second.is_ready) {
        if (known->second.map) known->second.used_at = options_.clock.steady();
        co_return known->second.map;
      }
      known->second.waiting.push_back(ready);
    }
    if (co_await ready->wait(stop) == Wake::stopped) co_return nullptr;
  }
  const SourceMapPointer map = co_await load_and_read(script, release, stop);
  const MutexLock lock(mutex_);
  Entry& entry = entries_[key];
  for (const auto& waiting : std::exchange(entry.waiting, {})) waiting->notify();
  // A load that was cancelled, as by a closed page, must not be cached as a missing source map.
  if (!map && stop.stop_requested()) {
    entries_.erase(key);
    co_return nullptr;
  }
  // A source map larger than the whole cache is used once, and then counts as missing.
  if (const size_t bytes = map ? map->size_bytes() : 0;
      bytes > 0 && bytes <= options_.kept_bytes_max) {
    make_room(bytes);
    entry.map = map;
    kept_bytes_ += bytes;
    count_cached(key, 1);
  }
  entry.used_at = options_.clock.steady();
  entry.is_ready = true;
  co_return map;
}

Task<> SourceMaps::resolve(std::shared_ptr<SourceMaps> self,
                           std::span<wire::FaroException> exceptions, std::string release,
                           StopToken stop) {
  size_t loads_left = loads_per_payload_max;
  size_t copied_bytes = 0;
  for (wire::FaroException& exception : exceptions) {
    if (!exception.stack_trace) continue;
    for (wire::FaroFrame& frame : *exception.stack_trace) {
      copied_bytes += release.size();
      if (copied_bytes > resolved_bytes_max) co_return;
      const SourceMapPointer map = co_await self->get(frame.filename, release, &loads_left, stop);
      const auto place = map ? map->find(frame.line, frame.column) : std::nullopt;
      if (!place) continue;
      copied_bytes += place->function.size() + place->file.size();
      frame = {.function = place->function.empty() ? "?" : place->function,
               .module = {},
               .filename = place->file,
               .line = place->line,
               .column = place->column};
    }
  }
}

}  // namespace alloy::faro::receiver
