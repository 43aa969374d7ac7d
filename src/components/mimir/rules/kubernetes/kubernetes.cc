// mimir.rules.kubernetes keeps the rules of a Mimir tenant in step with the PrometheusRule
// resources of a Kubernetes cluster.
#include "base/text.h"
#include "components/shared/rules/query_matchers.h"
#include "components/shared/rules/rules_sync.h"
#include "services/cluster/shared_work.h"

namespace alloy::mimir::rules_kubernetes {
namespace {

using namespace alloy::rules;

struct Mimir {
  static constexpr const char* prefix_name = "mimir_namespace_prefix";
  static constexpr const char* separator_name = "mimir_namespace_separator";
  static constexpr const char* separator = "/";
  static constexpr const char* namespaces_name = "mimir_rule_namespace";
  static constexpr Duration sync_interval = 5min;

  struct Own {
    std::string prometheus_http_prefix = "/prometheus";

    static constexpr auto schema() {
      return fields(optional<&Own::prometheus_http_prefix>("prometheus_http_prefix",
                                                           "Prefix of the paths of Mimir's API."));
    }
  };

  struct Matcher {
    std::string name;
    std::string value;
    std::string value_from_label;
    std::string match_type;

    static constexpr auto schema() {
      using M = Matcher;
      return fields(
          required<&M::name>("name", "Name of the label."),
          optional<&M::value>("value", "Value of the label."),
          optional<&M::value_from_label>("value_from_label",
                                         "Label of the resource that contains the value."),
          required<&M::match_type>("match_type", "How to compare the value: =, !=, =~ or !~."));
    }
    Result<> validate() const {
      TRY(check_match_type(match_type));
      const int given = (value.empty() ? 0 : 1) + (value_from_label.empty() ? 0 : 1);
      if (given == 1) return {};
      return fail(fmt::format(
          "exactly one of 'value' or 'value_from_label' must be provided, got {}", given));
    }
  };
};

using Arguments = RulesArguments<Mimir>;
using DebugInfo = RulesDebugInfo<Mimir>;
using Matcher = Mimir::Matcher;

// The matchers for one resource, whose labels some values come from.
Result<std::vector<QueryMatcher>> complete(const std::vector<Matcher>& matchers,
                                           const RuleResource& resource) {
  std::vector<QueryMatcher> all;
  for (const Matcher& matcher : matchers) {
    std::string value = matcher.value;
    if (!matcher.value_from_label.empty()) {
      const std::string* label = resource.meta.label(matcher.value_from_label);
      if (label == nullptr || label->empty())
        return fail(fmt::format("the resource has no label {}", quote(matcher.value_from_label)));
      value = *label;
    }
    all.push_back({matcher.name, std::move(value), matcher.match_type});
  }
  return all;
}

class Rules final : public ComponentWith<Arguments> {
 public:
  explicit Rules(Options options)
      : ComponentWith(std::move(options)), sync_(this->options(), "mimir_rules") {}
  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override {
    return described(DebugInfo{.resources = sync_.resources(), .namespaces = sync_.namespaces()});
  }

 private:
  void adapt(const std::vector<Matcher>& matchers, const RuleResource& resource,
             std::vector<RuleGroup>& groups) const;
  void restrict_queries(const Result<std::vector<QueryMatcher>>& matchers,
                        const RuleResource& resource, RuleGroup& group) const;
  void elect(const Cluster& cluster);
  Task<> follow_cluster(StopToken stop);

  RulesSync sync_;
  Event cluster_changed_;
};

Result<> Rules::update(Arguments arguments) {
  std::string prefix = arguments.own.prometheus_http_prefix;
  while (prefix.ends_with('/')) prefix.pop_back();
  if (!prefix.empty() && !prefix.starts_with('/')) prefix.insert(0, "/");
  const bool is_legacy = arguments.ruler.use_legacy_routes;
  auto updated =
      sync_.update({.ruler = std::move(arguments.ruler),
                    .client = "mimir",
                    .path = is_legacy ? "/api/v1/rules" : prefix + "/config/v1/rules",
                    .missing_is_empty = false,
                    .interval = arguments.sync_interval,
                    .prefix = std::move(arguments.prefix),
                    .separator = std::move(arguments.separator),
                    .adapt = [this, matchers = std::move(arguments.extra_query_matchers.matchers)](
                                 const RuleResource& resource, std::vector<RuleGroup>& groups) {
                      adapt(matchers, resource, groups);
                      return Result<>();
                    }});
  if (!updated)
    return std::unexpected(
        std::move(updated).error().with_context("initializing component failed"));
  return {};
}

// Adds the matchers to the queries of a group. They may be what keeps tenants apart, so a rule
// without them must not reach the ruler.
void Rules::restrict_queries(const Result<std::vector<QueryMatcher>>& matchers,
                             const RuleResource& resource, RuleGroup& group) const {
  std::vector<Rule> safe;
  for (Rule& rule : group.rules) {
    Result<std::string> query = std::string();
    if (matchers) {
      query = add_matchers(rule.expression, *matchers, QueryLanguage::promql);
    } else {
      query = std::unexpected(matchers.error());
    }
    if (query) {
      rule.expression = *std::move(query);
      safe.push_back(std::move(rule));
      continue;
    }
    options()
        .metrics
        .counter("mimir_rules_unrestricted_rules_dropped_total",
                 "Rules that were not sent because extra_query_matchers could not be added, "
                 "counted whenever the resources are compared with the ruler.")
        .add();
    logger().error("failed to add labels to PrometheusRule query, leaving the rule out",
                   {{"key", resource.key()},
                    {"group", group.name},
                    {"rule", rule.alert.empty() ? rule.record : rule.alert},
                    {"query", rule.expression},
                    {"err", query.error()}});
  }
  group.rules = std::move(safe);
}

// Gives the rules the annotation's source tenants, and matchers filled from the resource's labels.
void Rules::adapt(const std::vector<Matcher>& matchers, const RuleResource& resource,
                  std::vector<RuleGroup>& groups) const {
  std::vector<std::string> tenants;
  for (const auto& [name, value] : resource.meta.annotations) {
    if (name != "monitoring.grafana.com/source_tenants") continue;
    for (const std::string_view tenant : split(value, ',')) tenants.emplace_back(trim(tenant));
  }
  const auto complete_matchers = complete(matchers, resource);
  std::vector<RuleGroup> wanted;
  for (RuleGroup& group : groups) {
    group.source_tenants = tenants;
    const bool was_empty = group.rules.empty();
    restrict_queries(complete_matchers, resource, group);
    // Mimir refuses groups without rules.
    if (was_empty || !group.rules.empty()) wanted.push_back(std::move(group));
  }
  groups = std::move(wanted);
}

// Only the cluster node that owns the component's name does the work. The election doesn't wait
// until the cluster is ready.
void Rules::elect(const Cluster& cluster) {
  sync_.set_leading(
      view_for(options(), cluster)->leads(cluster::string_key(options().global_id())));
}

Task<> Rules::follow_cluster(StopToken stop) {
  auto* cluster = options().services.find<Cluster>();
  while (co_await cluster_changed_.wait(stop) == Wake::notified) {
    options()
        .metrics
        .counter("mimir_rules_cluster_updates_total",
                 "Total number of times the cluster has changed.")
        .add();
    elect(*cluster);
  }
}

Task<> Rules::run(StopToken stop) {
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  const auto offer = offer_work(options(), "mimir.rules.kubernetes");
  Cluster::Subscription subscription;
  if (auto* cluster = options().services.find<Cluster>()) {
    elect(*cluster);
    subscription = cluster->subscribe([this] { cluster_changed_.notify(); });
    tasks.spawn(follow_cluster(stop));
  }
  co_await sync_.run(stop);
  co_await tasks.join();
}

}  // namespace
}  // namespace alloy::mimir::rules_kubernetes

namespace alloy {

extern constexpr ComponentType mimir_rules_kubernetes = {
    .name = "mimir.rules.kubernetes",
    .doc = "Synchronises the rules of a Mimir tenant with PrometheusRule resources.",
    .arguments = &schema_of<mimir::rules_kubernetes::Arguments>,
    .create = create<mimir::rules_kubernetes::Rules>,
};

}  // namespace alloy
