// Passes batches of a signal from one component to the next. Contains the interface of receivers,
// the fan-out to several receivers, and the receivers that components export.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/mutex.h"
#include "base/system/stack_room.h"
#include "signals/delivery.h"
#include "values/capsule.h"

namespace alloy {

// The gate in front of a receiver. A reload makes callers wait at it while it changes several
// components of a chain (runtime/reload/standstill.h).
class ReceiverDoor {
 public:
  // Makes other threads wait until release(). Returns when those that were inside have left, or
  // false at the deadline.
  bool hold(std::chrono::steady_clock::time_point deadline);
  // Ends the pause begun by this thread's hold(). Returns false if a waiting thread has timed out
  // and ended the pause already.
  bool release();

 private:
  template <class Batch>
  friend class ExportedReceiver;

  // The flags share a byte, so that each batch reads only one value.
  static constexpr unsigned char closed = 1;
  static constexpr unsigned char held = 2;

  static bool is_holding_thread();
  // Blocks until release() is called. After one second, it ends the pause for all waiting threads.
  void wait_for_release();

  std::atomic<unsigned char> marks_ = 0;
  SharedMutex inside_;  // Each call of take() holds this mutex for reading.
};

// Takes batches. What a component exports as `receiver` and others list in `forward_to`. A batch is
// borrowed for the length of the call, can be empty(), and may have a `delivery`.
template <class Batch>
class Receiver {
 public:
  virtual ~Receiver() = default;

  // Plain and synchronous, from any thread, several at a time. It doesn't wait for the network.
  //
  // Success: the batch is taken, and durable once its delivery is settled without failure (a batch
  // without delivery: best effort). What is dropped on purpose is taken.
  // An error: this receiver took nothing that counts. The source waits a little and hands on the
  // same batch with the same delivery; a source that can't wait drops it and counts that.
  // ErrorKind::full is back-pressure, which is no reason to log more than once.
  virtual Result<> receive(const Batch& batch) = 0;

  // The type behind the interface, as the API shows receivers without a name.
  virtual std::string_view capsule_type_name() const {
    return CapsuleTraits<Receiver>::implementation_name;
  }
  // Returns the text that the API shows, such as "loki.relabel.r.receiver". Empty means
  // capsule("<type>").
  virtual std::string capsule_display() const { return {}; }
  // A receiver that is only a proxy returns the ReceiverDoor of the receiver behind it.
  virtual ReceiverDoor* door() { return nullptr; }
};

template <class Batch>
using ReceiverPointer = std::shared_ptr<Receiver<Batch>>;

// Hands each batch to several receivers, one after another. A failing receiver doesn't keep the
// batch from the others; when the batch (with the same delivery) comes again, it goes only to those
// that have not taken it yet.
template <class Batch>
class Fanout {
 public:
  // Takes effect with the next batch. Null receivers are left out.
  void set_receivers(std::vector<ReceiverPointer<Batch>> receivers);
  bool has_receivers() const { return !receivers()->empty(); }
  // The observer sees every batch before it is passed on. Set it before the first batch.
  void set_observer(std::function<void(const Batch&)> observer) { observer_ = std::move(observer); }
  // The joined errors of all receivers that failed. The kind is `invalid` only if all of them had
  // it, and `full` if the others were full. An empty batch isn't passed on.
  Result<> receive(const Batch& batch) { return batch.empty() ? Result<>() : pass(batch); }

 protected:
  Result<> pass(const Batch& batch);

 private:
  struct Output {
    ReceiverPointer<Batch> receiver;
    size_t number = 0;  // The output's id in Delivery::way(); stable across reloads.
  };
  using Receivers = std::shared_ptr<const std::vector<Output>>;

  Result<> offer(const Batch& batch, const Receivers& receivers, Delivery* delivery);
  Receivers receivers() const {
    const MutexLock lock(mutex_);
    return receivers_;
  }

  std::function<void(const Batch&)> observer_;
  mutable Mutex mutex_;
  Receivers receivers_ GUARDED_BY(mutex_) = std::make_shared<const std::vector<Output>>();
};

// The receiver that a component exports under its name, for as long as the component runs.
template <class Batch>
class ExportedReceiver : public Receiver<Batch> {
 public:
  // `name` is the receiver's full reference, such as "loki.relabel.r.receiver".
  explicit ExportedReceiver(std::string name) : name_(std::move(name)) {}

  Result<> receive(const Batch& batch) final;
  // Refuses further batches because the component has exited. Returns when no call is in progress
  // any more, so that the component's state can be deleted.
  void close();
  std::string capsule_display() const final { return name_; }
  ReceiverDoor* door() final { return &door_; }

 protected:
  const std::string& name() const { return name_; }
  bool is_closed() const { return (door_.marks_ & ReceiverDoor::closed) != 0; }

 private:
  // Implements receive() until the receiver is closed.
  virtual Result<> take(const Batch& batch) REQUIRES_SHARED(door_.inside_) = 0;

  const std::string name_;
  ReceiverDoor door_;
};

// For components that take batches, do something with them and pass them on. `Out` is where to: a
// fan-out, or something else with set_receivers() and receive().
template <class Batch, class Out = Fanout<Batch>>
class Relay : public ExportedReceiver<Batch> {
 public:
  // Arguments after the name are passed to the constructor of `Out`.
  template <class... Arguments>
  explicit Relay(std::string name, Arguments&&... arguments)
      : ExportedReceiver<Batch>(std::move(name)), fanout_(std::forward<Arguments>(arguments)...) {}

  void close() {
    ExportedReceiver<Batch>::close();
    fanout_.set_receivers({});
  }

 protected:
  Out& fanout() { return fanout_; }

 private:
  Out fanout_;
};

template <class Batch>
void Fanout<Batch>::set_receivers(std::vector<ReceiverPointer<Batch>> receivers) {
  std::erase(receivers, nullptr);
  const MutexLock lock(mutex_);
  std::vector<Output> next;
  for (ReceiverPointer<Batch>& receiver : receivers)
    next.push_back({std::move(receiver), SIZE_MAX});
  for (const Output& former : *receivers_) {
    const auto stays = [&](const Output& each) {
      return each.receiver == former.receiver && each.number == SIZE_MAX;
    };
    if (const auto same = std::ranges::find_if(next, stays); same != next.end())
      same->number = former.number;
  }
  // A new receiver gets the lowest free number, so it inherits that of a receiver it replaces.
  size_t free = 0;
  for (Output& output : next) {
    while (std::ranges::find(next, free, &Output::number) != next.end()) ++free;
    if (output.number == SIZE_MAX) output.number = free;
  }
  receivers_ = std::make_shared<const std::vector<Output>>(std::move(next));
}

template <class Batch>
Result<> Fanout<Batch>::pass(const Batch& batch) {
  if (observer_) observer_(batch);
  const Receivers receivers = this->receivers();
  Delivery* delivery = nullptr;
  if constexpr (requires { batch.delivery; }) delivery = batch.delivery.get();
  const bool may_ask_for_more =
      delivery != nullptr && receivers->size() > 1 && delivery->admit() != Admit::unstored;
  if (may_ask_for_more && delivery->is_stored()) delivery->mark_shared();
  Result<> taken = offer(batch, receivers, delivery);
  if (taken || !may_ask_for_more || taken.error().kind() != ErrorKind::full) return taken;
  // A refusal would make the source hold back later batches from the other receivers, or a client
  // repeat this one to them. So the full receiver takes the batch beyond its size limit.
  for (const Output& output : *receivers) {
    if (!delivery->is_taken_by(this, output.receiver.get())) continue;
    delivery->set_admit(Admit::beyond_size);
    return offer(batch, receivers, delivery);
  }
  return taken;
}

template <class Batch>
Result<> Fanout<Batch>::offer(const Batch& batch, const Receivers& receivers, Delivery* delivery) {
  std::optional<Error> refused;
  std::vector<ReceiverPointer<Batch>> takers;
  for (const auto& [receiver, number] : *receivers) {
    if (delivery != nullptr && delivery->is_taken_by(this, receiver.get())) continue;
    const Delivery::Fork fork(delivery, this, number);
    if (const auto result = receiver->receive(batch); !result) {
      if (refused) {
        refused->join(result.error());
      } else {
        refused = result.error();
      }
    } else if (delivery != nullptr && receivers->size() > 1) {
      takers.push_back(receiver);
    }
  }
  if (!refused && delivery != nullptr) delivery->forget_takers(this);
  if (!refused) return {};
  for (ReceiverPointer<Batch>& taker : takers) delivery->mark_taken_by(this, std::move(taker));
  return std::unexpected(*std::move(refused));
}

template <class Batch>
Result<> ExportedReceiver<Batch>::receive(const Batch& batch) {
  // Each component calls the next one, so a long chain is a deep recursion.
  if (is_stack_nearly_full()) return fail("too many components in a row lead to " + name_);
  while (true) {
    {
      const ReadLock inside(door_.inside_);
      const unsigned char marks = door_.marks_;
      if ((marks & ReceiverDoor::closed) != 0)
        return fail(name_ + " has exited", ErrorKind::stopped);
      if (marks == 0 || ReceiverDoor::is_holding_thread()) return take(batch);
    }
    // The source of a batch from disk has checked its destinations, and must recheck them after the
    // reload.
    if constexpr (requires { batch.is_stored; }) {
      if (batch.is_stored) return std::unexpected(Error::postponed(name_ + " is being changed"));
    }
    door_.wait_for_release();
  }
}

template <class Batch>
void ExportedReceiver<Batch>::close() {
  door_.marks_ |= ReceiverDoor::closed;  // Closing first stops new calls from being accepted.
  const WriteLock everybody_left(door_.inside_);
}

}  // namespace alloy
