// Notes on disk how a stored request was halved, and which of its parts are done. The next run
// would otherwise send it whole, and Prometheus refuses all of a request that begins with copies.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "queue/record.h"

namespace alloy::outgoing {

// If this file is lost or damaged, that only causes duplicates, since each entry has the checksum
// of its part of the request. All methods block on disk I/O.
class HalvingNote {
 public:
  enum class Step : char { halved = 'h', done = 'd' };
  struct Entry {
    Step step = Step::halved;
    uint64_t checksum = 0;

    bool is_about(const queue::Record& part) const;
  };

  HalvingNote(std::string folder, uint64_t id);

  void add(Step step, const queue::Record& part) const;
  // Returns the recorded steps of splitting a request, in the order in which they were taken.
  std::vector<Entry> read() const;
  void clear() const;

 private:
  const std::string folder_;
  const std::string path_;
};

}  // namespace alloy::outgoing
