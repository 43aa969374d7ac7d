// The HTTP service of faro.receiver. It accepts payloads and creates log lines and traces from
// them.
#pragma once

#include <memory>
#include <string>

#include "base/mutex.h"
#include "component/component.h"
#include "components/faro/receiver/arguments.h"
#include "components/faro/receiver/rate_limits.h"
#include "components/faro/receiver/source_maps.h"
#include "net/http/http_message.h"
#include "signals/series.h"
#include "wire/faro_fields.h"

namespace alloy::faro::receiver {

inline constexpr std::string_view collect_path = "/collect";
inline constexpr std::string_view ready_path = "/-/ready";

class Service {
 public:
  explicit Service(const Options& options);

  void configure(const Arguments& arguments, std::shared_ptr<SourceMaps> source_maps);
  void close();

  static Task<net::ServerResponse> answer(std::shared_ptr<Service> self,
                                          net::ServerRequest request);

 private:
  struct Settings {
    Arguments arguments;
    std::shared_ptr<SourceMaps> source_maps;
  };
  using SettingsPointer = std::shared_ptr<const Settings>;

  SettingsPointer settings() const;
  static Task<net::ServerResponse> collect(std::shared_ptr<Service> self, SettingsPointer settings,
                                           net::ServerRequest request);
  // These succeed when the telemetry is durable or sent. An error of the kind `invalid` is final.
  Task<Result<>> pass_on(wire::FaroPayload payload, SettingsPointer settings,
                         std::shared_ptr<const otlp::ClientContext> client, StopToken stop);
  using HandOn = std::function<Result<>(const DeliveryPointer&)>;
  Task<Result<>> deliver(std::string_view exporter, HandOn hand_on, StopToken stop);
  Result<> hand_on_logs(const wire::FaroPayload& payload, const Arguments& arguments,
                        const DeliveryPointer& delivery);

  SeriesStore& series_;
  Clock& clock_;
  MetricRegistry& metrics_;
  const Logger logger_;
  RateLimits limits_;
  LogsFanout logs_;
  Fanout<otlp::Batch> traces_;
  Counter& logs_total_;
  Counter& measurements_total_;
  Counter& exceptions_total_;
  Counter& events_total_;
  mutable Mutex mutex_;
  SettingsPointer settings_ GUARDED_BY(mutex_);
};

}  // namespace alloy::faro::receiver
