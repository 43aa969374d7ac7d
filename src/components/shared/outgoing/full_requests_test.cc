#include "components/shared/outgoing/full_requests.h"

#include <algorithm>
#include <latch>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

#include <doctest/doctest.h>

#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::outgoing {
namespace {

using Texts = std::vector<std::string>;

struct Fixture {
  queue::MemoryFileSystem files;
  std::shared_ptr<queue::Log> log = *queue::Log::open({.folder = "q", .files = &files});
  FullRequests full{log};
  uint64_t begun = 0;

  Fixture() { log->add_reader("r"); }

  // Adds a request with this text. `packing` is called while it is packed.
  void add(const std::string& text, const std::string& file, std::function<void()> packing = {}) {
    auto request = full.take_spare();
    if (!request) {
      request = std::make_unique<FullRequest>(queue::OpenBatch::Options{
          .path = "q/open-" + file + ".batch", .capacity = 1000, .files = &files});
    }
    request->batch.set_number(++begun);
    std::ranges::copy(text, request->batch.bytes().begin());
    request->batch.commit(text.size(), {.counts = {1}});
    request->pack = [packing](std::span<char> bytes, queue::RecordInfo&, PackingSpace& space) {
      if (packing) packing();
      return std::string_view(space.packed.assign(bytes.data(), bytes.size()));
    };
    full.add(std::move(request));
  }
  static Texts read_all(queue::Log& log) {
    Texts texts;
    const auto reader = log.reader("r");
    while (const auto record = *reader->next()) texts.push_back(record->payload);
    return texts;
  }
  // Returns what the next process finds if this one dies now.
  Texts after_death() const {
    queue::MemoryFileSystem left = files.snapshot();
    const auto next = *queue::Log::open({.folder = "q", .files = &left});
    queue::recover_open_batches(
        *next, left, {}, [](std::span<const char> bytes, queue::RecordInfo&, std::string& payload) {
          payload.assign(bytes.data(), bytes.size());
          return true;
        });
    return read_all(*next);
  }
};

TEST_CASE("a request that can't be packed for lack of memory ends the program, not the queue") {
  constexpr int terminated = 42;
  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    std::set_terminate([] { ::_exit(terminated); });
    Fixture f;
    f.add("first", "1", [&] {
      if (f.after_death() == Texts{"first"}) throw std::bad_alloc();
    });
    try {
      f.full.work();
    } catch (const std::bad_alloc&) {  // A server does this, and answers with 503.
      ::_exit(1);
    }
    ::_exit(0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK((WIFEXITED(status) && WEXITSTATUS(status) == terminated));
}

TEST_CASE("requests are packed side by side, and go into the log in the order they were filled") {
  Fixture f;
  std::latch begun(1);
  std::latch end(1);
  // The file names sort in the opposite order to the requests.
  f.add("first", "9", [&] {
    begun.count_down();
    end.wait();
  });
  std::jthread other([&] { f.full.work(); });
  begun.wait();
  bool is_packed = false;
  f.add("second", "5", [&] { is_packed = true; });
  f.full.work();
  CHECK(is_packed);
  CHECK(Fixture::read_all(*f.log).empty());
  CHECK(f.after_death() == Texts{"first", "second"});
  end.count_down();
  f.full.finish();
  CHECK(Fixture::read_all(*f.log) == Texts{"first", "second"});
  CHECK(f.after_death() == Texts{"first", "second"});
}

TEST_CASE("who fills requests faster than they are packed works on them first") {
  Fixture f;
  for (int i = 0; i < 100; ++i) f.add(std::to_string(i), std::to_string(i));
  CHECK(f.files.contents.size() < 12);
  f.full.finish();
  const Texts all = Fixture::read_all(*f.log);
  CHECK(all.size() == 100);
  CHECK(all.back() == "99");
  f.full.give_back();
  CHECK(std::ranges::none_of(f.files.contents, [](const auto& file) {
    return queue::OpenBatch::is_file_name(file.first.substr(2));
  }));
}

TEST_CASE("requests that a reader takes at once stay in their files, which serve again") {
  Fixture f;
  const auto reader = f.log->reader("r");
  for (int i = 0; i < 50; ++i) {
    const std::string text = std::to_string(i);
    f.add(text, text);
    f.full.work();
    const auto record = *reader->next();
    REQUIRE(record);
    CHECK(record->payload == text);
    reader->acknowledge(record->header.sequence);
  }
  const auto count = [&](std::string_view name) {
    return std::ranges::count_if(f.files.contents,
                                 [&](const auto& file) { return file.first.contains(name); });
  };
  CHECK(count(".segment") == 0);
  CHECK(count(".batch") == 1);
  f.add("left", "left");
  f.full.work();
  CHECK(count(".segment") == 0);
  f.full.finish();
  CHECK(count(".segment") == 1);
  CHECK(Fixture::read_all(*f.log) == Texts{"left"});
}

TEST_CASE("a request that is used again has a file, whatever became of the one it had") {
  Fixture f;
  SUBCASE("the disk refused it, and has room again") {
    f.files.fail_opens = true;
    f.add("text", "1");
    f.full.finish();
    f.files.fail_opens = false;
  }
  SUBCASE("somebody deleted it") {
    f.add("text", "1");
    f.full.finish();
    f.files.contents.erase("q/open-1.batch");
  }
  const auto request = f.full.take_spare();
  REQUIRE(request != nullptr);
  CHECK(request->batch.is_durable());
  CHECK(f.files.contents.contains("q/open-1.batch"));
}

}  // namespace
}  // namespace alloy::outgoing
