// A member of a Kafka consumer group. librdkafka handles the protocol on its own threads; it is
// loaded when the first consumer is opened. Only functions that say so block.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"

namespace alloy::kafka {

struct Partition {
  std::string topic;
  int32_t number = 0;

  friend auto operator<=>(const Partition&, const Partition&) = default;
};
using Partitions = std::vector<Partition>;
// Maps each partition to the offset of the next message to read.
using Offsets = std::map<Partition, int64_t>;

// Details of a message that are rarely needed and costly to get. They are valid until the next
// poll().
class MessageDetails {
 public:
  virtual ~MessageDetails() = default;
  virtual std::vector<std::pair<std::string_view, std::string_view>> headers() const = 0;
  // The end offset of the partition as of the broker's last response; -1 if it is unknown.
  virtual int64_t end_offset() const = 0;
};

// An event of a consumer. Texts are valid until the next poll().
struct Message {
  std::string_view topic;
  int32_t partition = 0;
  int64_t offset = 0;
  std::string_view key;
  std::string_view value;
  int64_t timestamp_ms = -1;                // -1 if the message has no timestamp.
  int32_t broker = -1;                      // The id of the broker that sent the message.
  const MessageDetails* details = nullptr;  // Null if no details are available.
};
// The group has assigned these partitions to this consumer, which must call accept().
struct Assigned {
  Partitions partitions;
};
// The group revokes these partitions. Commit their offsets, then call give_back().
struct Revoked {
  Partitions partitions;
};
struct Committed {
  Result<> result;
};
struct TokenWanted {};
struct Failure {
  std::string message;
  bool is_lasting = false;  // True if the failure persists, as with no broker or no permission.
};
using ConsumerEvent = std::variant<Message, Assigned, Revoked, Committed, TokenWanted, Failure>;

struct ConsumerOptions {
  // Settings for librdkafka: "bootstrap.servers" and so on.
  std::vector<std::pair<std::string, std::string>> settings;
  bool wants_tokens = false;  // Set this for the SASL mechanism OAUTHBEARER.
  // Both callbacks may run on any thread. `wake` signals that poll() has an event, and `log`
  // receives librdkafka's messages with their syslog level.
  std::function<void()> wake;
  std::function<void(int level, std::string_view text)> log;
};

class Consumer {
 public:
  static Result<std::unique_ptr<Consumer>> open(ConsumerOptions options);
  // The destructor blocks for a while unless close() has completed.
  virtual ~Consumer() = default;

  // The next event, if there is one.
  virtual std::optional<ConsumerEvent> poll() = 0;

  // Returns the names of all topics. The call blocks.
  virtual Result<std::vector<std::string>> topics(std::stop_token stop) = 0;
  // Replaces the subscribed topics. With an empty list, the consumer leaves the group.
  virtual Result<> subscribe(const std::vector<std::string>& topics) = 0;

  // Returns the partitions for which the group has never committed an offset, with their ends. An
  // end that can't be looked up is negative. The call blocks.
  virtual Result<Offsets> find_unread(const Partitions& partitions) = 0;
  // Accepts assigned partitions. Those in `from_end` begin at that end, and the
  // others at the committed offset or with the oldest message.
  virtual Result<> accept(const Partitions& partitions, const Offsets& from_end) = 0;
  virtual Result<> give_back(const Partitions& partitions) = 0;
  // Stops messages of these partitions. Messages that have arrived but weren't polled arrive again.
  // A partition stays paused even if it is given back and assigned again.
  virtual void pause(const Partitions& partitions) = 0;
  virtual void resume(const Partitions& partitions) = 0;
  // Commits asynchronously. poll() later returns the result as a Committed event.
  virtual void commit(const Offsets& offsets) = 0;
  virtual std::string member_id() const = 0;

  virtual Result<> set_token(const std::string& token, int64_t expires_unix_ms) = 0;
  virtual void refuse_token(const std::string& why) = 0;

  // Begins to leave the group. Keep calling poll() and giving back revoked partitions until
  // is_closed() is true.
  virtual void close() = 0;
  virtual bool is_closed() const = 0;
};

}  // namespace alloy::kafka
