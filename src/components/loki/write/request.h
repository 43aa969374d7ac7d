// The push request that is being filled: streams of one tenant, in memory that is a file. What has
// been committed survives the process.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/loki/write/streams.h"
#include "components/shared/outgoing/envelope.h"
#include "components/shared/outgoing/open_request.h"
#include "signals/log_batch.h"

namespace alloy::loki::write {

// The meaning of the elements in queue::Counts.
inline constexpr size_t entries_count = 0;
inline constexpr size_t bytes_count = 1;  // The size of the compressed request.

// A record is the tenant, and the request exactly as it is sent.
using outgoing::Envelope;
using outgoing::open_envelope;

// Turns the open request that a dead process left behind into a queue record.
bool finish_open_request(std::span<const char> bytes, queue::RecordInfo& info,
                         std::string& payload);

// Returns two requests with half of the entries each, in order; none if there is only one entry.
std::vector<queue::Record> halve_request(const queue::Record& record);

// Returns the labels and the line of the first entry, for people to read.
std::string first_entry_of(const queue::Record& record);

// Entries of one stream that stand together; the same stream may have several pieces.
struct StreamPiece {
  uint32_t stream;  // The stream's number in the request.
  uint32_t begin;   // The byte offset in the file.
};

class PushRequest final : public outgoing::OpenRequest {
 public:
  using OpenRequest::OpenRequest;

  // Call this before adding entries of a stream. It may have been forgotten and made anew since
  // the request got its last entry.
  void recognize(Stream& stream);

  // Tells whether the request or stream would exceed its limits. An empty request is never full.
  enum class Room : unsigned char { enough, request_is_full, too_many_streams };
  Room room_for(const Stream& stream, size_t bytes, const EncodingSettings& settings) const;

  size_t streams() const { return first_pieces_.size(); }

  // Adds an entry. False (and nothing is changed): the file has no room for it.
  bool add(Stream& stream, const LogEntry& entry, int64_t read_at_us);
  // Returns the required size of the file for this entry.
  size_t bytes_wanted(const Stream& stream, const LogEntry& entry) const;

 private:
  void start() override;
  size_t flush() override;
  outgoing::Pack finish() override;
  void end_piece();

  uint64_t number_ = 0;  // Identifies this request in Stream::in_request. Unique in the program.
  size_t used_ = 0;
  size_t line_bytes_ = 0;
  HashedList<StreamPiece> first_pieces_;  // The first piece of each stream, by its hash.
  std::vector<StreamPiece> pieces_;
};

}  // namespace alloy::loki::write
