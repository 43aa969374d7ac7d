// A connection to a Redis server, or to the nodes of a cluster.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "base/clock.h"
#include "base/task.h"
#include "components/shared/redis/reply.h"
#include "net/socket/dial.h"

namespace alloy::redis {

// A Redis address, such as "redis://user:password@host:6379/2", "host:6379",
// "unix:///run/redis.sock" or "/run/redis.sock".
struct Address {
  std::string place;  // The host and port, or the socket path, for net::dial().
  std::string user;
  std::string password;
  std::string database;
  bool is_secure = false;
  bool has_only_user = false;  // True for "redis://word@host", where the word may be the password.

  static Result<Address> parse(std::string_view text);
};
// Returns the address without user and password, for use in labels.
std::string without_credentials(std::string_view address);

struct ClientOptions {
  Address address;
  net::TlsClientOptions tls;
  std::string name;         // The name for CLIENT SETNAME, which is skipped if it is empty.
  bool is_cluster = false;  // If true, MOVED redirections are followed.
  Duration timeout{};       // The timeout per connection attempt and per reply. Zero disables it.
  AnyExecutor blocking;
};

class Client {
 public:
  // Connects and logs in. The deadline applies to all operations of the client.
  static Task<Result<std::unique_ptr<Client>>> connect(ClientOptions options, SteadyTime deadline,
                                                       StopToken stop);

  using Command = std::vector<std::string>;

  // Sends a command and returns its reply. An error reply from the server becomes an error.
  Task<Result<Reply>> ask(Command command);
  // Pipelines commands in one round trip. ask() must then be called for them in the same order.
  // Replies that aren't asked for are skipped.
  Task<Result<>> send_ahead(std::vector<Command> commands);

 private:
  struct Node {
    std::unique_ptr<net::ClientConnection> connection;
    ReplyReader reader;
    std::string unsent;           // Encoded commands that are sent with the next write.
    std::deque<Command> waiting;  // The commands that await a reply, oldest first.
  };

  Client(ClientOptions options, SteadyTime deadline, StopToken stop)
      : options_(std::move(options)), deadline_(deadline), stop_(std::move(stop)) {}
  Task<Result<Node*>> node(std::string place);
  Task<Result<Reply>> exchange(Node* node, Command command);
  static Task<Result<Reply>> read_reply(Node* node, Command command);
  SteadyTime next_deadline() const;

  const ClientOptions options_;
  const SteadyTime deadline_;
  const StopToken stop_;
  std::map<std::string, Node> nodes_;  // The key is the address.
};

}  // namespace alloy::redis
