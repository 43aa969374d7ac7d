// A language server for configurations: what an editor says comes in as bytes, answers go out
// through a function. It speaks the Language Server Protocol 3.17.
//
// Messages are read before any of them is answered, so that a request can still be cancelled and
// diagnostics wait until nobody types.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lsp/diagnosis.h"
#include "lsp/message_reader.h"
#include "lsp/session.h"

namespace alloy::lsp {

struct ServerOptions {
  runtime::ValidateOptions language;
  ConfigurationRule rule = ConfigurationRule::automatic;
  std::string version;     // The version that is sent to the client.
  std::string manual_url;  // The base URL for links in hints; empty means no links.
};

class Server {
 public:
  using Send = std::function<void(std::string_view bytes)>;

  Server(ServerOptions options, Send send);

  // Reads messages; work() answers them.
  void receive(std::string_view bytes);
  // Does the next thing that waits to be done. False if there is nothing.
  bool work();

  // Returns true after the notification `exit`, or when the client is gone.
  bool is_over() const { return is_over_; }
  // Returns 0 if the client asked for a shutdown first, and 1 otherwise.
  int exit_status() const { return state_ == State::shut_down ? 0 : 1; }
  // The process of the client, if it is known. The server ends with it.
  std::optional<int> client_process() const { return client_process_; }

 private:
  enum class State : unsigned char { starting, running, shut_down };

  struct Message {
    Scratch scratch;
    std::string body;
    JsonValue content;
    std::optional<ResponseError> mistake;  // Why the message can't be answered.
  };

  void read(Result<std::string> body);
  void cancel(const JsonValue& id);
  void answer(Message& message);
  Answer call(std::string_view method, const JsonValue& parameters, Scratch& scratch);
  Answer initialize(const JsonValue& parameters, Scratch& scratch);
  void read_folders(const JsonValue& parameters);
  void notice(std::string_view method, const JsonValue& parameters);
  void open(const JsonValue& parameters);
  void change(const JsonValue& parameters);
  void close(const JsonValue& parameters);
  void watch_files();
  void complain(std::string_view text);
  void respond(const JsonValue& id, const Answer& answer, Scratch& scratch);
  void send(const JsonValue& message);
  void send_notice(std::string_view method, const JsonValue& parameters, Scratch& scratch);

  ServerOptions options_;
  Send send_;
  Session session_;
  Diagnosis diagnosis_;
  MessageReader reader_;
  std::deque<std::unique_ptr<Message>> waiting_;
  State state_ = State::starting;
  bool is_over_ = false;
  std::optional<int> client_process_;
};

}  // namespace alloy::lsp
