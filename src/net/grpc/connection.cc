#include "net/grpc/connection.h"

namespace alloy::net::grpc {
namespace {

std::string framing(Packing packing, size_t size) {
  const Prefix prefix = make_prefix(packing, size);
  return {prefix.begin(), prefix.end()};
}

}  // namespace

Outgoing::Outgoing(Packing packing, std::string_view borrowed)
    : http2::Outgoing(borrowed, framing(packing, borrowed.size())) {}

// The text is only moved within the constructor, after its size has been taken.
Outgoing::Outgoing(Packing packing, std::string text)
    : http2::Outgoing(std::move(text), framing(packing, text.size())) {}  // NOLINT(*-after-move)

// Data counts as consumed while a reader waits for more of the message, because a message that is
// larger than the window must get through. Once the message is complete, its reader decides.
void Connection::receive_data(http2::Stream& given, std::string_view data) {
  auto& stream = static_cast<Stream&>(given);
  // An unread stream must not use up the connection's window; only its own window stays closed.
  consume_connection(data.size());
  stream.held_bytes += data.size();
  if (Status broken = stream.reader.add(data); !broken.is_ok()) return give_up(stream, broken);
  receive_more(stream, data.size());
  if (stream.reader.ready() == 0) return consume(stream.id, std::exchange(stream.held_bytes, 0));
  if (stream.on_readable) std::exchange(stream.on_readable, nullptr)();
}

std::optional<Message> Connection::take_message(Stream& stream) {
  if (stream.reader.ready() == 0) return std::nullopt;
  Status broken;
  Message message = stream.reader.take(broken);
  if (!broken.is_ok()) {
    give_up(stream, std::move(broken));
  } else if (stream.reader.ready() == 0 && !stream.is_closed) {
    consume(stream.id, std::exchange(stream.held_bytes, 0));
    flush();
  }
  return message;
}

}  // namespace alloy::net::grpc
