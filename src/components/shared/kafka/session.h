// A consumer from its opening to its end, with one set of settings.
#pragma once

#include <optional>

#include "components/shared/kafka/group.h"
#include "components/shared/kafka/topic_filter.h"

namespace alloy::kafka {

class Session {
 public:
  Session(const Options& options, Group::Report report,
          std::shared_ptr<const GroupSettings> settings);
  ~Session();

  // Until asked to stop. Fails when it can't even begin.
  Task<Result<>> run(StopToken stop);

 private:
  // The position in a partition after a batch. There is none for partitions that were given back.
  struct Reached {
    Partition partition;
    uint64_t assignment = 0;
    int64_t next_offset = 0;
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
  Task<Partitions> find_unread(Partitions partitions, StopToken stop);
  Task<> take_back(Partitions partitions);
  Task<> renew_token(StopToken stop);
  void take(const Failure& failure);
  void take(const Committed& committed);
  void note_success();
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
  std::map<Partition, uint64_t> owned_;  // With the assignment it came with.
  uint64_t assignments_ = 0;
  // Describes the current batch.
  std::vector<Reached> reached_;
  size_t bytes_ = 0;
  Event ready_;      // Something is pending.
  Event room_;       // Less is pending than before.
  Event delivered_;  // A batch has gone on.
  bool is_delivering_ = false;
  bool is_paused_ = false;
  bool has_failed_ = false;    // And that was reported.
  bool lacks_topics_ = false;  // The last request for them has failed.
  bool is_committing_ = false;
  Offsets committable_;
  Offsets committing_;
};

}  // namespace alloy::kafka
