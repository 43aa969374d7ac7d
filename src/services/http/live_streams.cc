#include "services/http/live_streams.h"

#include <charconv>
#include <deque>
#include <list>
#include <random>
#include <set>

#include <fmt/format.h>

#include "base/memory/memory_allowance.h"
#include "base/mutex.h"
#include "base/text.h"
#include "services/stop_either.h"

namespace alloy {
namespace {

using net::ServerRequest;
using net::ServerResponse;
using Writer = std::shared_ptr<net::BodyWriter>;

constexpr std::string_view separator = "|;|";
constexpr size_t records_max = 1000;
constexpr size_t flushed_bytes_max = 4 << 20;
constexpr size_t waiting_records_bytes_max = 32 << 20;
constexpr Duration flush_interval = 1s;

// Returns the directory that contains the component or module with this id.
const ComponentDirectory* directory_of(const LiveStreams& streams, std::string_view id) {
  const bool is_remote = id == "remotecfg" || id.starts_with("remotecfg/");
  return is_remote ? streams.remote_components() : streams.components();
}

// The records of one stream between two flushes. What does not fit is dropped.
struct Records {
  struct Piece {
    std::string text;
    std::list<MemoryAllowance::Share> shares;  // Each record's memory reservation, until written.
  };

  explicit Records(std::shared_ptr<MemoryAllowance> of_all) : allowance(std::move(of_all)) {}

  const std::shared_ptr<MemoryAllowance> allowance;  // Shared by all streams.
  Mutex mutex;
  Piece piece GUARDED_BY(mutex);
  std::minstd_rand random GUARDED_BY(mutex){std::random_device()()};

  void add(const LiveData& data, double probability) {
    MutexLock lock(mutex);
    for (const std::string& record : data.records) {
      if (piece.shares.size() >= records_max || piece.text.size() >= flushed_bytes_max) return;
      if (probability < 1 && std::generate_canonical<double, 32>(random) >= probability) continue;
      if (piece.shares.emplace_back().resize(*allowance, record.size() + separator.size()))
        (piece.text += record) += separator;
      else
        piece.shares.pop_back();
    }
  }
  Piece take() {
    MutexLock lock(mutex);
    return std::exchange(piece, {});
  }
};

Task<Result<>> stream_records(std::shared_ptr<Records> records, std::shared_ptr<void> watch,
                              StopToken hung_up, StopToken closing, Writer writer) {
  const EitherStop stop(hung_up, closing);
  while (co_await sleep_for(flush_interval, stop.token()) == Wake::elapsed) {
    Records::Piece piece = records->take();
    if (piece.text.empty()) continue;
    CO_TRY(co_await writer->write(std::move(piece.text)));
  }
  watch.reset();
  co_return Result<>();
}

ServerResponse debug_response(const LiveStreams& streams, std::string_view id,
                              const ServerRequest& request,
                              std::shared_ptr<MemoryAllowance> allowance) {
  if (!streams.debugging.is_enabled())
    return net::text_response(500,
                              "the live debugging service is disabled. Check the documentation to "
                              "find out how to enable it");
  const ComponentDirectory* directory = directory_of(streams, id);
  const auto component = directory ? directory->find_component(id) : std::nullopt;
  if (!component) return net::text_response(500, "component not found");
  if (!component->supports_live_debugging)
    return net::text_response(500, fmt::format("the component {} does not support live debugging",
                                               quote(component->name)));
  double probability = 1;
  if (const auto text = query_parameter(request.query, "sampleProb")) {
    const char* end = text->data() + text->size();
    const auto [at, error] = std::from_chars(text->data(), end, probability);
    if (error != std::errc() || at != end || !(probability >= 0 && probability <= 1))
      return net::text_response(400, "Invalid sample probability");
  }
  ServerResponse response;
  if (request.method == "HEAD") return response;
  const auto records = std::make_shared<Records>(std::move(allowance));
  LiveDebugging* debugging = &streams.debugging;
  auto watch = debugging->watch(id, LiveInterest::records, [=](const LiveData& data) {
    if (debugging->is_enabled()) records->add(data, probability);
  });
  response.stream = [=, stop = request.stop, closing = streams.closing](Writer writer) {
    return stream_records(records, watch, stop, closing, std::move(writer));
  };
  return response;
}

// The data that flowed through the components of a module within one window.
struct Flows {
  struct Flow {
    uint64_t count = 0;
    std::set<std::string> targets;
  };
  Mutex mutex;
  std::map<std::pair<std::string, LiveDataType>, Flow> flows GUARDED_BY(mutex);

  void add(const std::string& component, const LiveData& data) {
    MutexLock lock(mutex);
    Flow& flow = flows[{component, data.type}];
    flow.count += data.count;
    flow.targets.insert(data.targets.begin(), data.targets.end());
  }

  // Returns the JSON of the time window that has just ended, and resets the counts.
  std::string take(Duration window) {
    MutexLock lock(mutex);
    const double seconds = std::chrono::duration<double>(window).count();
    std::string out = "[";
    for (const auto& [key, flow] : std::exchange(flows, {})) {
      if (out.size() > 1) out += ',';
      out += "{\"componentID\":";
      append_json_string(out, key.first);
      out += ",\"targetComponentIDs\":";
      if (flow.targets.empty()) {
        out += "null";
      } else {
        char before = '[';
        for (const auto& target : flow.targets) {
          out += std::exchange(before, ',');
          append_json_string(out, target);
        }
        out += ']';
      }
      out += fmt::format(",\"type\":\"{}\",\"rate\":{}}}", name_of(key.second),
                         static_cast<double>(flow.count) / seconds);
    }
    return out + "]";
  }
};

Task<Result<>> stream_flows(std::shared_ptr<Flows> flows,
                            std::vector<std::shared_ptr<void>> watches, Duration window,
                            StopToken hung_up, StopToken closing, Writer writer) {
  const EitherStop stop(hung_up, closing);
  while (co_await sleep_for(window, stop.token()) == Wake::elapsed)
    CO_TRY(co_await writer->write(flows->take(window) + std::string(separator)));
  watches.clear();
  co_return Result<>();
}

ServerResponse graph_response(const LiveStreams& streams, std::string_view module_id,
                              const ServerRequest& request) {
  const ComponentDirectory* directory = directory_of(streams, module_id);
  if (directory == nullptr) return net::text_response(500, "module not found");
  const auto components = directory->list_components(module_id);
  if (!components) return net::text_response(500, components.error().message());
  int64_t seconds = 5;
  if (const auto text = query_parameter(request.query, "window")) {
    const char* end = text->data() + text->size();
    const auto [at, error] = std::from_chars(text->data(), end, seconds);
    if (error != std::errc() || at != end || seconds < 1 || seconds > 60)
      return net::text_response(400, "Invalid window: must be an integer between 1 and 60");
  }
  ServerResponse response = plain_text(200, "");
  if (request.method == "HEAD") return response;
  const auto flows = std::make_shared<Flows>();
  std::vector<std::shared_ptr<void>> watches;
  for (const ComponentInfo& component : *components) {
    if (!component.supports_live_debugging) continue;
    watches.push_back(streams.debugging.watch(
        component.global_id(), LiveInterest::counts,
        [flows, id = component.local_id](const LiveData& data) { flows->add(id, data); }));
  }
  response.stream = [=, window = Duration(std::chrono::seconds(seconds)), stop = request.stop,
                     closing = streams.closing](Writer writer) {
    return stream_flows(flows, watches, window, stop, closing, std::move(writer));
  };
  return response;
}

}  // namespace

void LiveStreams::add_routes(HttpRouter& router, const std::string& api) const {
  const std::string debug = api + "debug/";
  const auto allowance = std::make_shared<MemoryAllowance>(waiting_records_bytes_max);
  router.add_prefix(debug, [streams = *this, debug, allowance](ServerRequest request) {
    const std::string id = request.path.substr(debug.size());
    return ready(id.empty() ? page_not_found() : debug_response(streams, id, request, allowance));
  });
  const std::string graph = api + "graph";
  router.add(graph, [streams = *this](ServerRequest request) {
    return ready(graph_response(streams, "", request));
  });
  router.add_prefix(graph + "/", [streams = *this, graph](ServerRequest request) {
    const std::string id = request.path.substr(graph.size() + 1);
    return ready(id.empty() ? page_not_found() : graph_response(streams, id, request));
  });
}

}  // namespace alloy
