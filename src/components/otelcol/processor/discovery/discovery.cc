// otelcol.processor.discovery adds the labels of targets to the resources that are these targets.
#include <algorithm>
#include <map>

#include <boost/asio/ip/address.hpp>
#include <fmt/format.h>

#include "base/current.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/receiving/peer_address.h"
#include "signals/targets.h"

namespace alloy::otelcol::target_labels {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

constexpr std::string_view associations[] = {"ip", "net.host.ip", "k8s.pod.ip", "hostname",
                                             "connection"};

struct Arguments {
  TargetList targets;
  std::string operation_type = "upsert";
  std::vector<std::string> pod_associations = {std::begin(associations), std::end(associations)};
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::targets>("targets", "Targets whose labels are added."),
        optional<&T::operation_type>(
            "operation_type",
            "insert keeps existing attributes, update only changes them, and upsert does both."),
        optional<&T::pod_associations>(
            "pod_associations",
            "Attributes that contain the address of a resource, in order: ip, net.host.ip, "
            "k8s.pod.ip, hostname or connection."),
        required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  Result<> validate() const {
    if (operation_type != "upsert" && operation_type != "insert" && operation_type != "update") {
      return fail(fmt::format("unknown operation type {}", operation_type));
    }
    for (const std::string& association : pod_associations) {
      if (std::ranges::find(associations, association) == std::end(associations)) {
        return fail(fmt::format("unknown pod association {}", association));
      }
    }
    return {};
  }
};

struct Settings {
  std::string operation;
  std::vector<std::string> associations;
  std::map<std::string, Target, std::less<>> targets;  // The key is the host.
};

class TargetLabels final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  Result<> configure(const Arguments& arguments) override {
    auto settings = std::make_shared<Settings>();
    settings->operation = arguments.operation_type;
    settings->associations = arguments.pod_associations;
    for (const Target& target : arguments.targets) {
      const std::string host = host_of(target.get("__address__"));
      if (!host.empty()) settings->targets.insert_or_assign(host, target);
    }
    settings_.set(std::move(settings));
    return {};
  }

 private:
  Result<> take(const otlp::Batch& batch) override {
    const std::shared_ptr<const Settings> settings = settings_.get();
    EditedBatch edited(batch, options().clock);
    if (settings->targets.empty()) return pass(std::move(edited));
    const std::string peer = peer_host(batch);
    TRY(edited.visit(ottl::Level::resource, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      const std::string host =
          host_of_resource(*settings, context.resource->read().attributes, peer);
      const auto target = settings->targets.find(host);
      if (target != settings->targets.end()) {
        add_labels(*settings, target->second, *context.resource, context.scratch);
      }
      return ottl::Verdict::keep;
    }));
    return pass(std::move(edited));
  }

  static std::string host_of_resource(const Settings& settings, const otlp::Attributes& attributes,
                                      const std::string& peer) {
    for (const std::string& association : settings.associations) {
      if (association == "connection") {
        if (!peer.empty()) return peer;
        continue;
      }
      const bool is_name = association == "hostname";
      const AnyValue* value = attributes.find(is_name ? "host.name" : association);
      if (value == nullptr || !value->is(AnyKind::text) || value->as_text().empty()) continue;
      const std::string text(value->as_text());
      boost::system::error_code no_address;
      if (is_name) boost::asio::ip::make_address(text, no_address);
      if (!no_address) return text;
    }
    return "";
  }

  static void add_labels(const Settings& settings, const Target& target,
                         const otlp::Lazy<otlp::Resource>& resource, Scratch& scratch) {
    for (const Label& label : target.labels()) {
      if (label.name.starts_with("__")) continue;
      const bool is_there = resource.read().attributes.find(label.name) != nullptr;
      if (settings.operation == (is_there ? "insert" : "update")) continue;
      resource.edit().attributes.set(scratch, scratch.keep(label.name),
                                     AnyValue::text(scratch.keep(label.value)));
    }
  }

  Current<Settings> settings_;
};

}  // namespace
}  // namespace alloy::otelcol::target_labels

namespace alloy {

extern constexpr ComponentType otelcol_processor_discovery = {
    .name = "otelcol.processor.discovery",
    .doc = "Adds the labels of targets to resources.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::target_labels::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::target_labels::TargetLabels>>,
};

}  // namespace alloy
