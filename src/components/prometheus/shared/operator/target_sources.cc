#include "components/prometheus/shared/operator/target_sources.h"

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "components/shared/kubernetes/target_watch.h"
#include "components/shared/target_group_text.h"
#include "services/identity.h"

namespace alloy::prometheus::operators {

struct TargetSources::Source {
  HttpTargets listed;  // Only used if the targets come from a URL.
  std::unique_ptr<net::HttpClient> http;
  StopSource stop;
  bool has_ended = false;
  bool is_known = false;
  std::atomic<bool> is_forbidden = false;
  std::map<std::string, std::vector<Target>> groups;
  size_t target_count = 0;
  std::set<std::string> changed;  // The groups that the jobs haven't seen yet.
};

std::vector<SourceKey> sources_of(const ScrapeJob& job) {
  std::vector<SourceKey> keys;
  if (job.kubernetes) {
    SourceKey key{.role = job.kubernetes->role,
                  .name_space = {},
                  .attaches_nodes = job.kubernetes->attaches_nodes,
                  .listed_by = {}};
    if (job.kubernetes->namespaces.empty()) keys.push_back(key);
    for (const std::string& name : job.kubernetes->namespaces) {
      key.name_space = name;
      keys.push_back(key);
    }
  }
  if (job.listed)
    keys.push_back({.role = {}, .name_space = {}, .attaches_nodes = false, .listed_by = job.name});
  return keys;
}

TargetSources::TargetSources(const Options& options, std::shared_ptr<kubernetes::ApiClient> client,
                             kubernetes::ApiHealth& health, std::function<void()> on_change)
    : options_(options),
      client_(std::move(client)),
      health_(health),
      on_change_(std::move(on_change)),
      tasks_(options.strand, TaskGroup::Strands::shared) {}

TargetSources::~TargetSources() = default;

void TargetSources::update(const std::vector<ScrapeJob>& jobs) {
  drop_ended();
  std::map<SourceKey, const ScrapeJob*> wanted;
  for (const ScrapeJob& job : jobs)
    for (SourceKey& key : sources_of(job)) wanted.emplace(std::move(key), &job);
  for (auto& [key, source] : sources_) {
    const auto found = wanted.find(key);
    const bool is_same =
        found != wanted.end() && (key.listed_by.empty() || found->second->listed == source->listed);
    if (is_same) continue;
    source->stop.request_stop();
    ending_.push_back(std::move(source));
  }
  std::erase_if(sources_, [](const auto& entry) { return entry.second == nullptr; });
  for (const auto& [key, job] : wanted)
    if (!sources_.contains(key)) start(key, *job);
  std::map<std::string, KnownJob> before = std::exchange(jobs_, {});
  for (const ScrapeJob& job : jobs) {
    auto known = before.extract(job.name);
    if (known && known.mapped().job == job) {
      jobs_.insert(std::move(known));
    } else {
      jobs_.emplace(job.name, KnownJob{job, sources_of(job), JobTargets(job)});
    }
  }
}

void TargetSources::drop_ended() {
  std::erase_if(ending_, [](const auto& source) { return source->has_ended; });
}

void TargetSources::start(const SourceKey& key, const ScrapeJob& job) {
  auto& source = sources_[key];
  source = std::make_unique<Source>();
  if (key.listed_by.empty()) {
    tasks_.spawn(watch(source.get(), key));
  } else {
    source->listed = *job.listed;
    tasks_.spawn(poll(source.get(), *job.listed));
  }
}

// Stores changed groups, and removes those without targets.
void TargetSources::put_groups(Source& source, std::vector<discovery::TargetGroup> groups) {
  const bool was_known = std::exchange(source.is_known, true);
  for (discovery::TargetGroup& group : groups) {
    std::vector<Target>& known = source.groups[group.source];
    if (known != group.targets) source.changed.insert(group.source);
    source.target_count = source.target_count - known.size() + group.targets.size();
    known = std::move(group.targets);
    if (known.empty()) source.groups.erase(group.source);
  }
  if (!was_known || !source.changed.empty()) on_change_();
}

std::vector<TargetSources::JobNews> TargetSources::take_news(Wanted wanted) {
  std::vector<JobNews> all;
  // A new job relabels all targets of its sources, while the running scrapes wait for this strand.
  constexpr size_t new_targets_per_turn = 20'000;
  size_t new_targets = 0;
  has_waiting_jobs_ = false;
  for (auto& [name, known] : jobs_) {
    const bool is_new = !known.has_seen_all;
    if (is_new && new_targets >= new_targets_per_turn) {
      has_waiting_jobs_ = true;
    } else if (auto news = news_of(known, wanted)) {
      if (is_new) new_targets += news->discovered;
      all.push_back(*std::move(news));
    }
  }
  for (auto& [key, source] : sources_) source->changed.clear();
  return all;
}

std::optional<TargetSources::JobNews> TargetSources::news_of(KnownJob& known, Wanted wanted) {
  const auto is_read = [this](const SourceKey& key) { return sources_.at(key)->is_known; };
  // A namespace that may not be read holds up no other.
  const bool has_any = std::ranges::any_of(known.sources, is_read);
  for (const SourceKey& key : known.sources)
    if (!is_read(key) && !(has_any && sources_.at(key)->is_forbidden)) return std::nullopt;
  JobNews news{.job = known.job.name, .discovered = known.targets.static_count()};
  const bool is_new = !std::exchange(known.has_seen_all, true);
  bool has_changed = is_new || wanted == Wanted::all;
  for (size_t i = 0; i < known.sources.size(); ++i) {
    const Source& source = *sources_.at(known.sources[i]);
    news.discovered += source.target_count;
    if (is_new) {
      for (const auto& [name, targets] : source.groups) known.targets.put(i, name, targets);
      continue;
    }
    for (const std::string& name : source.changed) {
      const auto group = source.groups.find(name);
      has_changed |= known.targets.put(
          i, name, group == source.groups.end() ? std::span<const Target>() : group->second);
    }
  }
  if (has_changed) news.kept = known.targets.list();
  return news;
}

Task<> TargetSources::watch(Source* source, SourceKey key) {
  const discovery::kubernetes::Role* role = discovery::kubernetes::find_role(key.role);
  ASSERT(role != nullptr);
  discovery::kubernetes::TargetWatch watch(
      {.executor = options_.executor.any(),
       .client = client_->http(),
       .url = client_->url(),
       .role = *role,
       .namespaces = {key.name_space},
       .attachments = {.node = key.attaches_nodes, .name_space = false},
       .selectors_of = nullptr,
       .clock = options_.clock,
       .on_groups =
           [this, source](std::vector<discovery::TargetGroup> groups) {
             put_groups(*source, std::move(groups));
           },
       .on_changes = nullptr,
       .on_failure =
           [this, source](const kubernetes::ObjectType& type, const Error& error) {
             if (error.kind() == ErrorKind::invalid && !source->is_forbidden.exchange(true))
               on_change_();
             options_.logger.warn("failed to list or watch objects",
                                  {{"resource", type.plural}, {"err", error}});
           },
       .health = &health_,
       .logger = options_.logger});
  co_await watch.run(source->stop.get_token());
  source->has_ended = true;
}

Task<> TargetSources::poll(Source* source, HttpTargets targets) {
  const StopToken stop = source->stop.get_token();
  while (!stop.stop_requested()) {
    auto groups = co_await ask(source, &targets);
    if (stop.stop_requested()) break;
    if (groups) {
      // The targets of a URL form one group, because they always arrive as a whole.
      discovery::TargetGroup all;
      for (discovery::TargetGroup& group : *groups)
        std::ranges::move(group.targets, std::back_inserter(all.targets));
      put_groups(*source, {std::move(all)});
    } else {
      options_.logger.error("Unable to refresh target groups", {{"err", groups.error()}});
    }
    co_await options_.clock.sleep(targets.refresh_interval, stop);
  }
  source->has_ended = true;
}

Task<Result<std::vector<discovery::TargetGroup>>> TargetSources::ask(Source* source,
                                                                     const HttpTargets* targets) {
  if (source->http == nullptr) {
    HttpClientArguments arguments = targets->http;
    CO_TRY(arguments.validate());
    const auto* identity = options_.services.find<Identity>();
    CO_TRY(source->http,
           net::HttpClient::create(
               options_.executor.any(),
               arguments.options(identity != nullptr ? identity->user_agent : "Alloy")));
  }
  net::Request request{.url = targets->url, .timeout = targets->refresh_interval};
  request.headers.add("Accept", "application/json");
  request.headers.add(
      "X-Prometheus-Refresh-Interval-Seconds",
      format_double(std::chrono::duration<double>(targets->refresh_interval).count()));
  CO_TRY(const auto response,
         co_await source->http->fetch(std::move(request), source->stop.get_token()));
  if (response.status != 200)
    co_return fail(fmt::format("server returned HTTP status {}", response.status_line));
  co_return discovery::read_json_groups(
      response.body, {.label = "__meta_url", .value = hide_url_credentials(targets->url)});
}

Task<> TargetSources::close() {
  for (auto& [key, source] : sources_) source->stop.request_stop();
  for (auto& source : ending_) source->stop.request_stop();
  co_await tasks_.join();
}

}  // namespace alloy::prometheus::operators
