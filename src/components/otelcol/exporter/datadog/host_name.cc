#include "components/otelcol/exporter/datadog/host_name.h"

#include <unistd.h>

#include "components/shared/aws/machine_metadata.h"

namespace alloy::otelcol::exporter_datadog {
namespace {

Task<> stop_after(Clock* clock, Duration timeout, StopSource source) {
  co_await clock->sleep(timeout, source.get_token());
  source.request_stop();
}

}  // namespace

Task<std::string> HostName::get(StopToken stop) {
  {
    const MutexLock lock(mutex_);
    if (!name_.empty()) co_return name_;
  }
  std::string found = co_await find(std::move(stop));
  const MutexLock lock(mutex_);
  name_ = std::move(found);
  co_return name_;
}

Task<std::string> HostName::find(StopToken stop) const {
  if (aws::has_machine_metadata()) {
    StopSource source;
    const std::stop_callback relay(stop, [source]() mutable { source.request_stop(); });
    TaskGroup timer(component_.executor.any());
    timer.spawn(stop_after(&component_.clock, timeout_, source));
    std::string id;
    if (auto cloud_context = clouds::make_context(component_.executor, component_.clock)) {
      aws::MachineMetadata machine(*std::move(cloud_context));
      const auto answer = co_await machine.get("/latest/meta-data/instance-id", source.get_token());
      if (answer) id = *answer;
    }
    source.request_stop();
    co_await timer.join();
    if (!id.empty()) co_return id;
  }
  char name[256] = "unknown";
  gethostname(name, sizeof name - 1);
  co_return name;
}

}  // namespace alloy::otelcol::exporter_datadog
