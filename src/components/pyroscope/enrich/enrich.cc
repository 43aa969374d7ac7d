// pyroscope.enrich copies labels of discovered targets to the profiles that belong to them.
#include <map>

#include "base/current.h"
#include "component/component.h"
#include "components/pyroscope/shared/profiles_relay.h"
#include "signals/targets.h"

namespace alloy::pyroscope::enrich {
namespace {

struct Arguments {
  TargetList targets;
  std::string target_match_label;
  std::string profiles_match_label;
  std::vector<std::string> labels_to_copy;
  std::vector<ProfilesReceiverPointer> forward_to;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::targets>("targets", "Targets whose labels are copied."),
        required<&T::target_match_label>("target_match_label", "Label of the targets to compare."),
        optional<&T::profiles_match_label>(
            "profiles_match_label",
            "Label of the profiles to compare; by default, the same as target_match_label."),
        optional<&T::labels_to_copy>("labels_to_copy", "Labels to copy; all by default."),
        required<&T::forward_to>("forward_to", "Components that receive the profiles."));
  }
};

// Adds the labels of the targets, for one version of the arguments.
class Enrichment {
 public:
  explicit Enrichment(Arguments arguments) : arguments_(std::move(arguments)) {
    if (arguments_.profiles_match_label.empty())
      arguments_.profiles_match_label = arguments_.target_match_label;
    for (const Target& target : arguments_.targets) {
      const std::string_view value = target.get(arguments_.target_match_label);
      if (!value.empty()) by_value_.insert_or_assign(value, &target);
    }
  }

  // The target's labels replace the profile's. An empty target label removes the profile's label.
  void apply(LabelBuilder& labels) const {
    const auto found = by_value_.find(labels.get(arguments_.profiles_match_label));
    if (found == by_value_.end()) return;
    const Target& target = *found->second;
    if (arguments_.labels_to_copy.empty()) {
      for (const Label& label : target.labels()) labels.set(label.name, label.value);
    }
    for (const std::string& name : arguments_.labels_to_copy) {
      const std::string_view value = target.get(name);
      if (!value.empty()) labels.put(name, value);
    }
  }

 private:
  Arguments arguments_;
  std::map<std::string_view, const Target*> by_value_;
};

class Enricher final : public LabelChanger {
 public:
  using LabelChanger::LabelChanger;

  void configure(Arguments arguments) {
    set_receivers(arguments.forward_to);
    enrichment_.set(std::make_shared<const Enrichment>(std::move(arguments)));
  }

 private:
  Result<> take(const ProfileBatch& batch) override {
    // This reference keeps the labels alive until the batch has been passed on.
    const std::shared_ptr<const Enrichment> enrichment = enrichment_.get();
    LabelBuilder labels;
    labels.reset(batch.labels);
    enrichment->apply(labels);
    return pass_on(batch, labels.labels());
  }

  Current<Enrichment> enrichment_;
};

class Enrich final : public ComponentWith<Arguments, ReceiverExports> {
 public:
  explicit Enrich(Options options)
      : ComponentWith(std::move(options)),
        enricher_(std::make_shared<Enricher>(this->options().global_id() + ".receiver",
                                             this->options().metrics)) {}
  ~Enrich() override { enricher_->close(); }

  Result<> update(Arguments arguments) override {
    enricher_->configure(std::move(arguments));
    set_exports({.receiver = enricher_});
    return {};
  }

 private:
  const std::shared_ptr<Enricher> enricher_;
};

}  // namespace
}  // namespace alloy::pyroscope::enrich

namespace alloy {

extern constexpr ComponentType pyroscope_enrich = {
    .name = "pyroscope.enrich",
    .doc = "Adds labels of discovered targets to profiles.",
    .stability = Stability::experimental,
    .is_pure = true,
    .arguments = &schema_of<pyroscope::enrich::Arguments>,
    .exports = &schema_of<pyroscope::ReceiverExports>,
    .create = create<pyroscope::enrich::Enrich>,
};

}  // namespace alloy
