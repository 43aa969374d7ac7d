// Looks into finished requests: to check what a crash left, and to take out what became too old.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "components/prometheus/remote_write/encoding/request_writer.h"
#include "components/shared/outgoing/envelope.h"
#include "queue/record.h"

namespace alloy::prometheus::remote_write {

// The meaning of the elements in queue::Counts.
inline constexpr size_t samples_count = 0;
inline constexpr size_t exemplars_count = 1;
inline constexpr size_t histograms_count = 2;

// The values of queue::RecordInfo::format.
inline constexpr uint32_t format_v1 = 0;
inline constexpr uint32_t format_v2 = 2;
inline constexpr uint32_t format_has_tenant = 0x100;  // Set if the tenant precedes the request.
Protocol protocol_of(const queue::RecordInfo& info);

// A record is a request, with its tenant in front where there are several.
using outgoing::Envelope;
Envelope open_envelope(std::string_view payload, const queue::RecordInfo& info);
// Replaces the request in a record, and keeps its tenant.
void replace_request(queue::Record& record, std::string_view request);

// Decompresses a request. Returns nothing if it is damaged.
std::optional<std::string> unpack(std::string_view compressed);
// Decompresses a request into a reused buffer. Returns false if it is damaged.
bool unpack_into(std::string_view compressed, std::string& request);

// Counts the items in a compressed request. Returns nothing if it is damaged.
std::optional<queue::Counts> count_items(std::string_view compressed, Protocol protocol);

struct FilteredRequest {
  std::string compressed;
  queue::RecordInfo info;      // Describes the remaining items.
  queue::Counts dropped = {};  // Counts the removed items.
};

// Returns the request without items older than `time_min_ms`, or nothing if it is damaged.
std::optional<FilteredRequest> drop_older(std::string_view compressed,
                                          const queue::RecordInfo& info, int64_t time_min_ms);

// Returns two requests with half of the series each, in order; none if there is only one, or if the
// request is damaged.
std::vector<FilteredRequest> halve_request(std::string_view compressed,
                                           const queue::RecordInfo& info);

// The same request in protocol 1.0, without what that can't carry (histograms with custom buckets);
// empty if it is damaged.
std::optional<FilteredRequest> rewrite_as_v1(std::string_view compressed,
                                             const queue::RecordInfo& info);

}  // namespace alloy::prometheus::remote_write
