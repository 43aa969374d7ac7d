#include "components/shared/outgoing/storage/shared_backlogs.h"

#include <random>

#include <doctest/doctest.h>

#include "base/contains.h"
#include "base/testing/large_test.h"
#include "components/shared/outgoing/storage/queue_store.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::outgoing {
namespace {

// A processor's queue in front of three exporters, which change their tenants and their grouping.
class RegroupedQueue {
 public:
  using RecordsByTenant = std::map<std::string, std::multiset<uint64_t>>;

  explicit RegroupedQueue(unsigned seed) : random_(seed) {
    for (const char* name : {"a", "b", "c"})
      exporters_.push_back({.name = name, .address = name, .tenant = name});
    restart();
    keys_ = random_keys();
    store_->assign(0, keys_);
  }

  void step() {
    const auto event = random_() % 8;
    if (event == 0) return restart();
    if (event == 1) return reload();
    if (event < 5) return send(keys_[random_() % keys_.size()], 1);
    const uint64_t sequence = log().append({.counts = {1, 0, 0, 0}}, "x");
    for (const DestinationIdentity& each : exporters_) owed[each.tenant].insert(sequence);
  }
  void send_all() {
    for (const std::string& key : keys_) send(key, SIZE_MAX);
  }

  RecordsByTenant owed;
  RecordsByTenant arrived;

 private:
  queue::Log& log() const { return *store_->logs().front(); }

  void restart() {
    store_.emplace(QueueStore::Options{.folder = "s", .clock = real_clock(), .files = &files_});
    REQUIRE(store_->open());
  }

  std::vector<std::string> random_keys() {
    std::vector<OutputIdentity> outputs(2);
    for (const DestinationIdentity& each : exporters_) outputs[random_() % 2].push_back(each);
    std::erase(outputs, OutputIdentity());
    return reader_keys_of(outputs);
  }

  void reload() {
    for (DestinationIdentity& each : exporters_) {
      if (random_() % 4 == 0) each.tenant += "'";
      if (random_() % 4 == 0) each.address += "'";
    }
    const std::vector<std::string> former = std::exchange(keys_, random_keys());
    std::vector<NextOutput> next;
    for (const std::string& key : keys_) next.push_back({key, {}});
    const auto heirs = find_heirs(former, next, Inheritance::same_owner);
    std::map<std::string, std::vector<std::string>> former_keys;
    for (size_t i = 0; i < former.size(); ++i)
      for (const size_t heir : heirs[i]) former_keys[keys_[heir]].push_back(former[i]);
    store_->pass_on(former_keys, SharedBacklogs(former, keys_));
    // The backlogs without an owner are sent at once, as if their tenants had returned.
    for (const std::string& key : log().reader_keys()) {
      if (contains(keys_, key)) continue;
      send(key, SIZE_MAX);
      log().remove_reader(key);
    }
    for (const std::string& key : keys_) log().add_reader(key);
  }

  void send(const std::string& key, size_t records) {
    const auto reader = log().reader(key);
    for (; records > 0; --records) {
      const auto record = reader->next().value();
      if (!record) return;
      const uint64_t sequence = record->header.sequence;
      for (const DestinationIdentity& each : destinations_of_reader(key))
        if (!contains(reader->withheld_from(sequence).value(), number_of(each)))
          arrived[each.tenant].insert(sequence);
      reader->acknowledge(sequence);
    }
  }

  std::mt19937 random_;
  queue::MemoryFileSystem files_;
  std::optional<QueueStore> store_;
  OutputIdentity exporters_;
  std::vector<std::string> keys_;
};

TEST_CASE("a standby that was stored without owners goes on in both of its failovers") {
  const DestinationIdentity ann{"a", "a", "", "ann"};
  const DestinationIdentity bob{"b", "b", "", "bob"};
  const DestinationIdentity standby{"s", "s"};
  const std::string former = reader_key_of({ann, bob, standby});
  queue::MemoryFileSystem files;
  const auto log = queue::Log::open({.folder = "q", .files = &files}).value();
  log->add_reader(former);
  log->append({.counts = {1, 0, 0, 0}}, "x");
  const std::vector next{with_shared_owners({ann, standby}), with_shared_owners({bob, standby})};
  CHECK(SharedBacklogs({former}, reader_keys_of(next)).split_off(*log, former).empty());
}

TEST_CASE("each tenant gets its own records once, however the outputs are joined and divided" *
          large_test()) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    CAPTURE(seed);
    RegroupedQueue queue(seed);
    for (int i = 0; i < 60; ++i) queue.step();
    queue.send_all();
    REQUIRE(queue.arrived == queue.owed);
  }
}

}  // namespace
}  // namespace alloy::outgoing
