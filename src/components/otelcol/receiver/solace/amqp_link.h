// Receives messages from a queue of a broker that speaks AMQP 1.0, and says what became of them.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "components/otelcol/receiver/solace/amqp_value.h"
#include "net/socket/client_connection.h"

namespace alloy::otelcol::receiver_solace {

struct AmqpOptions {
  std::string address;  // The broker as "host:port".
  std::optional<net::TlsClientOptions> tls;
  std::string mechanism;  // The SASL mechanism, such as "PLAIN".
  std::string credentials;
  std::string queue;
  uint32_t unsettled_max = 1000;
};

struct AmqpMessage {
  uint32_t delivery = 0;
  std::string topic;  // The message's `to` property.
  std::string data;
};

enum class Outcome : uint8_t {
  accepted,
  failed,  // The broker may redeliver the message.
};

// All methods must be called on one strand.
class AmqpLink {
 public:
  // Opens the connection, session and link to the queue. `stop` ends the connection at any time.
  static Task<Result<std::unique_ptr<AmqpLink>>> open(AmqpOptions options, AnyExecutor blocking,
                                                      Clock* clock, StopToken stop);

  Task<Result<AmqpMessage>> receive();
  // Queues the outcome of a delivery, which is sent to the broker soon.
  void settle(uint32_t delivery, Outcome outcome);

  // Sends pending frames and heartbeats until it is asked to stop. Stops `connection` when it is
  // lost, or when the broker is silent for too long. Runs beside receive().
  Task<> keep_up(StopSource connection, StopToken stop);

 private:
  struct Frame {
    AmqpValue performative;
    std::string_view payload;
  };

  AmqpLink(AmqpOptions options, Clock& clock) : options_(std::move(options)), clock_(clock) {}
  bool is_silent() const;
  Task<Result<>> shake_hands();
  Task<Result<>> log_in();
  Task<Result<>> attach();
  Task<Result<>> expect_protocol(std::string_view header);
  Task<Result<>> read_more(size_t size);
  // Returns the next non-empty frame, which is valid until the next call.
  Task<Result<Frame>> read_frame();
  // Reads the next frame, and fails unless it is this performative.
  Task<Result<AmqpValue>> expect(uint64_t code);
  Task<Result<>> send_now();
  void put(uint8_t type, const AmqpWriter& performative);
  void grant_credit();

  const AmqpOptions options_;
  Clock& clock_;
  std::unique_ptr<net::ClientConnection> connection_;
  std::string incoming_;
  size_t consumed_ = 0;   // The used part of incoming_.
  std::string outgoing_;  // The message that keep_up() sends.
  Event has_outgoing_;
  Duration silence_max_ = 0s;  // How long the broker waits for a message from us; 0 means for ever.
  // When the present wait for the broker's data began, or nothing if there is no wait.
  std::optional<SteadyTime> waiting_since_;
  uint32_t next_transfer_ = 0;  // The broker's number for the next frame with a part of a message.
  uint32_t next_message_ = 0;   // The broker's number for the next message.
  uint32_t unsettled_ = 0;      // The number of unsettled messages.
  uint32_t credit_ = 0;         // The number of further messages that the broker may send.
};

// The topic and the data of a message.
Result<AmqpMessage> parse_message(std::string_view sections);

}  // namespace alloy::otelcol::receiver_solace
