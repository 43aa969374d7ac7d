// For tests of exporters: a gRPC service that remembers what it was asked and answers as it is told
// to.
#pragma once

#include <atomic>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/mutex.h"
#include "net/grpc/server.h"

namespace alloy::otelcol {

// The three methods of OTLP.
inline constexpr std::initializer_list<const char*> otlp_methods = {
    "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
    "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export",
    "/opentelemetry.proto.collector.logs.v1.LogsService/Export"};

class TestGrpcService {
 public:
  TestGrpcService(Executor& executor, std::initializer_list<const char*> methods)
      : executor_(executor), tasks_(executor.any()) {
    net::grpc::ServerOptions options;
    for (const char* method : methods) {
      options.methods[method] =
          net::grpc::unary([this, method](net::grpc::Call, std::string message) {
            return take(this, method, std::move(message));
          });
    }
    auto server = net::grpc::Server::create(executor.any(), std::move(options));
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~TestGrpcService() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  TestGrpcService(const TestGrpcService&) = delete;
  TestGrpcService& operator=(const TestGrpcService&) = delete;

  std::string address() const { return server_->address(); }
  // From now on.
  void answer(net::grpc::Status status) {
    const MutexLock lock(mutex_);
    status_ = std::move(status);
  }
  size_t calls() const { return calls_; }
  // Methods and messages that were taken.
  std::vector<std::pair<std::string, std::string>> taken() const {
    const MutexLock lock(mutex_);
    return taken_;
  }
  bool has(std::string_view text) const {
    for (const auto& [method, message] : taken()) {
      if (message.contains(text)) return true;
    }
    return false;
  }

 private:
  static Task<net::grpc::Reply> take(TestGrpcService* self, std::string method,
                                     std::string message) {
    const MutexLock lock(self->mutex_);
    ++self->calls_;
    if (!self->status_.is_ok()) co_return self->status_;
    self->taken_.emplace_back(std::move(method), std::move(message));
    co_return net::grpc::Reply(std::string());
  }

  Executor& executor_;
  TaskGroup tasks_;
  StopSource stop_;
  std::unique_ptr<net::grpc::Server> server_;
  std::atomic<size_t> calls_ = 0;
  mutable Mutex mutex_;
  std::vector<std::pair<std::string, std::string>> taken_ GUARDED_BY(mutex_);
  net::grpc::Status status_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol
