// For tests: a ZooKeeper with a few nodes.
#pragma once

#include <map>
#include <string>
#include <thread>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "base/mutex.h"
#include "components/discovery/shared/zookeeper_messages.h"

namespace alloy::discovery {

using boost::asio::ip::tcp;

inline std::string number(int64_t value, size_t size) {
  std::string out;
  for (size_t i = size; i > 0; --i)
    out += static_cast<char>(static_cast<uint64_t>(value) >> ((i - 1) * 8));
  return out;
}
inline std::string text(std::string_view value) {
  return number(static_cast<int64_t>(value.size()), 4) + std::string(value);
}

// A ZooKeeper with a few nodes, for one connection. It answers until that is closed.
class FakeZookeeper {
 public:
  explicit FakeZookeeper(std::map<std::string, std::string> nodes, int32_t granted_ms = 10'000)
      : nodes_(std::move(nodes)),
        granted_ms_(granted_ms),
        acceptor_(io_, tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0)),
        thread_([this] { serve(); }) {}
  ~FakeZookeeper() {
    // Prevents the thread from waiting for ever if no client connects.
    boost::system::error_code ignored;
    tcp::socket visitor(io_);
    visitor.connect(acceptor_.local_endpoint(), ignored);
    visitor.close(ignored);
    thread_.join();
  }
  int pings() const {
    const MutexLock lock(mutex_);
    return pings_;
  }
  uint16_t port() const { return acceptor_.local_endpoint().port(); }
  // Changes a node and announces it at the next ping or request.
  void set(const std::string& path, const std::string& data) {
    MutexLock lock(mutex_);
    nodes_[path] = data;
    has_changed_ = true;
  }
  // These children are only listed, and don't exist.
  void add_empty_children(const std::string& path, int count) {
    const MutexLock lock(mutex_);
    empty_children_[path] = count;
  }

 private:
  void serve() {
    tcp::socket socket(io_);
    acceptor_.accept(socket);
    boost::system::error_code error;
    bool is_first = true;
    while (true) {
      std::string head(4, '\0');
      boost::asio::read(socket, boost::asio::buffer(head), error);
      if (error) return;
      std::string message(zookeeper::read_frame_size(head), '\0');
      boost::asio::read(socket, boost::asio::buffer(message), error);
      if (error) return;
      std::string answers = is_first ? session() : answer(message);
      is_first = false;
      boost::asio::write(socket, boost::asio::buffer(answers), error);
      if (error) return;
    }
  }
  std::string session() const {
    return text(number(0, 4) + number(granted_ms_, 4) + std::string(29, '\0'));
  }
  std::string answer(const std::string& message) {
    MutexLock lock(mutex_);
    std::string answers;
    if (std::exchange(has_changed_, false))
      answers += text(number(-1, 4) + number(0, 8) + number(0, 4));
    const auto operation = static_cast<unsigned char>(message[7]);
    if (operation == 11) ++pings_;
    if (operation == 11) return answers + text(number(-2, 4) + number(0, 8) + number(0, 4));
    const std::string path = message.substr(12, message.size() - 13);
    const auto found = nodes_.find(path);
    std::string reply = message.substr(0, 4) + number(0, 8);
    if (found == nodes_.end()) {
      reply += number(-101, 4);
    } else if (operation == 4) {
      reply += number(0, 4) + text(found->second) + std::string(68, '\0');
    } else {
      std::string names;
      int count = empty_children_[path];
      for (int i = 0; i < count; ++i) names += text(std::to_string(i));
      for (const auto& [other, data] : nodes_) {
        if (!other.starts_with(path + "/") || other.find('/', path.size() + 1) != std::string::npos)
          continue;
        names += text(other.substr(path.size() + 1));
        ++count;
      }
      reply += number(0, 4) + number(count, 4) + names;
    }
    return answers + text(reply);
  }

  mutable Mutex mutex_;
  std::map<std::string, std::string> nodes_ GUARDED_BY(mutex_);
  std::map<std::string, int> empty_children_ GUARDED_BY(mutex_);
  int pings_ GUARDED_BY(mutex_) = 0;
  bool has_changed_ GUARDED_BY(mutex_) = false;
  const int32_t granted_ms_;
  boost::asio::io_context io_;
  tcp::acceptor acceptor_;
  std::thread thread_;
};

}  // namespace alloy::discovery
