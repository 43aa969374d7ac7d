#include "components/shared/outgoing/storage/queue_store.h"

#include <thread>

#include <doctest/doctest.h>

#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::outgoing {
namespace {

using Keys = std::vector<std::string>;

struct StoreFixture {
  queue::MemoryFileSystem files;
  std::shared_ptr<QueueStore> store;

  StoreFixture() { open(); }
  void open() {
    store.reset();
    store = store_in("s");
    REQUIRE(store->open());
  }
  std::shared_ptr<QueueStore> store_in(std::string folder) {
    return std::make_shared<QueueStore>(
        QueueStore::Options{.folder = std::move(folder), .clock = real_clock(), .files = &files});
  }
  std::shared_ptr<queue::Log> assign(uint64_t settings, const Keys& keys) const {
    return store->assign(settings, keys);
  }
  static void append(queue::Log& log) { log.append({.counts = {1, 0, 0, 0}}, "x"); }
};

TEST_CASE("a reader whose name has a password goes on under one without") {
  StoreFixture f;
  const auto log = f.assign(1, {"\nhttps://u:secret@h/\n0"});
  StoreFixture::append(*log);
  f.store->pass_on({{"new", f.store->reader_keys()}});
  CHECK(log->reader_stats("new").records_pending == 1);
  for (const auto& [path, content] : f.files.contents) CHECK_FALSE(content->contains("secret"));
}

TEST_CASE("an older log isn't deleted because its only cursor is damaged") {
  StoreFixture f;
  StoreFixture::append(*f.assign(1, {"a"}));
  f.files.contents.at(f.store->logs().front()->folder() + "/" + queue::CursorFile::file_name("a"))
      ->clear();
  f.open();
  f.store->set_current({f.assign(2, {"a"})});
  CHECK(f.store->waiting_for("a").records_pending == 1);
}

TEST_CASE("after a crash, a destination gets nothing of the one that had the log before it") {
  StoreFixture f;
  const auto log = f.assign(1, {"a"});
  f.store->set_current({log});
  StoreFixture::append(*log);
  REQUIRE(f.store->move_reader("a", *f.store_in("elsewhere")));
  SUBCASE("before its cursor is made") {}
  SUBCASE("with a cursor that the disk had no room for") {
    log->add_reader("b");
    f.files.contents.at(log->folder() + "/" + queue::CursorFile::file_name("b"))->clear();
  }
  f.open();
  f.assign(1, {"b"});
  CHECK(f.store->waiting_for("b").records_pending == 0);
  CHECK(QueueStore::peek_items(f.files, "elsewhere") == 1);
}

TEST_CASE("a log whose files can't be opened is left as it is for the next start") {
  StoreFixture f;
  StoreFixture::append(*f.assign(1, {"a"}));
  f.files.denied_suffix = ".cursor";
  SUBCASE("a cursor") {}
  SUBCASE("a segment") { f.files.denied_suffix = ".segment"; }
  f.open();
  CHECK_FALSE(f.store->check_complete());
  f.store->set_current({f.assign(2, {"a"})});
  f.files.denied_suffix.reset();
  f.open();
  CHECK(f.store->waiting_for("a").records_pending == 1);
}

TEST_CASE("a backlog is kept and goes to nobody while its list of withheld records is damaged") {
  StoreFixture f;
  auto log = f.assign(1, {"a"});
  StoreFixture::append(*log);
  log->withhold("a", {{.destination = 7, .until = log->end()}});
  const std::string folder = log->folder();
  log.reset();
  const auto content = f.files.contents.at(folder + "/" + queue::withheld_file_name("a"));
  content->front() ^= 1;
  f.open();
  CHECK_FALSE(f.store->check_complete());
  f.store->set_current({f.assign(2, {"a"})});
  CHECK(f.store->waiting_for("a").records_pending == 0);
  CHECK_FALSE(queue::Log::open({.folder = folder, .files = &f.files}).has_value());

  content->front() ^= 1;
  f.files.contents[folder + "/next.withheld"] = std::make_shared<std::string>("unfinished");
  f.open();
  CHECK(f.store->waiting_for("a").records_pending == 1);
}

TEST_CASE("endpoints of equal settings share a queue, also after a restart") {
  StoreFixture f;
  const std::string folder = f.assign(1, {"a", "b"})->folder();
  CHECK(f.assign(2, {"c"})->folder() != folder);
  f.open();
  CHECK(f.assign(1, {"a", "b"})->folder() == folder);
}

TEST_CASE("the records of a newcomer stay behind the backlog that follows it") {
  StoreFixture f;
  f.assign(1, {"b"});
  const auto elsewhere = f.store_in("elsewhere");
  // The numbers of logs are milliseconds.
  std::this_thread::sleep_for(3ms);
  StoreFixture::append(*elsewhere->assign(1, {"a"}));
  const auto own = f.assign(1, {"a", "b"});
  StoreFixture::append(*own);
  REQUIRE(elsewhere->move_reader("a", *f.store));
  f.open();
  CHECK(f.store->queues_of("a").size() == 2);
  CHECK(f.store->queues_of("a").back()->folder() == own->folder());
}

TEST_CASE("changed settings get a newer queue, and the old one is read first") {
  StoreFixture f;
  const auto old = f.assign(1, {"a"});
  StoreFixture::append(*old);
  const auto fresh = f.assign(2, {"a"});
  f.store->set_current({fresh});
  CHECK(f.store->queues_of("a") == std::vector{old, fresh});
  // The first encoding returns, and the second log's records must be sent before the new ones.
  StoreFixture::append(*fresh);
  const auto third = f.assign(1, {"a"});
  f.store->set_current({third});
  CHECK(third != old);
  CHECK(f.store->queues_of("a") == std::vector{old, fresh, third});
}

TEST_CASE("a queue that somebody left with unsent data takes no more") {
  StoreFixture f;
  const auto shared = f.assign(1, {"a", "b"});
  StoreFixture::append(*shared);
  const auto moved = f.assign(2, {"b"});
  const auto rest = f.assign(1, {"a"});
  CHECK(rest != shared);
  f.store->set_current({moved, rest});
  CHECK(f.store->queues_of("a") == std::vector{shared, rest});
  CHECK(f.store->queues_of("b") == std::vector{shared, moved});
  const std::string folder = shared->folder();
  f.store->finish(shared, "a");
  f.store->finish(shared, "b");
  for (const auto& [path, content] : f.files.contents) CHECK_FALSE(path.starts_with(folder));
}

TEST_CASE("who left with nothing unsent is no reason for a new queue") {
  StoreFixture f;
  const auto shared = f.assign(1, {"a", "b"});
  f.assign(2, {"b"});
  CHECK(f.assign(1, {"a"}) == shared);
  CHECK(shared->reader_keys() == Keys{"a"});
}

TEST_CASE("each heir of a reader gets all that it hadn't sent") {
  StoreFixture f;
  StoreFixture::append(*f.assign(1, {"a", "b"}));
  f.store->pass_on({{"b", {"b"}}, {"c", {"a"}}, {"d", {"a"}}});
  f.open();
  Keys keys = f.store->reader_keys();
  std::ranges::sort(keys);
  CHECK(keys == Keys{"b", "c", "d"});
  for (const std::string& key : keys) CHECK(f.store->waiting_for(key).records_pending == 1);
}

TEST_CASE("a reader moves to another folder with its backlog, and without what comes later") {
  StoreFixture f;
  const auto log = f.assign(1, {"stays", "moves"});
  StoreFixture::append(*log);
  REQUIRE(f.store->move_reader("moves", *f.store_in("elsewhere")));
  StoreFixture::append(*log);
  CHECK(f.store->reader_keys() == Keys{"stays"});
  CHECK(f.store->waiting_for("stays").records_pending == 2);
  CHECK(QueueStore::peek_reader_keys(f.files, "elsewhere") == Keys{"moves"});
  CHECK(QueueStore::peek_items(f.files, "elsewhere") == 1);
}

TEST_CASE("a reader that can't move stays where it is") {
  StoreFixture f;
  StoreFixture::append(*f.assign(1, {"a"}));
  f.files.fail_opens = true;
  CHECK_FALSE(f.store->move_reader("a", *f.store_in("elsewhere")));
  CHECK(f.store->waiting_for("a").records_pending == 1);
}

}  // namespace
}  // namespace alloy::outgoing
