// The last point of each series. Resources, scopes and metrics are kept once for all their points.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "ottl/context.h"
#include "signals/otlp/batch.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol::interval {

// The class isn't thread-safe.
class LastPoints {
 public:
  // Points of further series are refused.
  static constexpr size_t series_max = 1'000'000;
  static constexpr size_t bytes_max = size_t{256} << 20;

  explicit LastPoints(size_t room_bytes) : room_bytes_(room_bytes) {}

  // These set the sender and metric of the next points. The argument must live until the next call.
  void begin_batch(const std::string& sender);
  void begin_metric(const ottl::Context& context);
  // Keeps a point of the current metric unless a later one is kept. Returns false if full.
  bool keep(const otlp::Attributes& attributes, uint64_t time, std::string_view encoded);

  // Hands all points over, in batches of about a MiB. Call it once.
  void pass_on(const std::function<void(const std::string& sender, otlp::Part metrics)>& take);

 private:
  enum class Level : uint8_t { sender, resource, scope, metric, data };
  // A protobuf message without its nested list of messages.
  struct Node {
    uint32_t field = 0;         // The field number in the parent message.
    std::string own;            // The encoded fields, or the client's identity.
    uint64_t time = 0;          // The timestamp, if the node is a point.
    bool is_overtaken = false;  // A newer point didn't fit in memory and was forwarded.
    std::vector<Node*> inner;
    size_t passed = 0;  // The number of child nodes that were sent completely.
  };

  // Returns the node of the current metric at a level, which is made if necessary.
  Node& node_at(Level level);
  Node make_node(Level level) const;
  static void append_inner(Node& node, size_t& room, std::string& out);

  size_t room_bytes_;
  std::deque<Node> nodes_;
  std::vector<Node*> senders_;
  boost::unordered_flat_map<otlp::Digest, Node*, otlp::DigestHash> by_key_;
  size_t series_ = 0;
  size_t bytes_ = 0;
  // The current metric, and the lookup keys from its sender down to the level `data`.
  const std::string* sender_ = nullptr;
  const ottl::Context* context_ = nullptr;
  const otlp::Lazy<otlp::Resource>* resource_ = nullptr;
  const otlp::Lazy<otlp::Scope>* scope_ = nullptr;
  std::array<otlp::Digest, 5> keys_;
};

}  // namespace alloy::otelcol::interval
