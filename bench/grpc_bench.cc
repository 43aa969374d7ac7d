// Measures the processor time that our servers need for a request of 100 KB, over gRPC and over
// HTTP/1.1. The client only writes prepared bytes, and its thread doesn't count.
#include <ctime>
#include <functional>
#include <string>

#include <benchmark/benchmark.h>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <fmt/format.h>

#include "base/executor.h"
#include "net/grpc/compression.h"
#include "net/grpc/server.h"
#include "net/http/server/http_server.h"

namespace {

using namespace alloy;
namespace asio = boost::asio;

double seconds_of(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) * 1e-9;
}

// The time of all threads but this one.
double others_time() {
  return seconds_of(CLOCK_PROCESS_CPUTIME_ID) - seconds_of(CLOCK_THREAD_CPUTIME_ID);
}

std::string body_of(size_t size) {
  std::string body;
  for (uint32_t seed = 1; body.size() < size; seed = seed * 1'664'525 + 1'013'904'223)
    body += fmt::format("service.name={} ", seed >> 16);
  body.resize(size);
  return body;
}

// Sends the same request over and over and reads each answer up to `end`.
void ask(benchmark::State& state, const std::string& address, std::string_view greeting,
         const std::function<std::string(uint32_t)>& make_request, std::string_view end) {
  asio::io_context io;
  asio::ip::tcp::socket socket(io);
  const auto port = static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  socket.connect({asio::ip::address_v4::loopback(), port});
  socket.set_option(asio::ip::tcp::no_delay(true));
  asio::write(socket, asio::buffer(greeting));
  uint32_t number = 0;
  std::string answer;
  char buffer[16 << 10];
  for (auto _ : state) {
    const std::string request = make_request(number++);
    const double before = others_time();
    asio::write(socket, asio::buffer(request));
    for (answer.clear(); !answer.contains(end);)
      answer.append(buffer, socket.read_some(asio::buffer(buffer)));
    state.SetIterationTime(others_time() - before);
  }
}

template <class Server>
class Running {
 public:
  Running(Executor& executor, Result<std::unique_ptr<Server>> server)
      : executor_(executor), server_(*std::move(server)), tasks_(executor.any()) {
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~Running() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  std::string address() const { return server_->address(); }

 private:
  Executor& executor_;
  std::unique_ptr<Server> server_;
  StopSource stop_;
  TaskGroup tasks_;
};

void http1(benchmark::State& state) {
  Executor executor(1);
  const net::Handler handler = [](net::ServerRequest request) -> Task<net::ServerResponse> {
    const auto body = co_await request.body->read_all(64 << 20);
    benchmark::DoNotOptimize(body);
    co_return net::text_response(200, "taken");
  };
  const Running server(executor, net::HttpServer::create(executor.any(), {}, handler));
  const std::string body = body_of(static_cast<size_t>(state.range(0)));
  const std::string request =
      fmt::format("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n\r\n{}", body.size(), body);
  ask(state, server.address(), "", [&](uint32_t) { return request; }, "taken\n");
}
BENCHMARK(http1)->Arg(100)->Arg(100'000)->Arg(1'000'000)->UseManualTime();

std::string frame(int type, int flags, uint32_t stream, std::string_view payload) {
  std::string out;
  for (const int shift : {16, 8, 0}) out += static_cast<char>(payload.size() >> shift & 0xff);
  out += static_cast<char>(type);
  out += static_cast<char>(flags);
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(stream >> shift & 0xff);
  return out + std::string(payload);
}

std::string field(std::string_view name, std::string_view value) {
  std::string out(1, '\0');
  for (const std::string_view text : {name, value}) {
    out += static_cast<char>(text.size());
    out += text;
  }
  return out;
}

// Returns the frames of a call as Go's client sends them: 16 KiB each, and the last one ends the
// stream.
std::string call(uint32_t stream, std::string_view message, bool is_compressed) {
  const std::string head = field(":method", "POST") + field(":scheme", "http") +
                           field(":path", "/test.Bench/Take") + field(":authority", "x") +
                           field("content-type", "application/grpc") + field("te", "trailers") +
                           field("user-agent", "grpc-go/1.80.0") +
                           field("grpc-encoding", is_compressed ? "gzip" : "identity") +
                           field("grpc-timeout", "4999999u");
  std::string data(1, static_cast<char>(is_compressed));
  for (const int shift : {24, 16, 8, 0}) data += static_cast<char>(message.size() >> shift & 0xff);
  data += message;
  std::string out = frame(1, 4, stream, head);
  for (size_t at = 0; at < data.size(); at += 16'384) {
    const bool is_last = at + 16'384 >= data.size();
    out += frame(0, is_last ? 1 : 0, stream, std::string_view(data).substr(at, 16'384));
  }
  return out;
}

Task<net::grpc::Reply> take(net::grpc::Call, std::string message) {
  benchmark::DoNotOptimize(message);
  co_return net::grpc::Reply("taken");
}

void grpc(benchmark::State& state, bool is_compressed) {
  Executor executor(1);
  net::grpc::ServerOptions options;
  options.methods["/test.Bench/Take"] = net::grpc::unary(take);
  const Running server(executor, net::grpc::Server::create(executor.any(), std::move(options)));
  std::string body = body_of(static_cast<size_t>(state.range(0)));
  if (is_compressed) body = net::grpc::compress(body, net::grpc::Compression::gzip);
  const auto request = [&](uint32_t i) { return call(2 * i + 1, body, is_compressed); };
  ask(state, server.address(), "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, ""), request,
      "taken");
}
BENCHMARK_CAPTURE(grpc, plain, false)->Arg(100)->Arg(100'000)->Arg(1'000'000)->UseManualTime();
BENCHMARK_CAPTURE(grpc, gzip, true)->Arg(100'000)->Arg(1'000'000)->UseManualTime();

}  // namespace
