// discovery.relabel rewrites the labels of targets, and leaves out those that its rules drop.
#include "signals/relabel.h"

#include "component/component.h"
#include "services/live_debugging.h"
#include "signals/long_targets.h"
#include "signals/targets.h"

namespace alloy::discovery::relabel {
namespace {

struct Arguments {
  TargetList targets;
  std::vector<RelabelRule> rules;

  static constexpr auto schema() {
    return fields(
        required<&Arguments::targets>("targets", "The targets to relabel."),
        blocks<&Arguments::rules>("rule", "Relabelling rules, applied to each target in order."));
  }
};

struct Exports {
  TargetList output;
  RelabelRulesPointer rules;

  static constexpr auto schema() {
    return fields(required<&Exports::output>("output", "The targets after relabelling."),
                  required<&Exports::rules>("rules", "The rules, for other components."));
  }
};

class Relabel final : public ComponentWith<Arguments, Exports> {
 public:
  using ComponentWith::ComponentWith;
  Result<> update(Arguments arguments) override;

 private:
  void show(const TargetList& before, const TargetList& after) const;

  size_t labels_max_ = 0;
};

std::string describe_list(const TargetList& targets) {
  std::string out = "[";
  for (const Target& target : targets) {
    if (out.size() > 1) out += ", ";
    out += target.describe();
  }
  return out + "]";
}

// Relabelling is only refused if it has itself used a large part of the memory.
bool has_filled_memory(uint64_t bytes_before) {
  const uint64_t limit = program_memory_limit();
  const uint64_t now = limit > 0 ? resident_bytes() : 0;
  return now > limit && now > bytes_before + limit / 8;
}

// Targets that the rules don't change are shared. Labels with an empty value are removed.
// `labels_max` is the highest total of labels that the changed targets have had. That many are
// always allowed, since they replace the last output.
Result<TargetList> relabel_all(const RelabelRules& rules, const TargetList& targets,
                               size_t& labels_max) {
  std::vector<Target> output;
  output.reserve(targets.size());
  LabelBuilder builder;
  size_t long_bytes = 0;
  size_t labels_count = 0;
  constexpr size_t targets_per_look = 256;
  const bool is_long = targets.size() >= targets_per_look && program_memory_limit() > 0;
  const uint64_t bytes_before = is_long ? resident_bytes() : 0;
  for (const Target& target : targets) {
    const std::vector<Label> labels = target.labels();
    builder.reset(labels);
    builder.erase_if([](const Label& label) { return label.value.empty(); });
    if (!rules.apply(builder, LabelNameRules::utf8)) continue;
    const bool is_unchanged = std::ranges::equal(builder.labels(), labels);
    if (!is_unchanged &&
        !admit_target(long_bytes, bytes_of_labels(builder.labels()), bytes_of_labels(labels)))
      return fail(std::string(too_many_long_targets));
    output.push_back(is_unchanged ? target : target.changed_to(builder.labels()));
    labels_count += is_unchanged ? 0 : builder.labels().size();
    if (labels_count > labels_max + labels_max / 8 && output.size() % targets_per_look == 0 &&
        has_filled_memory(bytes_before))
      return fail("the relabelled targets don't fit below the memory limit");
  }
  labels_max = std::max(labels_max, labels_count);
  return TargetList(std::move(output));
}

Result<> Relabel::update(Arguments arguments) {
  const auto rules = std::make_shared<const RelabelRules>(std::move(arguments.rules));
  TRY(TargetList output, relabel_all(*rules, arguments.targets, labels_max_));
  show(arguments.targets, output);
  set_exports({.output = std::move(output), .rules = rules});
  return {};
}

// Live debugging shows both complete target lists, since any target may have changed.
void Relabel::show(const TargetList& before, const TargetList& after) const {
  const LiveDebugging::Channel channel(options().services.find<LiveDebugging>(),
                                       options().global_id());
  if (!channel.is_watched()) return;
  LiveData data{.type = LiveDataType::target, .count = after.size()};
  if (channel.is_read()) data.records = {describe_list(before) + " => " + describe_list(after)};
  channel.publish(data);
}

}  // namespace
}  // namespace alloy::discovery::relabel

namespace alloy {

extern constexpr ComponentType discovery_relabel = {
    .name = "discovery.relabel",
    .doc = "Rewrites the labels of targets with relabelling rules.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<discovery::relabel::Arguments>,
    .exports = &schema_of<discovery::relabel::Exports>,
    .create = create<discovery::relabel::Relabel>,
};

}  // namespace alloy
