// For tests: a relay for TCP that can swallow the bytes of its connections, as a load balancer does
// that has lost its state.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <thread>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

#include "base/task.h"

namespace alloy::net::test {

class Relay {
 public:
  explicit Relay(uint16_t server_port) : server_(loopback(), server_port) {
    boost::asio::co_spawn(io_, accept(), boost::asio::detached);
    thread_ = std::thread([this] { io_.run(); });
  }
  ~Relay() {
    io_.stop();
    thread_.join();
  }
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  int connections() const { return connections_; }
  // The present connections stay open and carry nothing any more. New ones work.
  void go_silent() { lost_up_to_ = connections_.load(); }

 private:
  using Tcp = boost::asio::ip::tcp;
  static boost::asio::ip::address loopback() { return boost::asio::ip::address_v4::loopback(); }

  Task<> accept() {
    while (true) {
      const auto client = std::make_shared<Tcp::socket>(
          co_await acceptor_.async_accept(boost::asio::use_awaitable));
      const auto server = std::make_shared<Tcp::socket>(io_);
      server->connect(server_);
      const int number = ++connections_;
      boost::asio::co_spawn(io_, carry(client, server, number), boost::asio::detached);
      boost::asio::co_spawn(io_, carry(server, client, number), boost::asio::detached);
    }
  }

  // It ends with an exception when a socket is closed.
  Task<> carry(std::shared_ptr<Tcp::socket> from, std::shared_ptr<Tcp::socket> to, int number) {
    std::array<char, 16 << 10> data{};
    while (true) {
      const size_t size =
          co_await from->async_read_some(boost::asio::buffer(data), boost::asio::use_awaitable);
      if (number <= lost_up_to_) continue;
      co_await boost::asio::async_write(*to, boost::asio::buffer(data, size),
                                        boost::asio::use_awaitable);
    }
  }

  const Tcp::endpoint server_;
  std::atomic<int> connections_ = 0;
  std::atomic<int> lost_up_to_ = 0;
  boost::asio::io_context io_;
  Tcp::acceptor acceptor_{io_, Tcp::endpoint(loopback(), 0)};
  const uint16_t port_ = acceptor_.local_endpoint().port();
  std::thread thread_;
};

}  // namespace alloy::net::test
