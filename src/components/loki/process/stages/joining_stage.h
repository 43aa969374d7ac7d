// The base of the stages that put lines together: cri, docker and multiline.
#pragma once

#include <memory>

#include "components/loki/process/stage.h"
#include "components/shared/line_joiner.h"

namespace alloy::loki::process {

class JoiningStage : public Stage {
 public:
  std::optional<SteadyTime> deadline() const final { return joiner_.deadline(); }
  std::optional<Duration> wait_min() const final { return joiner_.flush_interval(); }
  void flush(SteadyTime now, Run& run) final;
  // Identifies the stage by its name and the selectors of the `match` stages around it.
  std::string_view place() const { return place_; }
  void await_successor() { joiner_.await_successor(); }
  void take_over(JoiningStage& former) { joiner_.take_over(former.joiner_); }

 protected:
  // Identifies the log that a partial line came from, and the origin of its labels.
  struct PartSource {
    std::shared_ptr<const void> log;
    uint64_t stream = 0;  // A hash of the label `stream` and the path to this stage.
    std::pair<uint64_t, const Stage*> labels = {};
  };
  struct Head {
    // The joined line inherits everything but the text from this line.
    std::unique_ptr<HeldLine> line;
    PartSource first_part;
  };
  // The key is the hash of the labels.
  using Joiner = LineJoiner<uint64_t, Head>;

  JoiningStage(std::string_view name, JoinLimits limits, StageContext& context);

  Joiner& joiner() { return joiner_; }
  // Returns the key of a part's line, which stays the same if the labels of its file change.
  uint64_t key_of(const Line& line, const Run& run);
  void set_head(Joiner::Group& group, Line& line, Run& run);
  // Appends a part. If that fills the group, it is passed on as a piece of its line.
  void append(Joiner::Group& group, const Joiner::Part& part, Run& run);
  // Passes the group's joined text to the next stage, if there is any.
  void release(Joiner::Group& group, Run& run);
  // Is called with each joined line before it is passed on.
  virtual void complete(Line&) {}

 private:
  PartSource source_of(const Line& line, const Run& run) const;

  const std::string_view stage_;
  const std::string place_;
  const NameTable& names_;
  MetricRegistry& metrics_;
  Joiner joiner_;
};

}  // namespace alloy::loki::process
