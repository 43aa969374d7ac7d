// Tells writers which destinations must not get a batch (see SharedBacklogs). Batches of lines and
// samples have no field for that, so it is passed beside the function calls.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "components/shared/outgoing/storage/destination.h"

namespace alloy::otlp {
struct ClientContext;
}

namespace alloy::outgoing {

// Returns the id by which records are withheld from a destination. It survives a new block label.
uint64_t number_of(const DestinationIdentity& destination);
// Returns the id from which a split-off backlog is also withheld, for a destination that stays. It
// marks a copy: the components in front of that destination see the same items twice.
constexpr uint64_t copy_mark_of(uint64_t destination) { return ~destination; }
// The placeholder destination of lines that only feed stages and reach no writer.
inline constexpr uint64_t no_writer = 1;
// Tells whether `withheld` marks a batch as a copy for the destination; see copy_mark_of().
bool is_copy_for(const std::vector<uint64_t>& withheld, uint64_t destination);

// While this object lives, data that this thread forwards skips exactly these destinations.
class Withholding {
 public:
  explicit Withholding(std::vector<uint64_t> destinations = {});
  ~Withholding();
  Withholding(const Withholding&) = delete;
  Withholding& operator=(const Withholding&) = delete;

  static bool is_active();
  static bool excludes(const DestinationIdentity& destination);
  static bool is_copy_for(uint64_t destination);
  // Returns the client context, with the withheld destinations, for a batch that becomes OTLP
  // again. It is null if nothing is withheld.
  static std::shared_ptr<const otlp::ClientContext> client();

 private:
  const std::vector<uint64_t> destinations_;
  const Withholding* const outer_;
};

}  // namespace alloy::outgoing
