// Writes the entries for endpoints with equal settings into push requests.
#pragma once

#include <memory>
#include <vector>

#include "components/loki/write/endpoint_metrics.h"
#include "components/loki/write/lane_choice.h"
#include "components/loki/write/request.h"
#include "components/shared/outgoing/outbox.h"

namespace alloy::outgoing {
class Sender;
}

namespace alloy::loki::write {

class Outbox final : public outgoing::Outbox {
 public:
  struct Options {
    std::shared_ptr<queue::Log> log;
    const SeriesStore& store;
    Clock& clock;
    Logger logger;
    queue::FileSystem* files = &queue::real_file_system();
  };

  Outbox(Options options, EncodingSettings settings);

  // From any thread. When it returns, the batch survives the process, or its delivery is kept until
  // it does.
  void receive(const LogBatch& batch);
  // Tells whether each endpoint has reached its capacity. While the disk refuses data, the limit
  // for memory applies too.
  bool is_full(Admit admit = Admit::within_size) const;

  // The endpoints that send what goes in here: the names of their readers, and who counts.
  struct Member {
    std::string key;
    std::shared_ptr<EndpointMetrics> metrics;
    std::shared_ptr<const outgoing::Sender> sender = nullptr;
  };
  void set_members(std::vector<Member> members);

  const EncodingSettings& settings() const { return settings_; }
  // Returns the number of remembered label sets.
  size_t label_sets() const {
    const std::lock_guard lock(mutex());
    return streams_.size();
  }

 private:
  std::unique_ptr<outgoing::OpenRequest> make_request(queue::OpenBatch::Options options) override;
  void sweep() override;
  PushRequest& request_of(const Stream& stream);
  LaneChoice::Backlog backlog() const;
  void group(const LogBatch& batch);
  void write(const LogBatch& batch, Stream& stream, int64_t read_at_us);
  bool write(PushRequest& request, Stream& stream, const LogEntry& entry, int64_t read_at_us);
  void refuse(const LogBatch& batch, Stream& stream);
  void drop(const LogBatch& batch, std::string_view reason);
  void count_dropped(const Stream& stream, std::string_view reason, const LogEntry& entry);

  const EncodingSettings settings_;
  std::vector<Member> members_;  // Guarded by the mutex, as the following.
  Streams streams_;
  LaneChoice lane_choice_;
  // Scratch of a batch: its streams, and the next entry of the same stream.
  uint64_t batch_number_ = 0;
  std::vector<Stream*> streams_of_batch_;
  std::vector<uint32_t> next_;
};

}  // namespace alloy::loki::write
