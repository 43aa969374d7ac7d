// For tests of what stands in front of exporters: an exporter with real queues, whose backend is
// the test.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/mutex.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "text/json_document.h"

namespace alloy::otelcol {

// Sends a batch to a component as a source does, and returns its refusal, if any.
inline std::optional<Refusal> answer_of(ComponentHarness& harness, const otlp::Batch& batch,
                                        std::shared_ptr<void>* kept = nullptr) {
  const auto wait = [](Task<std::optional<Refusal>> task,
                       std::optional<Refusal>* answer) -> Task<> {
    *answer = co_await std::move(task);
  };
  std::optional<Refusal> answer;
  harness.executor().run(
      wait(deliver(harness.exports<ConsumerExports>()->input, batch, {}, kept, nullptr), &answer));
  return answer;
}

class TestBackend {
 public:
  using Texts = std::vector<std::string>;

  // `arguments` may have the blocks sending_queue and retry_on_failure.
  explicit TestBackend(std::string_view arguments = "") : harness_(type()) {
    harness_.services().add<Sender>(*sender_);
    REQUIRE(harness_.update(arguments));
    harness_.start();
  }

  ComponentHarness& harness() { return harness_; }
  Value input() const { return encapsulate<Consumer>(harness_.exports<ConsumerExports>()->input); }
  // From now on, requests fail if their JSON contains `part`.
  void refuse(Refusal refusal = {.message = "Connection refused"}, std::string part = "") {
    const MutexLock lock(sender_->mutex);
    sender_->refusal = std::move(refusal);
    sender_->refused_part = std::move(part);
  }
  void recover() {
    const MutexLock lock(sender_->mutex);
    sender_->refusal.reset();
  }
  // Returns the sorted bodies of the log records that have arrived.
  Texts arrived() const {
    const MutexLock lock(sender_->mutex);
    Texts texts = sender_->arrived;
    std::ranges::sort(texts);
    return texts;
  }
  size_t attempts() const {
    const MutexLock lock(sender_->mutex);
    return sender_->attempts;
  }

 private:
  struct Sender final : RequestSender {
    Task<std::optional<Refusal>> send(ExportRequest request, StopToken /*stop*/) override {
      std::string json;
      wire::append_otlp_json(request.signal, request.encoded, json);
      const MutexLock lock(mutex);
      ++attempts;
      if (refusal && json.contains(refused_part)) co_return refusal;
      const auto document = JsonDocument::parse(json);
      for (const JsonNode resource : document->root()["resourceLogs"].elements())
        for (const JsonNode scope : resource["scopeLogs"].elements())
          for (const JsonNode record : scope["logRecords"].elements())
            arrived.emplace_back(record["body"]["stringValue"].text());
      co_return std::nullopt;
    }

    Mutex mutex;
    std::optional<Refusal> refusal GUARDED_BY(mutex);
    std::string refused_part GUARDED_BY(mutex);
    Texts arrived GUARDED_BY(mutex);
    size_t attempts GUARDED_BY(mutex) = 0;
  };
  struct Arguments {
    std::optional<SendingQueueArguments> sending_queue;
    std::optional<RetryArguments> retry_on_failure;

    static constexpr auto schema() {
      return fields(block<&Arguments::sending_queue>("sending_queue", "The queue."),
                    block<&Arguments::retry_on_failure>("retry_on_failure", "The retries."));
    }
    bool operator==(const Arguments&) const = default;
  };
  class Exporter final : public ExporterComponent<Arguments> {
   public:
    explicit Exporter(Options options) : ExporterComponent(std::move(options), "test") {}

   private:
    void identify(const Arguments&, outgoing::DestinationIdentity&) const override {}
    // The sender belongs to the TestBackend.
    Result<BoundedSender> make_sender(const Arguments& /*arguments*/) override {
      return BoundedSender::passing_otlp(std::shared_ptr<RequestSender>(
          std::shared_ptr<void>(), options().services.find<Sender>()));
    }
  };
  static const ComponentType& type() {
    static const ComponentType type = {.name = "otelcol.exporter.test",
                                       .arguments = &schema_of<Arguments>,
                                       .exports = &schema_of<ConsumerExports>,
                                       .create = create<Exporter>};
    return type;
  }

  const std::unique_ptr<Sender> sender_ = std::make_unique<Sender>();
  ComponentHarness harness_;
};

}  // namespace alloy::otelcol
