// prometheus.exporter.unix exposes what the kernel says of the machine, under the names that
// node_exporter made common.
#include "components/prometheus/exporter/unix/arguments.h"
#include "components/prometheus/exporter/unix/node.h"
#include "components/shared/exporter/exporter.h"

namespace alloy::prometheus::exporter_unix {
namespace {

class Unix final : public BlockingMetricsSource {
 public:
  Unix(std::shared_ptr<Node> node, AnyExecutor blocking)
      : BlockingMetricsSource(std::move(blocking)), node_(std::move(node)) {}

  Result<> read(Metrics& out) override {
    out.add_text(node_->collect(out.part()));
    return {};
  }

 private:
  const std::shared_ptr<Node> node_;
};

Result<Exporter> make(Arguments arguments, const Options& options) {
  auto node = Node::create(std::move(arguments), options.logger, options.clock);
  if (!node)
    return std::unexpected(std::move(node).error().with_context("failed to create node_exporter"));
  return Exporter{.instance = host_name(),
                  .source = std::make_shared<Unix>(*std::move(node), options.executor.blocking()),
                  .program = "node_exporter",
                  .is_of_host = true};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_unix

namespace alloy {

extern constexpr ComponentType prometheus_exporter_unix =
    exporter_type<prometheus::exporter_unix::Arguments, prometheus::exporter_unix::make>(
        "prometheus.exporter.unix",
        "Exports the kernel's statistics of the machine: CPUs, memory, disks, network and more.");

}  // namespace alloy
