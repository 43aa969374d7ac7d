#include "components/otelcol/exporter/kafka/message_sender.h"

#include <ranges>
#include <tuple>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::otelcol::exporter_kafka {
namespace {

// Splitting a message repeats its resource in each half, and can't help if the resource alone is
// too large. So all parts together are limited to this multiple of the message's size.
constexpr double halves_growth_max = 64;

Refusal refusal_for(std::string message, bool is_permanent,
                    StatusCode code = StatusCode::unavailable) {
  return {.code = is_permanent ? StatusCode::invalid_argument : code,
          .message = std::move(message),
          .is_permanent = is_permanent};
}

std::optional<Refusal> refusal_of(const KafkaMessage& message, const MessageOutcome& outcome) {
  if (outcome.is_taken) return std::nullopt;
  return refusal_for(fmt::format("a message of {} bytes for the topic {}: {}", message.value.size(),
                                 quote(message.topic), outcome.problem),
                     outcome.is_permanent, outcome.code);
}

}  // namespace

Sending KafkaSender::write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) {
  return send(piece, make_messages(piece, settings_for(piece), budget), stop);
}

const MessageSettings& KafkaSender::settings_for(const ExportRequest& piece) {
  return first_writer(piece, *this).settings_[static_cast<size_t>(piece.signal)];
}

Sending KafkaSender::send(ExportRequest request, Result<KafkaMessages> made, StopToken stop) {
  if (!made) co_return refusal_for(made.error().message(), true);
  std::vector<bool>& done = request.left_out->done_parts;
  done.resize(made->messages.size());
  KafkaMessages open{.messages = {}, .headers = std::move(made->headers)};
  std::vector<size_t> places;  // Each unsent message's index among all messages.
  for (size_t i = 0; i < made->messages.size(); ++i) {
    if (done[i]) continue;
    open.messages.push_back(std::move(made->messages[i]));
    places.push_back(i);
  }
  for (size_t sent = 0; sent < places.size();) {
    const auto outcomes = co_await producer_->send(&open, sent, stop);
    if (outcomes.empty()) co_return refusal_for("context canceled", false);
    std::optional<Refusal> problem;
    for (const MessageOutcome& outcome : outcomes) {
      const KafkaMessage& message = open.messages[sent];
      auto refusal = refusal_of(message, outcome);
      if (outcome.is_too_large) {
        KafkaMessages one{.messages = {message}, .headers = open.headers};
        refusal = co_await send_in_halves(request, std::move(one), stop);
      }
      if (outcome.is_too_large ? !refusal : request.is_done_with_part(message.items, refusal)) {
        done[places[sent]] = true;
      } else {
        problem = std::move(refusal);
      }
      ++sent;
    }
    if (problem) co_return problem;
  }
  if (made->oversized_items > 0) {
    request.is_done_with_part(made->oversized_items,
                              refusal_for("a resource is larger than max_message_bytes", true));
  }
  co_return std::nullopt;
}

// Halves a message until its parts are taken, in their order. A single item is tried by itself,
// because the brokers refuse a whole batch of the library. After a temporary failure, which is
// returned, the whole message comes again; otherwise all parts are counted.
Task<std::optional<Refusal>> KafkaSender::send_in_halves(ExportRequest request, KafkaMessages one,
                                                         StopToken stop) {
  const Encoding encoding = settings_for(request).encoding;
  std::vector<std::pair<size_t, std::optional<Refusal>>> settled;
  // A stack of the unsent parts, each with its remaining share of `halves_growth_max`.
  std::vector<std::pair<KafkaMessage, double>> open;
  double growth_left = halves_growth_max;
  const auto halve = [&](const KafkaMessage& message) {
    if (message.items <= 1 || growth_left < 2) return false;
    auto halves = halves_of(message, request.signal, encoding);
    if (!halves || halves->empty()) return false;
    size_t bytes = 0;
    for (const KafkaMessage& half : *halves) bytes += half.bytes();
    const double growth = static_cast<double>(bytes) / static_cast<double>(message.bytes());
    for (KafkaMessage& half : std::views::reverse(*halves))
      open.emplace_back(std::move(half), (growth_left / growth) - 1);
    return true;
  };
  if (!halve(one.messages[0])) open.emplace_back(one.messages[0], 0);
  while (!open.empty()) {
    std::tie(one.messages[0], growth_left) = std::move(open.back());
    open.pop_back();
    const auto outcomes = co_await producer_->send(&one, 0, stop);
    if (outcomes.empty()) co_return refusal_for("context canceled", false);
    if (outcomes[0].is_too_large && halve(one.messages[0])) continue;
    auto refusal = refusal_of(one.messages[0], outcomes[0]);
    if (refusal && !refusal->is_permanent) co_return refusal;
    settled.emplace_back(one.messages[0].items, std::move(refusal));
  }
  for (const auto& [items, refusal] : settled) request.is_done_with_part(items, refusal);
  co_return std::nullopt;
}

otlp::ClientKeys KafkaSender::client_keys() const {
  otlp::ClientKeys keys;
  for (const MessageSettings& settings : settings_) {
    keys.add_header(settings.topic_from_metadata_key);
    keys.add_header(settings.key_from_metadata_key);
    for (const std::string& name : settings.headers) keys.add_header(name);
  }
  return keys;
}

}  // namespace alloy::otelcol::exporter_kafka
