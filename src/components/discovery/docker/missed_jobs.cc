#include "components/discovery/docker/missed_jobs.h"

#include <charconv>

#include <fmt/format.h>

#include "base/system/private_storage.h"
#include "base/text.h"

namespace alloy::discovery::docker {
namespace {

constexpr size_t event_bytes_max = 1 << 20;
// The log source is given this much time to store a new target's position.
constexpr Duration save_pause = 250ms;
constexpr int64_t still_target_ns = INT64_MAX;
// Former targets are forgotten after this time even if the engine sends no events.
constexpr Duration former_target_age_max = 1h;

PositionKey events_key() { return {"cursor-events", "{}"}; }
PositionKey targets_key() { return {"cursor-targets", "{}"}; }

}  // namespace

Task<> MissedJobs::open() {
  latest_ns_ = context_.clock.wall().time_since_epoch().count();
  const auto open_file = [this]() -> Result<std::unique_ptr<PositionsFile>> {
    TRY(make_private_folder(context_.data_path));
    return PositionsFile::open(context_.data_path + "/positions.yml", nullptr);
  };
  auto stored = co_await run_blocking(context_.executor.blocking(), open_file);
  if (!stored) {
    context_.logger.warn("jobs that end during a stop can't be counted", {{"err", stored.error()}});
    co_return;
  }
  stored_ = *std::move(stored);
  if (const auto text = stored_->get(events_key()))
    std::from_chars(text->data(), text->data() + text->size(), latest_ns_);
  const std::string targets = stored_->get(targets_key()).value_or("");
  for (const std::string_view entry : split(targets, ' '))
    if (const size_t equals = entry.find('='); equals != entry.npos)
      std::from_chars(entry.data() + equals + 1, entry.data() + entry.size(),
                      target_until_ns_[std::string(entry.substr(0, equals))]);
}

Task<> MissedJobs::run(StopToken stop) {
  for (bool is_last = false; stored_;) {
    std::string targets;
    for (const auto& [id, until_ns] : target_until_ns_)
      targets += fmt::format("{}={} ", id, until_ns);
    stored_->put(events_key(), std::to_string(latest_ns_));
    stored_->put(targets_key(), std::move(targets));
    const auto saved =
        co_await run_blocking(context_.executor.blocking(), [this] { return stored_->save(); });
    if (!saved) context_.logger.error("error writing positions file", {{"error", saved.error()}});
    if (is_last) break;
    co_await changed_.wait(stop);
    co_await context_.clock.sleep(save_pause, stop);
    is_last = stop.stop_requested();
  }
}

void MissedJobs::note_targets(const std::set<std::string>& ids) {
  const int64_t now_ns = context_.clock.wall().time_since_epoch().count();
  const int64_t settled_ns = std::max(latest_ns_, now_ns - former_target_age_max.count());
  std::erase_if(target_until_ns_, [&](const auto& each) { return each.second < settled_ns; });
  for (auto& [id, until_ns] : target_until_ns_)
    if (!ids.contains(id)) until_ns = std::min(until_ns, now_ns);
  for (const std::string& id : ids) target_until_ns_[id] = still_target_ns;
  changed_.notify();
}

std::string MissedJobs::begin_answer() {
  constexpr int64_t second_ns = 1'000'000'000;
  unfinished_.clear();
  return fmt::format("{}.{:09}", latest_ns_ / second_ns, latest_ns_ % second_ns);
}

std::vector<MissedJobs::Start> MissedJobs::read(std::string_view bytes) {
  std::vector<Start> starts;
  unfinished_ += bytes;
  const size_t end = unfinished_.rfind('\n') + 1;
  for (const std::string_view line : split(std::string_view(unfinished_).substr(0, end), '\n')) {
    const auto document = JsonDocument::parse(line);
    if (!document) continue;
    const JsonNode event = document->root();
    const int64_t time_ns = event["timeNano"].integer();
    // A new event stream repeats the last known event first.
    if (time_ns <= 0 || std::exchange(latest_ns_, time_ns) == time_ns) continue;
    changed_.notify();
    if (event["Action"].text() != "start") continue;
    Start start{.id = std::string(event["Actor"]["ID"].text()),
                .name = std::string(event["Actor"]["Attributes"]["name"].text())};
    const auto target = target_until_ns_.find(start.id);
    if (target == target_until_ns_.end() || target->second < time_ns)
      starts.push_back(std::move(start));
  }
  unfinished_.erase(0, unfinished_.size() - end > event_bytes_max ? unfinished_.npos : end);
  return starts;
}

Task<> MissedJobs::count_if_ended(DockerEngine* engine, Start start, StopToken stop) {
  const auto about = co_await engine->get(fmt::format("/containers/{}/json", start.id), stop);
  if (about ? about->root()["State"]["Running"].boolean()
            : about.error().kind() != ErrorKind::not_found)
    co_return;
  context_.metrics
      .counter("discovery_docker_missed_containers_total",
               "Number of containers that had ended before they could become targets.")
      .add();
  context_.logger.warn("a container has ended before it was found, so its log isn't read",
                       {{"container", "docker/" + start.id}, {"name", start.name}});
}

}  // namespace alloy::discovery::docker
