#include "components/shared/redis/client.h"

#include <fmt/format.h>

#include "base/contains.h"
#include "base/formats/stray_password.h"
#include "base/text.h"
#include "net/url.h"
#include "text/go_strings.h"

namespace alloy::redis {
namespace {

constexpr uint16_t port_usual = 6379;
constexpr int redirections_max = 5;
// INFO replies have a lower size limit, because each short line becomes a map entry and metrics.
constexpr size_t info_bytes_max = 16 << 20;

// A server that doesn't know AUTH quotes the beginning of its arguments.
std::string without_password(std::string_view error, const Client::Command& command) {
  if (command.front() != "AUTH") return std::string(error);
  error = error.substr(0, error.find(", with args beginning with"));
  constexpr size_t password_size_min = 8;  // Masking a shorter password would hit normal words.
  if (command.back().size() < password_size_min) return std::string(error);
  return replace_text(error, command.back(), "xxxxx", -1);
}

}  // namespace

Result<Address> Address::parse(std::string_view text) {
  Address address;
  if (text.starts_with("unix://")) text.remove_prefix(7);
  if (text.starts_with("tcp://")) text.remove_prefix(6);
  if (text.starts_with('/') || !text.contains("://")) {
    // Errors quote the address, so a login in another client's syntax is removed from it.
    address.place = text.starts_with('/') ? std::string(text)
                                          : without_stray_password(without_credentials(text));
    return address;
  }
  const auto url = net::parse_url(text);
  if (!url) return fail("redis_addr can't be read as a URL", ErrorKind::invalid);
  if (url->scheme != "redis" && url->scheme != "rediss" && url->scheme != "valkey" &&
      url->scheme != "valkeys")
    return fail("invalid redis URL scheme: " + url->scheme, ErrorKind::invalid);
  address.place = url->host;
  address.user = url->user;
  address.password = url->password.value_or("");
  address.has_only_user = !url->password;
  address.database = trim(url->path, "/");
  address.is_secure = url->scheme.ends_with("ss") || url->scheme == "valkeys";
  return address;
}

std::string without_credentials(std::string_view address) {
  const size_t scheme = address.find("://");
  const size_t start = scheme == address.npos ? 0 : scheme + 3;
  const size_t at = address.rfind('@');
  if (at == address.npos || at < start) return std::string(address);
  return std::string(address.substr(0, start)) + std::string(address.substr(at + 1));
}

Task<Result<std::unique_ptr<Client>>> Client::connect(ClientOptions options, SteadyTime deadline,
                                                      StopToken stop) {
  std::unique_ptr<Client> client(new Client(std::move(options), deadline, std::move(stop)));
  CO_TRY(co_await client->node(client->options_.address.place));
  co_return client;
}

Task<Result<Client::Node*>> Client::node(std::string place) {
  const auto known = nodes_.find(place);
  if (known != nodes_.end()) co_return &known->second;
  Node node;
  const Address& address = options_.address;
  net::DialOptions dial{.address = place, .port_usual = port_usual, .tls = {}};
  if (address.is_secure) dial.tls = options_.tls;
  CO_TRY(node.connection,
         co_await net::dial(std::move(dial), options_.blocking, next_deadline(), stop_));
  node.connection->set_deadline(deadline_);
  if (!address.password.empty()) {
    std::vector<std::string> login{"AUTH"};
    if (!address.user.empty()) login.push_back(address.user);
    login.push_back(address.password);
    CO_TRY(co_await exchange(&node, std::move(login)));
  }
  if (!address.database.empty() && address.database != "0") {
    std::vector<std::string> select{"SELECT", address.database};
    CO_TRY(co_await exchange(&node, std::move(select)));
  }
  if (!options_.name.empty()) {
    // The reply is ignored, because old or restricted servers refuse CLIENT SETNAME.
    Command set_name{"CLIENT", "SETNAME", options_.name};
    node.unsent = write_command(set_name);
    node.waiting.push_back(std::move(set_name));
  }
  co_return &nodes_.emplace(std::move(place), std::move(node)).first->second;
}

Task<Result<>> Client::send_ahead(std::vector<Command> commands) {
  CO_TRY(Node* const first, co_await node(options_.address.place));
  std::string text = std::exchange(first->unsent, {});
  for (Command& command : commands) {
    text += write_command(command);
    first->waiting.push_back(std::move(command));
  }
  co_return co_await first->connection->write(text);
}

SteadyTime Client::next_deadline() const {
  const SteadyTime now = real_clock().steady();
  const bool is_sooner = options_.timeout > 0s && options_.timeout < deadline_ - now;
  return is_sooner ? now + options_.timeout : deadline_;
}

Task<Result<Reply>> Client::exchange(Node* node, Command command) {
  node->connection->set_deadline(next_deadline());
  auto reply = co_await read_reply(node, std::move(command));
  node->connection->set_deadline(deadline_);
  co_return reply;
}

Task<Result<Reply>> Client::read_reply(Node* node, Command command) {
  if (!contains(node->waiting, command)) {
    const std::string text = std::exchange(node->unsent, {}) + write_command(command);
    node->waiting.push_back(command);
    CO_TRY(co_await node->connection->write(text));
  }
  std::string piece(16 << 10, '\0');
  while (true) {
    CO_TRY(std::optional<Reply> reply, node->reader.next());
    if (!reply) {
      CO_TRY(const size_t got, co_await node->connection->read(piece.data(), piece.size()));
      if (got == 0) co_return fail("EOF");
      node->reader.add(std::string_view(piece).substr(0, got));
      continue;
    }
    if (node->waiting.empty()) co_return fail("not an answer of Redis: nothing was asked");
    const bool is_wanted = node->waiting.front() == command;
    node->waiting.pop_front();
    if (!is_wanted) continue;
    if (reply->kind == Reply::Kind::error)
      co_return fail(without_password(reply->text, command), ErrorKind::invalid);
    if (reply->text.size() > info_bytes_max && contains(command, "INFO"))
      co_return fail(fmt::format("the answer to INFO is larger than {} MiB", info_bytes_max >> 20));
    co_return *std::move(reply);
  }
}

Task<Result<Reply>> Client::ask(Command command) {
  std::string place = options_.address.place;
  for (int i = 0;; ++i) {
    CO_TRY(Node* const asked, co_await node(place));
    auto reply = co_await exchange(asked, command);
    if (reply || !options_.is_cluster || i == redirections_max) co_return reply;
    // A redirection looks like "MOVED 3999 127.0.0.1:6381".
    const std::string_view message = reply.error().message();
    if (!message.starts_with("MOVED ")) co_return reply;
    place = message.substr(message.rfind(' ') + 1);
  }
}

}  // namespace alloy::redis
