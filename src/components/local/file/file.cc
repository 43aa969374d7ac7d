// local.file exposes the contents of a file to other components, and follows its changes.
#include "base/file.h"

#include <atomic>
#include <filesystem>

#include "base/linux/file_info.h"
#include "base/mutex.h"
#include "base/text.h"
#include "component/component.h"
#include "component/load_stop.h"
#include "component/prepared_exports.h"
#include "component/reads_again.h"

namespace alloy::local::file {
namespace {

enum class Detector : unsigned char { fsnotify, poll };

constexpr auto enum_names(Detector) {
  return std::array{EnumName{Detector::fsnotify, "fsnotify"}, EnumName{Detector::poll, "poll"},
                    EnumName{Detector::fsnotify, ""}};
}
std::string enum_error(Detector, std::string_view text) {
  return fmt::format("unrecognized detector {}, expected fsnotify or poll", quote(text));
}

struct Arguments {
  std::string filename;
  Detector detector = Detector::fsnotify;
  Duration poll_frequency = 1min;
  bool is_secret = false;

  static constexpr auto schema() {
    return fields(required<&Arguments::filename>("filename", "Path of the file to watch."),
                  optional<&Arguments::detector>("detector", "How to detect changes."),
                  optional<&Arguments::poll_frequency>(
                      "poll_frequency", "How often to look for changes of the file."),
                  optional<&Arguments::is_secret>("is_secret", "Whether the content is a secret."));
  }
};

struct Exports {
  OptionalSecret content;

  static constexpr auto schema() {
    return fields(required<&Exports::content>("content", "The content of the file."));
  }
};

// A writer that empties a file before it fills it again should not be seen in between.
constexpr Duration settle_time = 20ms;
constexpr int settle_rounds_max = 10;
// Some writers never close their file. The beginning of a secret is easy to guess, so it waits
// longer.
constexpr Duration writer_wait_max = 2s;
constexpr Duration secret_writer_wait_max = 1min;
constexpr Duration load_writer_wait_max = 5s;
// A longer word isn't guessable if cut short, and a larger file is too costly to reread repeatedly.
constexpr uintmax_t word_bytes_max = 4 << 10;
constexpr uintmax_t secret_bytes_max = 1 << 20;

// Nobody guesses the beginning of a token that is longer than this.
constexpr size_t guessable_bytes_max = 15;

std::string_view last_line_of(std::string_view text) { return text.substr(text.rfind('\n') + 1); }
bool is_json(std::string_view text) { return text.starts_with('{') || text.starts_with('['); }

// Tokens are often read without `is_secret`, so a single word counts as one too, and so does a last
// line such as "user:password".
bool may_end_within_token(std::string_view text, bool is_secret) {
  const std::string_view last = last_line_of(text);
  if (last.empty()) return false;
  const bool is_word = last.size() <= word_bytes_max && last.find_first_of(" \t") == last.npos;
  return is_secret ||
         (is_word && !is_json(text) && (last.size() == text.size() || last.contains(':')));
}

// Tells whether a token seems to have shrunk to a beginning that anybody can guess.
bool seems_cut(std::string_view text, size_t former_bytes, bool is_secret) {
  const std::string_view token = text.substr(text.find_last_of("\n:") + 1);
  return text.size() < former_bytes && (is_secret || former_bytes > guessable_bytes_max) &&
         token.size() <= guessable_bytes_max && !is_json(text) &&
         may_end_within_token(text, is_secret);
}

bool has_open_writer(const Arguments& arguments) { return is_being_written(arguments.filename); }

bool is_open_within_token(const Arguments& arguments) {
  std::error_code error;
  return has_open_writer(arguments) &&
         std::filesystem::file_size(arguments.filename, error) <= secret_bytes_max &&
         may_end_within_token(read_file(arguments.filename).value_or(""), arguments.is_secret);
}

bool may_lack_rest(const Arguments& arguments) {
  std::error_code error;
  const auto changed = std::filesystem::last_write_time(arguments.filename, error);
  return !error && decltype(changed)::clock::now() - changed <= secret_writer_wait_max &&
         is_open_within_token(arguments);
}

Result<> check_frequency(const Arguments& arguments) {
  if (arguments.poll_frequency > Duration::zero()) return {};
  return fail("poll_frequency must be greater than 0");
}

class File final : public AwaitingComponentWith<Arguments, Exports>, public ReadsAgain {
 public:
  explicit File(Options options);
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  void read_again(std::shared_ptr<const void> hold, FileSnapshotPointer files) override;
  std::string mount() const override;

 private:
  using FileTest = bool (*)(const Arguments&);

  Task<Result<std::string>> read(std::string filename, FileSnapshotPointer files);
  void publish(std::string content);
  void notice(Result<std::string> content);
  Task<> refuse_if_cut(Result<std::string>* content);
  std::pair<std::shared_ptr<const void>, FileSnapshotPointer> take_request();
  Task<bool> is_swapped(FileSnapshotPointer files);
  Task<bool> wait_while(FileTest holds, Arguments arguments, Duration wait_max, StopToken stop);
  Task<Result<>> wait_for_writer_at_load(Arguments arguments);
  Task<> follow(StopToken stop);
  Task<> poll(Duration frequency, StopToken stop);
  Task<> watch(std::string filename, Duration frequency, StopToken stop);

  Gauge& last_accessed_;
  Arguments arguments_;
  int updates_ = 0;
  size_t published_hash_ = 0;
  // These are the beginning and the size of the last content that wasn't empty.
  std::string former_text_;
  size_t former_bytes_ = 0;
  bool is_readable_ = false;
  std::atomic<bool> is_poll_due_ = false;
  std::string behind_links_;
  Event changed_;  // The file or the arguments may have changed.
  mutable Mutex mutex_;
  std::shared_ptr<const void> hold_ GUARDED_BY(mutex_);
  FileSnapshotPointer files_ GUARDED_BY(mutex_);
  std::string mount_ GUARDED_BY(mutex_);
};

File::File(Options options)
    : AwaitingComponentWith(std::move(options)),
      last_accessed_(
          this->options().metrics.gauge("local_file_timestamp_last_accessed_unix_seconds",
                                        "The last successful access in unix seconds")) {}

Task<Result<>> File::update(Arguments arguments) {
  CO_TRY(check_frequency(arguments));
  const auto prepared = take_prepared_exports<Exports>(options().host);
  std::string content = prepared != nullptr ? prepared->content.value : "";
  if (prepared == nullptr) {
    CO_TRY(co_await wait_for_writer_at_load(arguments));
    CO_TRY(content, co_await read(arguments.filename, files_of_load(options().host)));
  }
  Result<std::string> checked = std::move(content);
  if (arguments.filename == arguments_.filename && arguments.is_secret == arguments_.is_secret)
    co_await refuse_if_cut(&checked);
  arguments_ = std::move(arguments);
  checked ? publish(*std::move(checked)) : notice(std::move(checked));
  ++updates_;
  is_poll_due_ = true;
  changed_.notify();
  co_return Result<>();
}

Task<Result<std::string>> File::read(std::string filename, FileSnapshotPointer files) {
  std::string mount;
  auto content = co_await run_blocking(options().executor.blocking(), [&] {
    mount = mount_of(filename);
    return files != nullptr && !mount.empty() ? files->read(filename) : read_file(filename);
  });
  if (content) {
    const MutexLock lock(mutex_);
    mount_ = std::move(mount);
    co_return content;
  }
  Error error = std::move(content).error().with_context("failed to read file");
  report_unhealthy(error.message());
  co_return std::unexpected(std::move(error));
}

void File::publish(std::string content) {
  const auto now = std::chrono::floor<std::chrono::seconds>(clock().wall());
  last_accessed_.set(static_cast<double>(now.time_since_epoch().count()));
  published_hash_ = std::hash<std::string>()(content);
  if (!content.empty()) {
    former_text_ = content.substr(0, word_bytes_max);
    former_bytes_ = content.size();
  }
  is_readable_ = true;
  set_exports({.content = {std::move(content), arguments_.is_secret}});
  report_healthy("read file");
}

// Handles the result of a read that the change detector has triggered.
void File::notice(Result<std::string> content) {
  if (content) {
    if (!is_readable_ || std::hash<std::string>()(*content) != published_hash_)
      publish(*std::move(content));
    return;
  }
  is_readable_ = false;
  report_unhealthy(content.error().message());
  logger().error("failed to read file", {{"path", arguments_.filename}, {"err", content.error()}});
}

// A shorter token may be a new one, so it is only refused with further evidence: its writer hasn't
// finished, or it is the beginning of the former secret.
Task<> File::refuse_if_cut(Result<std::string>* content) {
  if (!*content || !seems_cut(**content, former_bytes_, arguments_.is_secret)) co_return;
  const std::string_view text = **content;
  const bool is_beginning = text.size() < former_text_.size() && former_text_.starts_with(text);
  // Whole lines may be taken away, as when a token is revoked.
  if (is_beginning && trim(former_text_.substr(text.size(), 1), "\r\n").empty()) co_return;
  const bool is_open =
      co_await run_blocking(options().executor.blocking(),
                            [arguments = arguments_] { return has_open_writer(arguments); });
  if (is_open || (is_beginning && arguments_.is_secret)) {
    *content = fail("it seems to be cut off within a token; add a line end if it is complete");
  } else {
    logger().warn("the file has become shorter and has no line end, so it may be cut off",
                  {{"path", arguments_.filename}});
  }
}

void File::read_again(std::shared_ptr<const void> hold, FileSnapshotPointer files) {
  const MutexLock lock(mutex_);
  hold_.swap(hold);
  files_.swap(files);
  changed_.notify();
}

std::string File::mount() const {
  const MutexLock lock(mutex_);
  return mount_;
}

std::pair<std::shared_ptr<const void>, FileSnapshotPointer> File::take_request() {
  const MutexLock lock(mutex_);
  return {std::exchange(hold_, nullptr), files_};
}

Task<> File::run(StopToken stop) {
  while (!stop.stop_requested()) {
    StopSource detectors_stop;
    TaskGroup detectors(options().executor.any());
    detectors.spawn(poll(arguments_.poll_frequency, detectors_stop.get_token()));
    if (arguments_.detector == Detector::fsnotify)
      detectors.spawn(
          watch(arguments_.filename, arguments_.poll_frequency, detectors_stop.get_token()));
    co_await follow(stop);
    detectors_stop.request_stop();
    co_await detectors.join();
  }
}

// Tells whether a link leads to another file than at the last call.
Task<bool> File::is_swapped(FileSnapshotPointer files) {
  const std::string path =
      co_await run_blocking(options().executor.blocking(), [&, name = arguments_.filename] {
        return files != nullptr ? files->behind_links(name) : behind_links(name);
      });
  co_return std::exchange(behind_links_, path) != path;
}

// Waits while `holds` is true. Returns false if a stop request ends the wait.
Task<bool> File::wait_while(FileTest holds, Arguments arguments, Duration wait_max,
                            StopToken stop) {
  constexpr Duration pause = 100ms;
  const int updates = updates_;
  for (Duration waited{}; waited < wait_max && updates == updates_; waited += pause) {
    if (!co_await run_blocking(options().executor.blocking(), [&] { return holds(arguments); }))
      break;
    if (co_await Event().wait(stop, pause) == Wake::stopped) co_return false;
  }
  co_return true;
}

// A load holds up every component, so it only waits for long if a token may really be half written.
Task<Result<>> File::wait_for_writer_at_load(Arguments arguments) {
  const StopToken stop = LoadStop::of(options().services);
  if (arguments.is_secret)
    co_await wait_while(has_open_writer, arguments, load_writer_wait_max, stop);
  if (!co_await run_blocking(options().executor.blocking(),
                             [&] { return is_open_within_token(arguments); }))
    co_return Result<>();
  logger().warn("the file is open for writing and has no line end, so it may be cut off",
                {{"path", arguments.filename}});
  if (!co_await wait_while(may_lack_rest, arguments, secret_writer_wait_max, stop))
    co_return fail(arguments.filename + " is still open for writing");
  co_return Result<>();
}

// Reads the file whenever it may have changed, until there are new arguments.
Task<> File::follow(StopToken stop) {
  const int updates = updates_;
  while (co_await changed_.wait(stop) == Wake::notified) {
    for (int round = 0; round < settle_rounds_max; ++round)
      if (co_await changed_.wait(stop, settle_time) != Wake::notified) break;
    co_await wait_while(has_open_writer, arguments_,
                        arguments_.is_secret ? secret_writer_wait_max : writer_wait_max, stop);
    if (updates == updates_ && !arguments_.is_secret)
      co_await wait_while(may_lack_rest, arguments_, secret_writer_wait_max, stop);
    if (updates != updates_) changed_.notify();  // Leaves the due poll to the next call.
    if (updates != updates_ || stop.stop_requested()) co_return;
    const auto [hold, files] = take_request();
    // A polled file that is read between polls may be half written, and would stay so until the
    // next poll. But a retargeted symlink, as for a ConfigMap's keys, points to a complete file.
    const bool is_polled = arguments_.detector == Detector::poll;
    const bool has_moved = is_polled && co_await is_swapped(files);
    if (is_polled && !is_poll_due_.exchange(false) && !has_moved) continue;
    auto content = co_await read(arguments_.filename, files);
    // After a swap during the reading, it is unknown which of the two files was read.
    if (is_polled && co_await is_swapped(files)) behind_links_.clear();
    co_await refuse_if_cut(&content);
    if (updates != updates_) co_return;
    notice(std::move(content));
  }
}

Task<> File::poll(Duration frequency, StopToken stop) {
  while (co_await clock().sleep(frequency, stop) == Wake::elapsed) {
    is_poll_due_ = true;
    changed_.notify();
  }
}

// Watches the directory rather than the file, which may not exist or be replaced by another one.
Task<> File::watch(std::string filename, Duration frequency, StopToken stop) {
  const std::filesystem::path path(filename);
  const std::string directory = path.has_parent_path() ? path.parent_path().string() : ".";
  std::error_code ignored;
  while (!stop.stop_requested()) {
    // A link's target changes under other names, such as Kubernetes' "..data".
    const bool any_name = std::filesystem::is_symlink(path, ignored);
    const auto on_change = [&](std::string_view name) {
      if (any_name || name.empty() || name == path.filename().native()) changed_.notify();
    };
    if (const auto watched = co_await watch_directory(directory, on_change, stop); !watched) {
      logger().debug("can't watch for changes, polling", {{"err", watched.error()}});
      co_await clock().sleep(frequency, stop);
    }
  }
}

}  // namespace
}  // namespace alloy::local::file

namespace alloy {

extern constexpr ComponentType local_file = {
    .name = "local.file",
    .doc = "Exports the content of a file and updates it when the file changes.",
    .arguments = &schema_of<local::file::Arguments>,
    .exports = &schema_of<local::file::Exports>,
    .create = create<local::file::File>,
    .check_start = start_check<local::file::Arguments, local::file::check_frequency>,
};

}  // namespace alloy
