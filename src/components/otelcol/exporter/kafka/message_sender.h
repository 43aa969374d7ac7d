// Sends telemetry as messages. Brokers answer for each of them: what they took isn't sent again
// because of others.
#pragma once

#include <array>
#include <memory>

#include "components/otelcol/exporter/kafka/messages.h"
#include "components/otelcol/exporter/kafka/producer.h"
#include "components/otelcol/shared/exporting/request_sender.h"

namespace alloy::otelcol::exporter_kafka {

class KafkaSender final : public RequestSender {
 public:
  using SettingsOfSignals = std::array<MessageSettings, otlp::signal_count>;

  KafkaSender(std::shared_ptr<Producer> producer, SettingsOfSignals settings)
      : producer_(std::move(producer)), settings_(std::move(settings)) {}

  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override;
  otlp::ClientKeys client_keys() const override;

  Producer& producer() { return *producer_; }

 private:
  Task<std::optional<Refusal>> send_in_halves(ExportRequest request, KafkaMessages one,
                                              StopToken stop);

  const std::shared_ptr<Producer> producer_;
  const SettingsOfSignals settings_;
};

}  // namespace alloy::otelcol::exporter_kafka
