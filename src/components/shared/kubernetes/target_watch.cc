#include "components/shared/kubernetes/target_watch.h"

#include <algorithm>

namespace alloy::discovery::kubernetes {

TargetWatch::TargetWatch(Options options)
    : options_(std::move(options)), stores_(options_.role, options_.attachments) {
  const Role& role = options_.role;
  stores_.keep_places(std::move(options_.former_sources));
  follow(*role.type);
  if (role.needs_pods_and_services) {
    follow(service_type);
    follow(pod_type);
  }
  if (options_.attachments.node && role.type != &node_type && role.type != &service_type &&
      role.type != &ingress_type)
    follow(node_type);
  if (options_.attachments.name_space && role.type != &node_type) follow(namespace_type);
}

void TargetWatch::follow(const ObjectType& type) {
  if (!type.is_namespaced) {
    followed_.push_back({&type, ""});
    return;
  }
  for (const std::string& name : options_.namespaces) followed_.push_back({&type, name});
}

Informer TargetWatch::make_informer(size_t index) {
  const Followed& followed = followed_[index];
  return Informer(
      {.client = options_.client,
       .url = options_.url,
       .type = *followed.type,
       .name_space = followed.name_space,
       .selectors = options_.selectors_of ? options_.selectors_of(*followed.type) : Selectors{},
       .clock = options_.clock,
       .on_changes = [this,
                      index](ObjectChanges changes) { add_news({index, std::move(changes)}); },
       .on_failure =
           [this, index, type = followed.type](const Error& error) {
             options_.on_failure(*type, error);
             if (error.kind() == ErrorKind::invalid) add_news({index, std::nullopt});
           },
       .health = options_.health,
       .logger = options_.logger});
}

// This may be called from any thread.
void TargetWatch::add_news(News news) {
  {
    MutexLock lock(mutex_);
    news_.push_back(std::move(news));
  }
  has_news_.notify();
}

// Returns whether targets may have changed.
bool TargetWatch::apply(News news) {
  Followed& followed = followed_[news.followed];
  if (!news.changes) return !followed.is_known && !std::exchange(followed.is_forbidden, true);
  if (news.changes->is_complete) followed.is_known = true;
  const auto counts = stores_.apply(*followed.type, followed.name_space, *std::move(news.changes));
  if (options_.on_changes) options_.on_changes(*followed.type, counts);
  return true;
}

// Tells whether everything was listed that an object ("namespace/name") can depend on.
bool TargetWatch::is_ready(std::string_view key) const {
  const std::string_view name_space = key.substr(0, key.find('/'));
  return std::ranges::all_of(followed_, [&](const Followed& followed) {
    const bool is_elsewhere = followed.type->is_namespaced && !followed.name_space.empty() &&
                              followed.name_space != name_space;
    return followed.is_known || is_elsewhere;
  });
}

void TargetWatch::report_waiting() {
  const bool is_short = stores_.is_memory_short();
  if (std::exchange(is_memory_short_, is_short) == is_short) return;
  const std::string problem = "new objects get no targets, because memory is short";
  if (is_short) options_.logger.warn(problem, {{"resource", options_.role.type->plural}});
  if (options_.health == nullptr) return;
  is_short ? options_.health->fail(this, problem) : options_.health->recover(this);
}

Task<> TargetWatch::run(StopToken stop) {
  std::vector<std::unique_ptr<Informer>> informers;
  TaskGroup tasks(options_.executor);
  for (size_t i = 0; i < followed_.size(); ++i) {
    informers.push_back(std::make_unique<Informer>(make_informer(i)));
    tasks.spawn(informers.back()->run(stop));
  }
  const auto pause = [this] {
    return stores_.is_memory_short() ? TargetRoom::pass_pause : Duration::max();
  };
  while (co_await has_news_.wait(stop, pause()) != Wake::stopped) {
    std::vector<News> all;
    {
      MutexLock lock(mutex_);
      all.swap(news_);
    }
    bool has_changed = stores_.is_memory_short();
    for (News& news : all) has_changed |= apply(std::move(news));
    // Groups wait until all kinds are listed, since targets would otherwise be missing or lack
    // labels.
    const bool is_waiting = std::ranges::any_of(followed_, [](const Followed& followed) {
      return !followed.is_known && !followed.is_forbidden;
    });
    if (!has_changed || is_waiting) continue;
    auto groups = stores_.make_groups([this](const std::string& key) { return is_ready(key); });
    report_waiting();
    for (const Error& refusal : stores_.take_refusals())
      options_.logger.warn("an object gets no targets",
                           {{"resource", options_.role.type->plural}, {"err", refusal}});
    const bool is_complete = std::ranges::all_of(followed_, &Followed::is_known);
    // If listing is forbidden, an empty result isn't reported, because targets may exist.
    if (is_complete || !groups.empty()) options_.on_groups(std::move(groups));
  }
  if (options_.health != nullptr) options_.health->recover(this);
  co_await tasks.join();
}

}  // namespace alloy::discovery::kubernetes
