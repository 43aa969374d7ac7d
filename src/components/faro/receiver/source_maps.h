// Finds the source maps of applications in files, at configured URLs, or beside their scripts. Both
// found and missing source maps are cached.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "components/faro/receiver/arguments.h"
#include "components/faro/receiver/source_map.h"
#include "components/shared/counted_names.h"
#include "net/http/client/http_client.h"
#include "wire/faro_payload.h"

namespace alloy::faro::receiver {

class SourceMaps {
 public:
  // This is the total size of the cache. Pages decide which source maps they need.
  static constexpr size_t cache_bytes_max = 256 << 20;

  struct Options {
    SourceMapsArguments arguments;
    std::shared_ptr<net::HttpClient> client;
    Clock& clock;
    MetricRegistry& metrics;
    Logger logger;
    AnyExecutor blocking;  // The executor for reading files and source maps.
    size_t kept_bytes_max = cache_bytes_max;
  };
  explicit SourceMaps(Options options) : options_(std::move(options)) {}

  // Maps the locations in a payload's stack traces to the original source, where a source map is
  // available.
  static Task<> resolve(std::shared_ptr<SourceMaps> self, std::span<wire::FaroException> exceptions,
                        std::string release, StopToken stop);
  // Drops cached source maps that haven't been used for a long time.
  void tidy();
  Duration tidy_interval() const {
    return std::max<Duration>(options_.arguments.cache->cleanup_check_interval, 1s);
  }

 private:
  using SourceMapPointer = std::shared_ptr<const SourceMap>;
  struct Entry {
    SourceMapPointer map;  // Null if no source map was found.
    bool is_ready = false;
    SteadyTime used_at;  // For failures, the time of the failure.
    std::vector<std::shared_ptr<Event>> waiting;
  };
  // The key is the script and the release.
  using Entries = std::map<std::string, Entry, std::less<>>;
  struct Found {
    std::string content;
    std::string url;  // The base URL of the source map's sources.
  };

  // Returns the source map, but only loads it if `loads_left` allows, and then decrements that.
  Task<SourceMapPointer> get(std::string script, std::string release, size_t* loads_left,
                             StopToken stop);
  // Returns the script's source map, or null if there is none or it can't be read.
  Task<SourceMapPointer> load_and_read(std::string script, std::string release, StopToken stop);
  Task<Result<std::optional<Found>>> load(std::string script, std::string release, StopToken stop);
  Task<Result<std::optional<Found>>> download(std::string script, StopToken stop);
  // Who chose a URL: the configuration's owner for `location` blocks, but any client for scripts.
  enum class Chooser : uint8_t { owner, anybody };
  Task<Result<std::string>> fetch(std::string url, Chooser chooser, StopToken stop);
  Task<std::optional<std::string>> read(std::string path, std::string script);
  bool is_expired(const Entry& entry) const;
  Entries::iterator forget(Entries::iterator known) REQUIRES(mutex_);
  // Evicts source maps until a new one of this size fits.
  void make_room(size_t bytes) REQUIRES(mutex_);
  void count_cached(const std::string& key, int change);
  std::string origin_of(std::string_view url);  // Returns the origin as a metric label.

  const Options options_;
  CountedNames<std::string> origins_{"(others)"};
  Mutex mutex_;
  Entries entries_ GUARDED_BY(mutex_);
  size_t kept_bytes_ GUARDED_BY(mutex_) = 0;  // The total size of the cached source maps.
};

// Returns the URL in the last source map comment of a script, or "".
std::string_view find_source_map_url(std::string_view script);
// Returns the content of a data: URL (RFC 2397).
Result<std::string> decode_data_url(std::string_view url);

}  // namespace alloy::faro::receiver
