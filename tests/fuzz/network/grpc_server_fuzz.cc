// Fuzzes a whole connection of a gRPC server: frames, headers, messages, the gate and the answers.
// Whatever a client sends, the connection ends with it and all memory is given back.
#include <atomic>
#include <cstdlib>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

#include "base/executor.h"
#include "net/grpc/server.h"

namespace {

using namespace alloy;
using namespace alloy::net::grpc;
namespace asio = boost::asio;

constexpr size_t message_bytes_max = 1 << 16;

class CountedMemory final : public net::RequestMemory {
 public:
  explicit CountedMemory(std::atomic<int>& count) : count_(count) { ++count_; }
  ~CountedMemory() override { --count_; }
  Result<> reserve(uint64_t bytes) override {
    has_refused_ = bytes > message_bytes_max + 1000;
    return has_refused_ ? fail("no room") : Result<>();
  }
  bool has_refused() const override { return has_refused_; }

 private:
  std::atomic<int>& count_;
  bool has_refused_ = false;
};

// The metadata `slow` and `stranger` choose what happens to a call.
class ObedientGate final : public CallGate {
 public:
  std::optional<Sender> identify(const Call& call) const override {
    if (call.metadata.contains("slow")) return std::nullopt;
    return judge(call);
  }
  Task<Sender> identify_slowly(Call call) const override { co_return judge(call); }
  std::unique_ptr<net::RequestMemory> make_memory() const override {
    return std::make_unique<CountedMemory>(memories);
  }

  mutable std::atomic<int> memories = 0;

 private:
  static Sender judge(const Call& call) {
    if (!call.metadata.contains("stranger")) return nullptr;
    return std::unexpected(Status{Code::unauthenticated, "who?"});
  }
};

Task<Reply> echo_one(Call call, std::string message) {
  if (message.size() > message_bytes_max || call.metadata.contains("stranger")) std::abort();
  co_return Reply(std::move(message));
}

Task<Status> echo_all(Call, std::shared_ptr<MessageStream> messages) {
  while (auto message = co_await messages->read())
    if (!co_await messages->write(*std::move(message))) break;
  co_return Status();
}

// Sends all, and reads until the server closes the connection.
void talk(const std::string& address, std::string_view bytes) {
  asio::io_context io;
  asio::ip::tcp::socket socket(io);
  const auto port = static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  boost::system::error_code error;
  socket.connect({asio::ip::address_v4::loopback(), port}, error);
  const std::string all = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + std::string(bytes);
  asio::write(socket, asio::buffer(all), error);
  socket.shutdown(asio::socket_base::shutdown_send, error);
  char answer[4096];
  while (!error) socket.read_some(asio::buffer(answer), error);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto gate = std::make_shared<ObedientGate>();
  ServerOptions options{.message_bytes_max = message_bytes_max, .gate = gate};
  options.methods["/e/One"] = unary(echo_one);
  options.methods["/e/All"] = streaming(echo_all);
  Executor executor{2};
  const auto server = Server::create(executor.any(), std::move(options));
  if (!server) return 0;  // A long search can use up the ports for a moment.
  TaskGroup running(executor.any());
  StopSource stop;
  running.spawn((*server)->run(stop.get_token()));
  talk((*server)->address(), {reinterpret_cast<const char*>(data), size});
  stop.request_stop();
  executor.run(running.join());
  if (gate->memories != 0 || (*server)->stats().calls_in_flight != 0) std::abort();
  return 0;
}
