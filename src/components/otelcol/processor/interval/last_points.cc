#include "components/otelcol/processor/interval/last_points.h"

#include <algorithm>
#include <utility>

#include "base/protobuf.h"

namespace alloy::otelcol::interval {
namespace {

constexpr size_t batch_bytes = size_t{1} << 20;

// Encodes a resource or scope with its schema URL, as fields of the enclosing message.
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

void LastPoints::begin_batch(const std::string& sender) {
  sender_ = &sender;
  resource_ = nullptr;
  scope_ = nullptr;
  keys_.front() = otlp::Digest().add(sender);
}

void LastPoints::begin_metric(const ottl::Context& context) {
  using otlp::Digest;
  context_ = &context;
  auto& [of_sender, of_resource, of_scope, of_metric, of_data] = keys_;
  if (std::exchange(resource_, context.resource) != context.resource)
    of_resource = Digest(of_sender).add(context.resource->read().attributes);
  if (std::exchange(scope_, context.scope) != context.scope) {
    const otlp::Scope& scope = context.scope->read();
    of_scope = Digest(of_resource).add(scope.name).add(scope.version).add(scope.attributes);
  }
  const otlp::Metric& metric = context.metric().read();
  of_metric = Digest(of_scope)
                  .add(metric.name)
                  .add(metric.unit)
                  .add(uint64_t{field_of_data(type_of(metric))});
  of_data = Digest(of_metric).add(uint64_t{0});
}

bool LastPoints::keep(const otlp::Attributes& attributes, uint64_t time, std::string_view encoded) {
  const otlp::Digest key = otlp::Digest(keys_.back()).add(attributes);
  const auto known = by_key_.find(key);
  if (known != by_key_.end()) {
    Node& point = *known->second;
    // A forwarded point may arrive again with the same time, if the next component refused it.
    if (time < point.time || (time == point.time && !point.is_overtaken)) return true;
    // Known series may grow a little beyond the memory limit.
    point.is_overtaken = encoded.size() > point.own.size() && bytes_ >= room_bytes_ / 8 * 9;
    if (point.is_overtaken) encoded = {};
    bytes_ += encoded.size() - point.own.size();
    point.own = encoded;
    if (point.own.capacity() > 2 * encoded.size()) point.own.shrink_to_fit();
    point.time = time;
    return !point.is_overtaken;
  }
  if (series_ >= series_max || bytes_ >= room_bytes_) return false;
  Node& data = node_at(Level::data);
  Node& point = nodes_.emplace_back(Node{.field = 1, .own = std::string(encoded), .time = time});
  data.inner.push_back(&point);
  by_key_.emplace(key, &point);
  ++series_;
  bytes_ += sizeof point + encoded.size();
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

// Appends the node's children that aren't passed on yet, until `room` is used up.
void LastPoints::append_inner(Node& node, size_t& room, std::string& out) {
  while (node.passed < node.inner.size() && room > 0) {
    Node& inner = *node.inner[node.passed];
    // Each batch repeats its resources and scopes, so a large one gets at least as many bytes of
    // points.
    room = std::max(room, inner.own.size());
    std::string content = inner.own;
    append_inner(inner, room, content);
    if (!inner.is_overtaken) protobuf::append_bytes_field(out, inner.field, content);
    room -= std::min(room, inner.own.size());
    if (inner.passed == inner.inner.size()) ++node.passed;
  }
}

void LastPoints::pass_on(
    const std::function<void(const std::string& sender, otlp::Part metrics)>& take) {
  for (Node* sender : senders_) {
    while (sender->passed < sender->inner.size()) {
      otlp::Part metrics;
      size_t room = batch_bytes;
      append_inner(*sender, room, metrics.encoded);
      metrics.items = otlp::count_items(otlp::Signal::metrics, metrics.encoded);
      take(sender->own, std::move(metrics));
    }
  }
}

}  // namespace alloy::otelcol::interval
