// Tells the spare threads of a pool that those at work haven't had a rest for a while.
//
// Asio wakes a second thread for each event, which waits for the next one while the first works.
// That costs more than most events do. So spare threads wait here instead, where nothing wakes them
// as long as one thread gets along.
#pragma once

#include <chrono>
#include <memory>

namespace alloy {

class BusyAlarm {
 public:
  // So long work may wait for a thread although there is a spare one.
  static constexpr std::chrono::milliseconds period{2};

  // The alarm is started. Null if the system has no descriptor left.
  static std::unique_ptr<BusyAlarm> create();
  ~BusyAlarm();
  BusyAlarm(const BusyAlarm&) = delete;
  BusyAlarm& operator=(const BusyAlarm&) = delete;

  // From now on it goes off once per period. From any thread, as the following.
  void start();
  // Also forgets that it went off while nobody waited.
  void stop();
  // Returns when it goes off, at once if it did since the last call, and sometimes for no reason.
  void wait();

 private:
  explicit BusyAlarm(int timer) : timer_(timer) {}

  const int timer_;
};

}  // namespace alloy
