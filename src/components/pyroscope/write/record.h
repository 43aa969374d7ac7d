// Stores a batch of profiles in the queue as the body of its request.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "queue/record.h"
#include "signals/profile_batch.h"

namespace alloy::pyroscope::write {

// The meaning of the counters in each record.
inline constexpr size_t profiles_count = 0;
inline constexpr size_t bytes_count = 1;

// The request that a record becomes. Its texts are views into the record.
struct OutgoingProfile {
  bool is_ingest = false;  // If it is false, the request is a PushRequest.
  std::string_view query;
  std::string_view content_type;
  std::string_view body;
};

// A record in parts, so that profiles go into the queue without a copy: they stay where the batch
// has them.
struct EncodedProfile {
  struct Inserted {
    size_t place = 0;  // The offset in `frame` at which the profile is inserted.
    std::string_view profile;
  };
  queue::RecordInfo info;
  std::string frame;  // The record without the profiles' data.
  std::vector<Inserted> profiles;

  // The views are valid as long as this object and the batch are.
  std::vector<std::string_view> parts() const;
};

// `external_labels` replace those of the batch.
EncodedProfile encode_record(const ProfileBatch& batch,
                             const std::map<std::string, std::string>& external_labels);
OutgoingProfile parse_record(std::string_view payload);
// Returns two pushes with half of the profiles each; none if there is only one profile.
std::vector<queue::Record> halve_push(const queue::RecordInfo& info, const OutgoingProfile& push);

}  // namespace alloy::pyroscope::write
