#include "runtime/imports/import_source.h"

#include "base/mutex.h"
#include "base/text.h"
#include "component/named_components.h"
#include "runtime/graph/blocks.h"
#include "runtime/imports/component_import.h"
#include "runtime/nodes/quoted_secrets.h"
#include "runtime/reload/config_watch.h"
#include "runtime/testing/test_files.h"
#include "schema/guards/guard_gaps.h"

namespace alloy::runtime {
namespace {

Task<> wait_for_stop(StopToken stop) {
  Event never;
  while (co_await never.wait(stop) != Wake::stopped) continue;
}

struct StringArguments {
  OptionalSecret content;

  static constexpr auto schema() {
    return fields(required<&StringArguments::content>("content", "Text of the module."));
  }
};

// import.string "m" { content = ... }
class StringSource final : public ImportSource {
 public:
  Task<std::expected<ConfigSource, Failure>> evaluate(BlockContext context) override {
    auto arguments = decode_import<StringArguments>(context);
    if (!arguments) co_return std::unexpected(std::move(arguments).error());
    // A text nested in another import's text inherits whether that has empty parts or is secret.
    const auto inherits = [&](std::string_view name) {
      return context.scope->resolve({&name, 1}).names > 0;
    };
    has_gap_ =
        inherits(text_has_gap_name) ||
        std::ranges::any_of(context.block->body, [&](const syntax::Statement* statement) {
          const auto* content = syntax::as<syntax::AttributeStatement>(*statement);
          return content != nullptr && has_empty_quotation(*content->value, context.evaluation());
        });
    is_secret_ = arguments->content.is_secret || inherits(secret_text_name);
    co_return config_from_text(std::string(context.block->label), arguments->content.value, "");
  }
  bool has_gap() const override { return has_gap_; }
  bool is_secret() const override { return is_secret_; }
  Task<> run(std::function<Task<>(ConfigSource)>, std::function<void(const Error&)>,
             StopToken stop) override {
    co_await wait_for_stop(std::move(stop));
  }

 private:
  std::atomic<bool> has_gap_ = false;
  std::atomic<bool> is_secret_ = false;
};

enum class Detector : unsigned char { fsnotify, poll };

constexpr auto enum_names(Detector) {
  return std::array{EnumName{Detector::fsnotify, "fsnotify"}, EnumName{Detector::poll, "poll"},
                    EnumName{Detector::fsnotify, ""}};
}
std::string enum_error(Detector, std::string_view text) {
  return fmt::format("unrecognized detector {}, expected fsnotify or poll", quote(text));
}

struct FileArguments {
  std::string filename;
  Detector detector = Detector::fsnotify;
  Duration poll_frequency = 1min;

  static constexpr auto schema() {
    return fields(required<&FileArguments::filename>("filename",
                                                     "Path of the file or folder with the module."),
                  optional<&FileArguments::detector>("detector", "How to detect changes."),
                  optional<&FileArguments::poll_frequency>("poll_frequency",
                                                           "How often to look for changes."));
  }
};

// Returns what read_config() would for a path that had these files.
Result<ConfigSource> config_from_files(const std::string& path, const FileSnapshot::Files& files) {
  if (files.empty()) return fail(fmt::format("stat {}: no such file or directory", path));
  if (files.contains(path)) return config_from_text(path, files.at(path), module_path_of(path));
  ConfigSource source{.files = {}, .module_path = path};
  for (const auto& [name, text] : files) {
    if (!name.ends_with(".alloy")) continue;
    auto file = config_from_text(name, text).files.front();
    if (!name.ends_with("_test.alloy") || !is_test_file(*file)) source.files.push_back(file);
  }
  return source;
}

// import.file "m" { filename = ... }
class FileSource final : public ImportSource {
 public:
  FileSource(std::string id, Environment& environment)
      : id_(std::move(id)), environment_(environment) {}

  Task<std::expected<ConfigSource, Failure>> evaluate(BlockContext context) override {
    auto arguments = decode_import<FileArguments>(context);
    if (!arguments) co_return std::unexpected(std::move(arguments).error());
    const std::string& around = context.declares->module_path();
    if (around.starts_with("http://") || around.starts_with("https://"))
      co_return failed("import.file is not allowed in a module that came over HTTP");
    if (arguments->poll_frequency <= Duration::zero())
      co_return failed("poll_frequency must be greater than 0");
    const auto prepared = prepared_content(environment_, id_, *arguments);
    Result<ConfigSource> content = prepared != nullptr ? *prepared : ConfigSource();
    if (prepared == nullptr) content = co_await read(arguments->filename, context.files);
    if (!content) {
      Failure failure = Failure::whole("failed to read file: " + content.error().message());
      failure.may_pass = true;
      co_return std::unexpected(std::move(failure));
    }
    note_content(environment_, id_, *arguments, *content);
    {
      MutexLock lock(mutex_);
      arguments_ = *std::move(arguments);
      ++updates_;
    }
    changed_->notify();
    co_return *std::move(content);
  }

  Task<> run(std::function<Task<>(ConfigSource)> on_content,
             std::function<void(const Error&)> on_error, StopToken stop) override {
    while (!stop.stop_requested()) {
      const auto [arguments, updates] = current();
      ConfigWatch watch({.path = arguments.filename,
                         .poll_frequency = arguments.poll_frequency,
                         .uses_inotify = arguments.detector == Detector::fsnotify},
                        environment_.options.executor, environment_.options.clock, changed_);
      while (co_await watch.wait(stop)) {
        if (updates != current().second) break;
        auto content = co_await read(arguments.filename, nullptr);
        if (updates != current().second) break;
        if (content)
          co_await on_content(*std::move(content));
        else
          on_error(content.error());
      }
      co_await watch.end();
    }
  }

  std::string mount() const override {
    const MutexLock lock(mutex_);
    return mount_;
  }
  Task<Result<ConfigSource>> read_from(FileSnapshotPointer files) override {
    return read(current().first.filename, std::move(files));
  }
  void look_again() override { changed_->notify(); }

 private:
  std::pair<FileArguments, int> current() {
    MutexLock lock(mutex_);
    return {arguments_, updates_};
  }

  Task<Result<ConfigSource>> read(std::string filename, FileSnapshotPointer files) {
    const ControllerOptions& options = environment_.options;
    std::string mount;
    auto content = co_await run_blocking(options.executor.blocking(), [&] {
      mount = mount_of(filename);
      if (files != nullptr) files->include(filename);
      auto present = read_finished_config(
          filename, [&](const std::string& warning) { Logger(options.log_sink).warn(warning); });
      const auto replaced = files != nullptr ? files->replaced_files(filename) : std::nullopt;
      if (!replaced) return present;
      look_again();
      return config_from_files(filename, *replaced);
    });
    if (const MutexLock lock(mutex_); content) mount_ = std::move(mount);
    co_return content;
  }

  const std::string id_;
  Environment& environment_;
  std::shared_ptr<Event> changed_ = std::make_shared<Event>();
  mutable Mutex mutex_;
  FileArguments arguments_ GUARDED_BY(mutex_);
  std::string mount_ GUARDED_BY(mutex_);
  int updates_ GUARDED_BY(mutex_) = 0;
};

}  // namespace

const Schema& import_string_schema() { return schema_of<StringArguments>; }
const Schema& import_file_schema() { return schema_of<FileArguments>; }

std::unique_ptr<ImportSource> make_import_source(std::string_view name, const std::string& id,
                                                 Environment& environment) {
  if (name == "import.string") return std::make_unique<StringSource>();
  if (name == "import.file") return std::make_unique<FileSource>(id, environment);
  // In `alloy test`, a component called import.git takes the place of git.
  const std::string_view component = name == "import.http" ? named::module_fetcher : name;
  if (const auto type = environment.components.find(component);
      type != environment.components.end())
    return make_component_import(id, environment, *type->second);
  if (name == "import.git") return make_git_import(id, environment);
  return nullptr;
}

}  // namespace alloy::runtime
