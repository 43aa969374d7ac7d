#include "components/otelcol/processor/interval/last_points.h"

#include <utility>

#include "base/protobuf.h"

namespace alloy::otelcol::interval {
namespace {

// The fields in which a resource or scope has itself and its schema URL.
template <class Message>
std::string encode_head(const otlp::Lazy<Message>& message, std::string_view schema_url) {
  std::string content;
  message.append_to(content);
  std::string head;
  protobuf::append_bytes_field(head, 1, content);
  if (!schema_url.empty()) protobuf::append_bytes_field(head, 3, schema_url);
  return head;
}

uint32_t field_of_data(otlp::MetricType type) {
  constexpr uint32_t fields[] = {0, 5, 7, 9, 10, 11};
  return fields[std::to_underlying(type)];
}

}  // namespace

void LastPoints::begin_metric(const std::string& sender, const ottl::Context& context) {
  sender_ = &sender;
  context_ = &context;
  const otlp::Scope& scope = context.scope->read();
  const otlp::Metric& metric = context.metric().read();
  otlp::Digest key;
  keys_ = {key.add(sender), key.add(context.resource->read().attributes),
           key.add(scope.name).add(scope.version).add(scope.attributes),
           key.add(metric.name).add(metric.unit).add(uint64_t{field_of_data(type_of(metric))}),
           key.add(uint64_t{0})};
}

bool LastPoints::keep(const otlp::Attributes& attributes, uint64_t time, std::string_view encoded) {
  const otlp::Digest key = otlp::Digest(keys_.back()).add(attributes);
  const auto known = by_key_.find(key);
  if (known != by_key_.end()) {
    Node& point = *known->second;
    if (time <= point.time) return true;
    bytes_ += encoded.size() - point.own.size();
    point.own = encoded;
    point.time = time;
    return true;
  }
  if (series_ >= series_max || bytes_ >= bytes_max) return false;
  Node& data = node_at(Level::data);
  Node& point = nodes_.emplace_back(Node{.field = 1, .own = std::string(encoded), .time = time});
  data.inner.push_back(&point);
  by_key_.emplace(key, &point);
  ++series_;
  bytes_ += encoded.size();
  return true;
}

LastPoints::Node& LastPoints::node_at(Level level) {
  const auto index = std::to_underlying(level);
  if (const auto known = by_key_.find(keys_[index]); known != by_key_.end()) return *known->second;
  std::vector<Node*>& around =
      level == Level::sender ? senders_ : node_at(static_cast<Level>(index - 1)).inner;
  Node& node = nodes_.emplace_back(make_node(level));
  around.push_back(&node);
  by_key_.emplace(keys_[index], &node);
  bytes_ += sizeof node + node.own.size();
  return node;
}

LastPoints::Node LastPoints::make_node(Level level) const {
  const ottl::Context& context = *context_;
  if (level == Level::sender) return {.own = *sender_};
  if (level == Level::resource) {
    return {.field = 1, .own = encode_head(*context.resource, context.resource_schema_url.read())};
  }
  if (level == Level::scope) {
    return {.field = 2, .own = encode_head(*context.scope, context.scope_schema_url.read())};
  }
  const otlp::Metric& metric = context.metric().read();
  if (level == Level::metric) {
    const auto bare = otlp::Lazy<otlp::Metric>::create(context.scratch);
    bare.edit().name = metric.name;
    bare.edit().description = metric.description;
    bare.edit().unit = metric.unit;
    bare.edit().metadata = metric.metadata;
    Node node{.field = 2};
    bare.append_to(node.own);
    return node;
  }
  const auto bare = otlp::Lazy<otlp::Sum>::create(context.scratch);
  bare.edit().temporality = temporality_of(metric);
  bare.edit().is_monotonic = metric.sum.exists() && metric.sum.read().is_monotonic;
  Node node{.field = field_of_data(type_of(metric))};
  bare.append_to(node.own);
  return node;
}

void LastPoints::append(const Node& node, std::string& out) {
  if (node.inner.empty()) return protobuf::append_bytes_field(out, node.field, node.own);
  std::string content = node.own;
  for (const Node* inner : node.inner) append(*inner, content);
  protobuf::append_bytes_field(out, node.field, content);
}

std::vector<LastPoints::OfSender> LastPoints::encode() const {
  std::vector<OfSender> all;
  for (const Node* sender : senders_) {
    otlp::Part& metrics = all.emplace_back(OfSender{.sender = sender->own}).metrics;
    for (const Node* resource : sender->inner) append(*resource, metrics.encoded);
    metrics.items = otlp::count_items(otlp::Signal::metrics, metrics.encoded);
  }
  return all;
}

}  // namespace alloy::otelcol::interval
