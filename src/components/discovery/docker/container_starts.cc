#include "components/discovery/docker/container_starts.h"

#include <algorithm>

#include "base/text.h"
#include "base/time/time_text.h"

namespace alloy::discovery::docker {
namespace {

// Beyond these, a search takes the place of the events.
constexpr size_t event_bytes_max = 1 << 20;
constexpr size_t ids_max = 10'000;

}  // namespace

void ContainerStarts::take_events(std::string& text) {
  const size_t size = text.rfind('\n') + 1;
  for (const std::string_view line : split(std::string_view(text).substr(0, size), '\n')) {
    const auto event = JsonDocument::parse(line);
    if (!event || event->root()["Action"].text() != "start") continue;
    ids.emplace(event->root()["Actor"]["ID"].text());
    latest_ns = event->root()["timeNano"].integer();
  }
  text.erase(0, size);
  if (text.size() <= event_bytes_max && ids.size() <= ids_max) return;
  text.clear();
  *this = {.lacks_events = true};
}

Task<> ContainerStarts::search(DockerEngine* engine, JsonNode list, std::optional<int64_t> after_ns,
                               StopToken stop) {
  constexpr int64_t second_ns = Duration(1s).count();
  if (!latest_ns) latest_ns = after_ns.value_or(0);
  for (const JsonNode& container : list.elements()) {
    if (container["State"].text() == "created" || stop.stop_requested()) continue;
    const std::string id(container["Id"].text());
    const auto about = co_await engine->get("/containers/" + id + "/json", stop);
    const auto started =
        about ? parse_rfc3339(about->root()["State"]["StartedAt"].text()) : std::nullopt;
    // The engine may fail for good on a damaged container, which must not hold up the others.
    const auto created = std::clamp<int64_t>(container["Created"].integer(), 0, UINT32_MAX);
    const int64_t started_ns = started ? started->time_since_epoch().count() : created * second_ns;
    if (after_ns && started_ns > *after_ns) ids.insert(id);
    latest_ns = std::max(*latest_ns, started_ns);
  }
}

}  // namespace alloy::discovery::docker
