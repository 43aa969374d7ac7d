// For tests of processors: requests that become much more than they are, and those of tenants.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "base/protobuf.h"
#include "components/otelcol/shared/testing/test_processor.h"
#include "signals/otlp/client_keys.h"

namespace alloy::otelcol {

// Returns a request with one resource of this size. Each item has its own value of the attribute
// "u", and each span its own trace. Metrics are the points of one gauge.
inline std::string items_of_large_resource(otlp::Signal signal, size_t resource_bytes,
                                           size_t count) {
  const auto field = [](uint32_t number, std::string_view bytes) {
    std::string encoded;
    protobuf::append_bytes_field(encoded, number, bytes);
    return encoded;
  };
  const auto attribute = [&](std::string_view key, std::string_view text) {
    return field(1, key) + field(2, field(1, text));
  };
  std::string items;
  for (size_t i = 0; i < count; ++i) {
    const std::string own = fmt::format("{:016}", i);
    if (signal == otlp::Signal::traces)
      items += field(2, field(1, own) + field(9, attribute("u", own)));
    if (signal == otlp::Signal::logs) items += field(2, field(6, attribute("u", own)));
    if (signal == otlp::Signal::metrics) items += field(1, field(7, attribute("u", own)));
  }
  if (signal == otlp::Signal::metrics) items = field(2, field(1, "m") + field(5, items));
  const std::string resource = field(1, attribute("service.name", "s")) +
                               field(1, attribute("large", std::string(resource_bytes, 'x')));
  return field(1, field(1, resource) + field(2, items));
}

inline Result<> send_encoded(ComponentHarness& harness, otlp::Signal signal,
                             std::string_view encoded,
                             std::shared_ptr<const otlp::ClientContext> client = nullptr) {
  return harness.exports<ConsumerExports>()->input->receive(
      {.signal = signal,
       .encoded = encoded,
       .items = otlp::count_items(signal, encoded),
       .client = std::move(client)});
}

// Keeps telemetry as JSON by the header "tenant", which is all that it uses of the sender.
class TenantsConsumer final : public Consumer, public otlp::ReadsClient {
 public:
  Result<> receive(const otlp::Batch& batch) override {
    const auto* tenant = batch.client ? batch.client->find("tenant") : nullptr;
    const MutexLock lock(mutex_);
    wire::append_otlp_json(batch.signal, batch.encoded, received_[tenant ? tenant->front() : ""]);
    return {};
  }
  otlp::ClientKeys client_keys() const override { return {.headers = {"tenant"}}; }
  std::map<std::string, std::string> received() const {
    const MutexLock lock(mutex_);
    return received_;
  }

 private:
  mutable Mutex mutex_;
  std::map<std::string, std::string> received_ GUARDED_BY(mutex_);
};

// Sends `json_of(tenant)` twice for each of the tenants "red" and "blue", with other headers each
// time, stops the component, and checks that each tenant has got its own data and nothing else.
inline std::map<std::string, std::string> check_tenants_stay_apart(const ComponentType& type,
                                                                   std::string_view arguments,
                                                                   otlp::Signal signal,
                                                                   const auto& json_of) {
  const auto next = std::make_shared<TenantsConsumer>();
  ComponentHarness harness(type);
  harness.variables().set("next", encapsulate<Consumer>(next));
  const bool makes_traces = type.name.ends_with("tail_sampling");
  REQUIRE(harness.update(fmt::format("{}\noutput {{\n{} = [next]\n}}", arguments,
                                     makes_traces ? "traces" : "metrics")));
  harness.start();
  for (const char* request : {"1", "2"}) {
    for (const char* tenant : {"red", "blue"}) {
      auto client = std::make_shared<otlp::ClientContext>();
      client->metadata = {{"request", {request}}, {"tenant", {tenant}}};
      const std::string encoded = wire::otlp_from_json(signal, json_of(tenant)).value();
      REQUIRE(send_encoded(harness, signal, encoded, client));
    }
  }
  harness.stop();
  auto received = next->received();
  CHECK(received.size() == 2);
  CHECK(received["red"].contains("\"red\""));
  CHECK(!received["red"].contains("\"blue\""));
  CHECK(received["blue"].contains("\"blue\""));
  CHECK(!received["blue"].contains("\"red\""));
  return received;
}

// Lets the output refuse what the component makes of a request. Checks that the component is then
// unhealthy and refuses input, and returns what it passes on once the output has room again.
inline std::string pass_after_outage(TestProcessor& processor, otlp::Signal signal,
                                     const std::string& json) {
  ComponentHarness& harness = processor.harness();
  const auto wait_for = [&](HealthState state) {
    return harness.wait_until([&] {
      harness.clock().advance(10s);
      return harness.health().state == state;
    });
  };
  processor.consumer().set_full(true);
  harness.start();
  REQUIRE(processor.send(signal, json));
  // More time would let series expire if the component lags behind the clock.
  REQUIRE(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  harness.clock().advance(1min);
  REQUIRE(harness.wait_until([&] { return harness.metric("otelcol_processor_unsent_items") > 0; }));
  REQUIRE(wait_for(HealthState::unhealthy));
  const auto refused = processor.send(signal, json);
  REQUIRE(!refused);
  CHECK(refused.error().kind() == ErrorKind::full);
  processor.consumer().set_full(false);
  REQUIRE(wait_for(HealthState::healthy));
  std::string passed = processor.passed();
  CHECK(processor.send(signal, json));
  return passed;
}

}  // namespace alloy::otelcol
