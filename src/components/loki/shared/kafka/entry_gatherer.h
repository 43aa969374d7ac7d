// Makes log entries of what a consumer group's member reads.
#pragma once

#include "components/loki/shared/kafka/source.h"

namespace alloy::loki::kafka {

class EntryGatherer final : public Gatherer {
 public:
  EntryGatherer(const Options& options, std::shared_ptr<Forwarder> forwarder,
                std::shared_ptr<const SourceSettings> settings);

  void begin(const Partition& partition, const std::string& member_id) override;
  void end(const Partition& partition) override;
  bool add(const Message& message) override;
  void forget(const Partition& partition) override;
  size_t items() const override { return batch_->builder.entries().size(); }
  Task<Result<>> deliver(StopToken stop) override;

 private:
  struct Batch {
    LogBatchBuilder builder;
    std::vector<uint32_t> origins;  // For each entry, its index in `partitions`.
    std::vector<Partition> partitions;
  };

  LabelSet labels_of(const Partition& partition, const std::string& member_id) const;
  void read(const Message& message, const LabelSet& labels);

  const Options& options_;
  const std::shared_ptr<Forwarder> forwarder_;
  const std::shared_ptr<const SourceSettings> settings_;
  SeriesStore& store_;
  Counter& dropped_;
  std::map<Partition, LabelSet> labels_;  // Final labels; an empty set drops the messages.
  std::shared_ptr<Batch> batch_ = std::make_shared<Batch>();
  // The present attempt to deliver is stopped once all its partitions are given back.
  std::vector<Partition> delivering_;
  StopSource attempt_;
};

}  // namespace alloy::loki::kafka
