#include "net/socket/host_names.h"

#include <deque>
#include <map>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "base/mutex.h"
#include "net/socket/dns.h"

namespace alloy::net {
namespace {

// Each lookup occupies a thread for blocking calls until the name server answers.
constexpr size_t lookups_max = 4;
// Results are cached for as long as in Grafana Alloy.
constexpr Duration lifetime = 5min;
constexpr Duration lifetime_of_failure = 1min;

}  // namespace

struct HostNames::State {
  struct Entry {
    std::shared_ptr<const Names> names = std::make_shared<const Names>();
    SteadyTime fresh_until = SteadyTime::min();
    bool is_wanted = false;  // A lookup of the address is queued or running.
    std::vector<std::shared_ptr<Event>> waiting;
  };

  explicit State(Options given) : options(std::move(given)) {}

  // Queues a lookup. Returns an event to wait for, or null if waiting isn't worthwhile.
  std::shared_ptr<Event> want(const std::string& address, Entry& entry) REQUIRES(mutex);
  void take(const std::string& address, Result<Names> found, Duration took);
  static Task<> work(std::shared_ptr<State> self);

  const Options options;
  Mutex mutex;
  std::map<std::string, Entry, std::less<>> entries GUARDED_BY(mutex);
  std::deque<std::string> wanted GUARDED_BY(mutex);
  size_t working GUARDED_BY(mutex) = 0;
  bool is_slow GUARDED_BY(mutex) = false;  // The last answer was late, or hasn't come.
};

std::shared_ptr<Event> HostNames::State::want(const std::string& address, Entry& entry) {
  if (!std::exchange(entry.is_wanted, true)) wanted.push_back(address);
  const bool was_known = entry.fresh_until != SteadyTime::min();
  if (is_slow || was_known) return nullptr;
  return entry.waiting.emplace_back(std::make_shared<Event>());
}

void HostNames::State::take(const std::string& address, Result<Names> found, Duration took) {
  const MutexLock lock(mutex);
  const bool is_answer = found || found.error().kind() == ErrorKind::not_found;
  is_slow = !is_answer || took > options.timeout;
  Entry& entry = entries[address];
  if (is_answer) entry.names = std::make_shared<const Names>(std::move(found).value_or(Names()));
  entry.fresh_until = options.clock.steady() + (is_answer ? lifetime : lifetime_of_failure);
  entry.is_wanted = false;
  for (const auto& waiting : entry.waiting) waiting->notify();
  entry.waiting.clear();
}

Task<> HostNames::State::work(std::shared_ptr<State> self) {
  while (true) {
    std::string address;
    {
      const MutexLock lock(self->mutex);
      if (self->wanted.empty()) {
        --self->working;
        co_return;
      }
      address = std::move(self->wanted.front());
      self->wanted.pop_front();
    }
    const SteadyTime begun = self->options.clock.steady();
    auto found = co_await self->options.lookup(address);
    self->take(address, std::move(found), self->options.clock.steady() - begun);
  }
}

HostNames::HostNames(Options options) : state_(std::make_shared<State>(std::move(options))) {}

HostNames::HostNames(Executor& executor, Clock& clock, size_t size_max)
    : HostNames({.clock = clock,
                 .executor = executor.any(),
                 .lookup =
                     [&executor](std::string address) {
                       return lookup_names(executor.blocking(), std::move(address));
                     },
                 .size_max = size_max}) {}

Task<std::shared_ptr<const HostNames::Names>> HostNames::names_of(std::string address,
                                                                  StopToken stop) const {
  const auto state = state_;
  std::shared_ptr<Event> answered;
  bool has_work = false;
  {
    const MutexLock lock(state->mutex);
    auto found = state->entries.find(address);
    if (found == state->entries.end()) {
      if (state->entries.size() >= state->options.size_max)
        std::erase_if(state->entries, [](const auto& entry) { return !entry.second.is_wanted; });
      if (state->entries.size() >= state->options.size_max)
        co_return std::make_shared<const Names>();
      found = state->entries.try_emplace(address).first;
    }
    State::Entry& entry = found->second;
    if (state->options.clock.steady() < entry.fresh_until) co_return entry.names;
    answered = state->want(address, entry);
    has_work = !state->wanted.empty() && state->working < lookups_max;
    if (has_work) ++state->working;
    if (!answered && !has_work) co_return entry.names;
  }
  if (has_work)
    boost::asio::co_spawn(state->options.executor, State::work(state), boost::asio::detached);
  const bool is_late =
      answered && co_await answered->wait(std::move(stop), state->options.timeout) == Wake::elapsed;
  const MutexLock lock(state->mutex);
  if (is_late) state->is_slow = true;
  const auto found = state->entries.find(address);
  co_return found == state->entries.end() ? std::make_shared<const Names>() : found->second.names;
}

}  // namespace alloy::net
