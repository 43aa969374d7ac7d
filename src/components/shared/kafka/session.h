// Runs one Kafka consumer with fixed settings, from opening to closing.
#pragma once

#include <optional>
#include <set>

#include "components/shared/kafka/group.h"
#include "components/shared/kafka/topic_filter.h"

namespace alloy::kafka {

class Session {
 public:
  Session(const Options& options, Group::Report report,
          std::shared_ptr<const GroupSettings> settings);
  ~Session();

  // Consumes messages until a stop is requested. Fails if the consumer can't be opened.
  Task<Result<>> run(StopToken stop);

 private:
  // The position in a partition after a batch. There is none for partitions that were given back.
  struct Reached {
    Partition partition;
    uint64_t assignment = 0;
    int64_t next_offset = 0;
    std::optional<int64_t> noted_offset = {};  // Messages before this offset can be committed.
  };

  Task<> poll(StopToken stop);
  Task<> deliver(StopToken stop);
  Task<> follow_topics(StopToken stop);
  Task<> commit_at_intervals(StopToken stop);
  Task<> close();
  Task<> handle(ConsumerEvent event, StopToken stop);
  void take(const Message& message);
  // The position in the message's partition, if the batch has messages of it.
  Reached* find_reached(const Message& message);
  Task<> take_over(Partitions partitions, StopToken stop);
  Task<Offsets> find_unread(Partitions partitions, StopToken stop);
  Task<> take_back(Partitions partitions);
  Task<> renew_token(StopToken stop);
  void take(const Failure& failure);
  void take(const Committed& committed);
  void note_success();
  void note_progress(bool is_complete);
  void commit();
  bool is_full() const;
  void set_paused(bool is_paused);
  Partitions owned_partitions() const;

  const Options& options_;
  const Group::Report report_;
  const std::shared_ptr<const GroupSettings> settings_;
  const TopicFilter filter_;
  const std::unique_ptr<Gatherer> gatherer_;
  const std::shared_ptr<Event> wake_ = std::make_shared<Event>();
  std::shared_ptr<Consumer> consumer_;
  // Maps each owned partition to the number of the assignment that added it.
  std::map<Partition, uint64_t> owned_;
  uint64_t assignments_ = 0;
  // Commits wait for the assignment with this number, but not beyond rejoins_until_.
  uint64_t rejoined_with_ = 0;
  SteadyTime rejoins_until_;
  std::set<Partition> unread_;  // Partitions that begin at their end and have had no message yet.
  // The positions and the size of the batch that is being filled.
  std::vector<Reached> reached_;
  size_t bytes_ = 0;
  std::vector<Reached> delivering_;  // The positions of the batch being delivered.
  Event ready_;                      // Notified when a batch is ready for delivery.
  Event room_;                       // Notified when a new, empty batch begins.
  Event delivered_;                  // Notified when the delivery of a batch ends.
  bool is_delivering_ = false;
  bool is_paused_ = false;
  bool has_failed_ = false;    // True if a failure was reported as the component's health.
  bool lacks_topics_ = false;  // True if the last request for the topics failed.
  bool is_committing_ = false;
  Offsets committable_;
  Offsets committing_;
};

}  // namespace alloy::kafka
