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

  // An endpoint that sends this outbox's requests, with its reader's name and its metrics.
  struct Member {
    std::string key;
    std::shared_ptr<EndpointMetrics> metrics;
    std::shared_ptr<const outgoing::Sender> sender = nullptr;
  };
  void set_members(std::vector<Member> members);

  const EncodingSettings& settings() const { return settings_; }
  // Returns the number of remembered label sets.
  size_t label_sets() const {
    const MutexLock lock(mutex_);
    return streams_.size();
  }

 private:
  std::unique_ptr<outgoing::OpenRequest> make_request(queue::OpenBatch::Options options) override;
  void sweep() override REQUIRES(mutex_);
  PushRequest& request_of(const Stream& stream) REQUIRES(mutex_);
  LaneChoice::Backlog backlog() const REQUIRES(mutex_);
  size_t group(const LogBatch& batch) REQUIRES(mutex_);
  size_t write(const LogBatch& batch) REQUIRES(mutex_);
  void write(const LogBatch& batch, Stream& stream, int64_t read_at_us) REQUIRES(mutex_);
  bool write(PushRequest& request, Stream& stream, const LogEntry& entry, int64_t read_at_us)
      REQUIRES(mutex_);
  void refuse(const LogBatch& batch, Stream& stream) REQUIRES(mutex_);
  void drop(const LogBatch& batch, std::string_view reason) REQUIRES(mutex_);
  void count_dropped(const Stream& stream, std::string_view reason, const LogEntry& entry)
      REQUIRES(mutex_);

  const EncodingSettings settings_;
  std::vector<Member> members_ GUARDED_BY(mutex_);
  Streams streams_ GUARDED_BY(mutex_);
  LaneChoice lane_choice_ GUARDED_BY(mutex_);
  // Working memory for a batch: its streams, and for each entry the next one of the same stream.
  uint64_t batch_number_ GUARDED_BY(mutex_) = 0;
  std::vector<Stream*> streams_of_batch_ GUARDED_BY(mutex_);
  std::vector<uint32_t> next_ GUARDED_BY(mutex_);
};

}  // namespace alloy::loki::write
