// The unit of data in a profiles pipeline: the profiles of one series, in their original encoding.
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "signals/delivery.h"
#include "signals/labels.h"

namespace alloy {

// A profile as it was pushed or scraped: pprof, usually compressed. Components that pass it on
// never look inside.
struct RawProfile {
  std::string_view id;  // The sender's id for the profile; may be empty.
  std::string_view encoded;
};

// Information from a client of `/ingest` about a body, besides its labels. The body can have any
// format.
struct IngestDetails {
  // The parameters of the query, without the name.
  std::vector<std::pair<std::string, std::string>> parameters;
  std::string content_type;
};

// A batch of profiles. Its data is borrowed from the sender for the length of the call.
struct ProfileBatch {
  std::span<const Label> labels;  // The series' labels, sorted by name.
  std::span<const RawProfile> profiles;
  // Only set for an `/ingest` request, whose body is a single profile.
  const IngestDetails* ingest = nullptr;
  // A component that sends the profiles keeps this until it has succeeded or failed.
  DeliveryPointer delivery;
  // Receives the HTTP status of the backend if the delivery fails. Null if it isn't needed.
  std::shared_ptr<std::atomic<int>> refusal_status;

  bool empty() const { return false; }  // A series without profiles is passed on, too.
};

}  // namespace alloy
