// Connections, sessions and links of AMQP 1.0 (docs.oasis-open.org/amqp/core/v1.0, part 2), as far
// as one who only receives needs them.
#include "components/otelcol/receiver/solace/amqp_link.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/formats/uuid.h"
#include "net/socket/dial.h"
#include "text/big_endian.h"

namespace alloy::otelcol::receiver_solace {
namespace {

constexpr std::string_view sasl_header("AMQP\x03\x01\x00\x00", 8);
constexpr std::string_view amqp_header("AMQP\x00\x01\x00\x00", 8);
constexpr uint8_t amqp_frame = 0;
constexpr uint8_t sasl_frame = 1;
constexpr uint32_t frame_bytes_max = 1 << 20;
constexpr size_t message_bytes_max = 64 << 20;
// The number of frames that the broker may send in advance.
constexpr uint32_t frames_ahead = 1 << 30;
// The maximum silence of the broker.
constexpr Duration idle_max = 20s;

enum Code : uint8_t {
  open_code = 0x10,
  begin_code = 0x11,
  attach_code = 0x12,
  flow_code = 0x13,
  transfer_code = 0x14,
  disposition_code = 0x15,
  detach_code = 0x16,
  end_code = 0x17,
  close_code = 0x18,
  accepted_code = 0x24,
  modified_code = 0x27,
  source_code = 0x28,
  target_code = 0x29,
  sasl_mechanisms_code = 0x40,
  sasl_init_code = 0x41,
  sasl_outcome_code = 0x44,
  properties_code = 0x73,
  data_code = 0x75,
};

// Returns the reason for the end of a link, session or connection.
std::string reason_of(const AmqpValue& performative) {
  const AmqpValue& error = performative[performative.code == detach_code ? 2 : 0];
  if (error.is_null()) return "the broker closed the connection";
  return fmt::format("{}: {}", error[0].text, error[1].text);
}

bool is_end(uint64_t code) { return code == detach_code || code == end_code || code == close_code; }

}  // namespace

Task<Result<std::unique_ptr<AmqpLink>>> AmqpLink::open(AmqpOptions options, AnyExecutor blocking,
                                                       Clock* clock, StopToken stop) {
  std::unique_ptr<AmqpLink> link(new AmqpLink(std::move(options), *clock));
  CO_TRY(
      link->connection_,
      co_await net::dial({.address = link->options_.address,
                          .port_usual = link->options_.tls ? uint16_t{5671} : uint16_t{5672},
                          .tls = link->options_.tls},
                         std::move(blocking), real_clock().steady() + idle_max, std::move(stop)));
  CO_TRY(co_await link->shake_hands());
  // From here on, keep_up() detects a silent broker.
  link->connection_->set_deadline(SteadyTime::max());
  co_return link;
}

Task<Result<>> AmqpLink::shake_hands() {
  CO_TRY(co_await log_in());
  outgoing_ += amqp_header;
  const std::string host = options_.address.substr(0, options_.address.rfind(':'));
  AmqpWriter open(open_code);
  open.text("alloy-" + random_uuid()).text(host).number(frame_bytes_max).null();
  open.number(static_cast<uint32_t>(idle_max / 1ms));
  put(amqp_frame, open);
  CO_TRY(co_await send_now());
  CO_TRY(co_await expect_protocol(amqp_header));
  CO_TRY(const AmqpValue opened, co_await expect(open_code));
  silence_max_ = std::chrono::milliseconds(opened[4].number);
  co_return co_await attach();
}

Task<Result<>> AmqpLink::log_in() {
  outgoing_ += sasl_header;
  CO_TRY(co_await send_now());
  CO_TRY(co_await expect_protocol(sasl_header));
  CO_TRY(const AmqpValue offer, co_await expect(sasl_mechanisms_code));
  const AmqpValue& mechanisms = offer[0];
  const bool is_offered = mechanisms.text == options_.mechanism ||
                          std::ranges::any_of(mechanisms.list, [&](const AmqpValue& each) {
                            return each.text == options_.mechanism;
                          });
  if (!is_offered) {
    co_return fail(fmt::format("the broker does not offer the login {}", options_.mechanism));
  }
  AmqpWriter init(sasl_init_code);
  put(sasl_frame, init.symbol(options_.mechanism).binary(options_.credentials));
  CO_TRY(co_await send_now());
  CO_TRY(const AmqpValue outcome, co_await expect(sasl_outcome_code));
  if (outcome[0].number != 0) co_return fail("the broker refuses the login");
  co_return Result<>();
}

Task<Result<>> AmqpLink::attach() {
  AmqpWriter begin(begin_code);
  put(amqp_frame, begin.null().number(0).number(frames_ahead).number(frames_ahead));
  AmqpWriter source(source_code);
  AmqpWriter attach(attach_code);
  // The fields are the link's name, its handle, the role "receiver", and default settle modes.
  attach.text("rx").number(0).boolean(true).null().null();
  put(amqp_frame, attach.described(source.text(options_.queue)).described(AmqpWriter(target_code)));
  CO_TRY(co_await send_now());
  CO_TRY(const AmqpValue begun, co_await expect(begin_code));
  next_transfer_ = static_cast<uint32_t>(begun[1].number);
  CO_TRY(const AmqpValue attached, co_await expect(attach_code));
  // If the broker refuses the link, the detach frame that follows has the reason.
  if (attached[5].is_null()) CO_TRY(co_await expect(detach_code));
  next_message_ = static_cast<uint32_t>(attached[9].number);
  grant_credit();
  co_return co_await send_now();
}

Task<Result<>> AmqpLink::read_more(size_t size) {
  if (consumed_ > 0) incoming_.erase(0, std::exchange(consumed_, 0));
  while (incoming_.size() < size) {
    char bytes[16384];
    waiting_since_ = clock_.steady();
    const auto got = co_await connection_->read(bytes, sizeof bytes);
    waiting_since_.reset();
    if (!got) co_return std::unexpected(got.error());
    if (*got == 0) co_return fail("the broker closed the connection");
    incoming_.append(bytes, *got);
  }
  co_return Result<>();
}

Task<Result<>> AmqpLink::expect_protocol(std::string_view header) {
  CO_TRY(co_await read_more(header.size()));
  consumed_ = header.size();
  if (incoming_.starts_with(header)) co_return Result<>();
  co_return fail("the broker speaks another protocol", ErrorKind::invalid);
}

Task<Result<AmqpLink::Frame>> AmqpLink::read_frame() {
  constexpr size_t head_bytes = 8;
  while (true) {
    CO_TRY(co_await read_more(head_bytes));
    const uint64_t size = from_big_endian(std::string_view(incoming_).substr(0, 4));
    const size_t begin = 4 * size_t{static_cast<unsigned char>(incoming_[4])};
    if (size < head_bytes || size > frame_bytes_max || begin < head_bytes || begin > size) {
      co_return fail("the broker sent a broken AMQP frame", ErrorKind::invalid);
    }
    CO_TRY(co_await read_more(size));
    consumed_ = size;
    std::string_view body = std::string_view(incoming_).substr(begin, size - begin);
    if (body.empty()) continue;  // An empty frame is the broker's heartbeat.
    CO_TRY(AmqpValue performative, read_amqp(body));
    co_return Frame{std::move(performative), body};
  }
}

Task<Result<AmqpValue>> AmqpLink::expect(uint64_t code) {
  while (true) {
    CO_TRY(Frame frame, co_await read_frame());
    const uint64_t got = frame.performative.code;
    if (is_end(got)) co_return fail(reason_of(frame.performative));
    if (got == code) co_return std::move(frame.performative);
    if (got != flow_code) {
      co_return fail(fmt::format("the broker sent {:#x} in place of {:#x}", got, code));
    }
  }
}

void AmqpLink::put(uint8_t type, const AmqpWriter& performative) {
  const std::string body = performative.bytes();
  const auto size = static_cast<uint32_t>(body.size() + 8);
  for (int shift = 24; shift >= 0; shift -= 8) outgoing_ += static_cast<char>(size >> shift);
  outgoing_ += '\x02';
  outgoing_ += static_cast<char>(type);
  outgoing_.append(2, '\0');
  outgoing_ += body;
}

Task<Result<>> AmqpLink::send_now() {
  const std::string bytes = std::exchange(outgoing_, {});
  co_return co_await connection_->write(bytes);
}

void AmqpLink::grant_credit() {
  credit_ = options_.unsettled_max - unsettled_;
  AmqpWriter flow(flow_code);
  flow.number(next_transfer_).number(frames_ahead).number(0).number(frames_ahead).number(0);
  put(amqp_frame, flow.number(next_message_).number(credit_));
}

Task<Result<AmqpMessage>> AmqpLink::receive() {
  std::string sections;
  uint32_t delivery = 0;
  while (true) {
    CO_TRY(const Frame frame, co_await read_frame());
    const AmqpValue& performative = frame.performative;
    if (is_end(performative.code)) co_return fail(reason_of(performative));
    if (performative.code != transfer_code) continue;
    ++next_transfer_;
    // Only the first part has to say which delivery it is.
    if (!performative[1].is_null()) delivery = static_cast<uint32_t>(performative[1].number);
    if (sections.size() + frame.payload.size() > message_bytes_max) {
      co_return fail("a message is too large");
    }
    sections += frame.payload;
    if (performative[5].number != 0) continue;  // More frames of the message follow.
    ++next_message_;
    ++unsettled_;
    if (credit_ > 0) --credit_;
    CO_TRY(AmqpMessage message, parse_message(sections));
    message.delivery = delivery;
    co_return message;
  }
}

void AmqpLink::settle(uint32_t delivery, Outcome outcome) {
  AmqpWriter state(outcome == Outcome::accepted ? accepted_code : modified_code);
  if (outcome == Outcome::failed) state.boolean(true);
  AmqpWriter disposition(disposition_code);
  disposition.boolean(true).number(delivery).number(delivery).boolean(true);
  put(amqp_frame, disposition.described(state));
  --unsettled_;
  if (credit_ <= options_.unsettled_max / 2) grant_credit();
  has_outgoing_.notify();
}

bool AmqpLink::is_silent() const {
  return waiting_since_ && clock_.steady() - *waiting_since_ > idle_max * 2;
}

Task<> AmqpLink::keep_up(StopSource connection, StopToken stop) {
  const Duration interval = silence_max_ > 0s ? std::min(silence_max_, idle_max) / 2 : idle_max / 2;
  for (Wake wake = Wake::notified; wake != Wake::stopped;) {
    wake = co_await has_outgoing_.wait(stop, interval);
    // An empty frame is a sign of life.
    if (wake == Wake::elapsed) outgoing_.append("\x00\x00\x00\x08\x02\x00\x00\x00", 8);
    const bool is_lost = is_silent() || (!outgoing_.empty() && !co_await send_now());
    if (!is_lost) continue;
    connection.request_stop();
    co_return;
  }
}

Result<AmqpMessage> parse_message(std::string_view sections) {
  AmqpMessage message;
  while (!sections.empty()) {
    TRY(const AmqpValue section, read_amqp(sections));
    if (section.code == properties_code) message.topic = section[2].text;
    if (section.code == data_code) message.data += section.text;
  }
  return message;
}

}  // namespace alloy::otelcol::receiver_solace
