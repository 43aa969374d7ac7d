#include "runtime/imports/component_import.h"

#include "base/backoff.h"
#include "base/formats/url_credentials.h"
#include "base/mutex.h"
#include "component/prepared_exports.h"
#include "runtime/async_lock.h"
#include "runtime/imports/module_lock.h"
#include "runtime/module_copies.h"
#include "runtime/reload/preparation.h"
#include "schema/decode.h"
#include "schema/encode.h"

namespace alloy::runtime {
namespace {

// Returns a string or secret member of an encoded struct as text, or "" if there is none.
std::string text_of(const Value& object, std::string_view name) {
  const Value* member = object.is_object() ? object.as_object()->find(name) : nullptr;
  if (member == nullptr) return "";
  if (member->is_string()) return member->as_string();
  const SecretText* secret = member->secret();
  return secret != nullptr ? secret->text() : "";
}

// Returns the folder of a URL, so that a module can refer to files beside it: `module_path +
// "hosts.json"`.
std::string folder_of(const std::string& url) {
  const std::string path = url.substr(0, url.find_first_of("?#"));
  const size_t slash = path.rfind('/');
  return slash == std::string::npos ? path : path.substr(0, slash + 1);
}

// An import that runs from its disk copy retries the server with pauses between these limits.
constexpr Duration ask_again_min = 1s;
constexpr Duration ask_again_max = 1min;

// The arguments of an import, and the values derived from them.
struct ModuleRequest {
  std::shared_ptr<const void> arguments;
  std::string id;  // The block's id, such as "import.http.m".
  std::string label;
  std::string module_path;
  ModuleOrigin origin;
  std::string copy_key;

  ConfigSource content(std::string text) const {
    return config_from_text(label, std::move(text), module_path);
  }
};
using ModuleRequestPointer = std::shared_ptr<const ModuleRequest>;

class ComponentImport final : public ImportSource, public ComponentHost, public PreparedHost {
 public:
  ComponentImport(const std::string& id, Environment& environment, const ComponentType& type)
      : environment_(environment),
        id_(id),
        type_(type),
        lock_(environment.options.module_lock),
        folder_(fmt::format("{}/{}", environment.options.storage_path, id)),
        strand_(environment.options.executor.strand()) {}

  Task<std::expected<ConfigSource, Failure>> evaluate(BlockContext context) override;
  Task<> run(std::function<Task<>(ConfigSource)> on_content,
             std::function<void(const Error&)> on_error, StopToken stop) override;
  Task<Result<>> keep_copy(ConfigSource content) override;
  bool is_remote() const override { return true; }

 private:
  struct Progress {
    ModuleRequestPointer wanted;
    // Differs from `wanted` while a disk copy stands in for a server that hasn't answered.
    ModuleRequestPointer applied;
  };

  std::expected<ModuleRequestPointer, Failure> decode_request(const BlockContext& context) const;
  bool is_same(const ModuleRequestPointer& left, const ModuleRequestPointer& right) const;
  Task<Result<>> apply(ModuleRequestPointer request);
  Task<> catch_up();
  Task<std::optional<ConfigSource>> find_copy(ModuleRequestPointer request);
  Result<ConfigSource> admitted_content();
  Progress progress();
  Options make_options(std::string id);
  void set_exports(std::shared_ptr<const void> exports) override;
  void set_health(HealthState state, std::string message) override;
  static Task<> run_component(Component* component, StopToken stop);

  Environment& environment_;
  const std::string id_;
  const ComponentType& type_;
  ModuleLock* const lock_;  // If null, modules aren't cached on disk either.
  const std::string folder_;
  AnyExecutor strand_;
  Event changed_;
  AsyncLock applying_;       // Serializes evaluations and catch_up().
  std::string copy_notice_;  // Tells which disk copy is in use. `applying_` guards it.

  Mutex mutex_;
  Progress progress_ GUARDED_BY(mutex_);
  std::shared_ptr<const void> exports_ GUARDED_BY(mutex_);
  std::string trouble_ GUARDED_BY(mutex_);
  bool was_unhealthy_ GUARDED_BY(mutex_) = false;

  MetricRegistry metrics_;
  // Set once, before `applied`. Declared last so that it is destroyed first.
  std::unique_ptr<Component> component_;
};

std::expected<ModuleRequestPointer, Failure> ComponentImport::decode_request(
    const BlockContext& context) const {
  // The component's validation is skipped, because an import may poll more often than its timeout.
  Schema schema = *type_.arguments;
  schema.validate = nullptr;
  auto decoded = decode(schema, context.block->body, context.evaluation());
  if (!decoded) return std::unexpected(Failure::decoding(decoded.error()));
  const Value values = encode(*type_.arguments, decoded->get());
  const std::string url = text_of(values, "url");
  const std::string shown = hide_url_credentials(url);
  return std::make_shared<const ModuleRequest>(ModuleRequest{
      .arguments = *std::move(decoded),
      .id = fmt::format("{}.{}", context.block->name, context.block->label),
      .label = std::string(context.block->label),
      .module_path = folder_of(url),
      .origin = {.url = shown},
      .copy_key =
          fmt::format("{} {} {}", text_of(values, "method"), shown, text_of(values, "body"))});
}

bool ComponentImport::is_same(const ModuleRequestPointer& left,
                              const ModuleRequestPointer& right) const {
  return left != nullptr && right != nullptr &&
         equal(*type_.arguments, left->arguments.get(), right->arguments.get());
}

Task<std::expected<ConfigSource, Failure>> ComponentImport::evaluate(BlockContext context) {
  auto decoded = decode_request(context);
  if (!decoded) co_return std::unexpected(std::move(decoded).error());
  const ModuleRequestPointer request = *std::move(decoded);
  if (lock_ != nullptr) {
    if (const auto locked = lock_->find(request->origin); !locked)
      co_return failed(locked.error().message());
  }
  const auto hold = co_await applying_.lock(AsyncLock::Mode::exclusive);
  const ModuleRequestPointer former = progress().wanted;
  const Result<> applied = co_await apply(request);
  Result<ConfigSource> content = applied ? admitted_content() : std::unexpected(applied.error());
  if (content) co_return *std::move(content);

  // New arguments that don't work are an error, which the cached copy on disk must not hide.
  const bool may_use_copy = applied || former == nullptr || is_same(former, request);
  std::optional<ConfigSource> copy;
  if (may_use_copy) copy = co_await find_copy(request);
  if (!copy) {
    Failure failure = Failure::whole(content.error().message());
    failure.may_pass = true;
    co_return std::unexpected(std::move(failure));
  }
  {
    MutexLock lock(mutex_);
    if (!applied) progress_.wanted = request;
    trouble_ = copy_notice_ + content.error().message();
  }
  changed_.notify();
  co_return *std::move(copy);
}

// Applies the arguments to the component, which fetches the module. The caller holds `applying_`.
Task<Result<>> ComponentImport::apply(ModuleRequestPointer request) {
  const Progress before = progress();
  // With a new lock file, the trial copy has fetched the module even for unchanged arguments.
  exports_of_copy = prepared_reading(environment_, id_, *type_.arguments, request->arguments.get());
  const bool is_new = exports_of_copy != nullptr || !is_same(before.applied, request);
  if (before.wanted == before.applied && !is_new) co_return Result<>();
  if (is_new) {
    const bool is_first = component_ == nullptr;
    std::unique_ptr<Component> first = is_first ? type_.create(make_options(request->id)) : nullptr;
    Component* const component = is_first ? first.get() : component_.get();
    const Result<> applied = co_await boost::asio::co_spawn(
        strand_, component->apply(request->arguments), boost::asio::use_awaitable);
    if (!applied) {
      co_return fail(fmt::format("{}: {}",
                                 is_first ? "creating http component" : "updating component",
                                 applied.error().message()));
    }
    if (is_first) component_ = std::move(first);
  }
  MutexLock lock(mutex_);
  if (environment_.preparation != nullptr)
    environment_.preparation->readings[id_] = {request->arguments, exports_};
  progress_ = {.wanted = request, .applied = request};
  changed_.notify();
  co_return Result<>();
}

Task<> ComponentImport::catch_up() {
  const auto hold = co_await applying_.lock(AsyncLock::Mode::exclusive);
  const Result<> applied = co_await apply(progress().wanted);
  if (applied) co_return;
  MutexLock lock(mutex_);
  trouble_ = copy_notice_ + applied.error().message();
}

Task<std::optional<ConfigSource>> ComponentImport::find_copy(ModuleRequestPointer request) {
  if (lock_ == nullptr) co_return std::nullopt;
  const std::vector<ModuleCopy> copies =
      co_await run_blocking(environment_.options.executor.blocking(),
                            [&] { return read_module_copies(folder_, request->copy_key); });
  for (const auto& [text, is_former] : copies) {
    ConfigSource copy = request->content(text);
    if (!lock_->admit(request->origin, copy)) continue;
    copy_notice_ = "using the last good copy: ";
    if (is_former) {
      copy_notice_ =
          fmt::format("using the older copy {}/former.alloy, since last.alloy {}: ", folder_,
                      copies.size() > 1 ? "doesn't match the lock file"
                                        : "is missing, damaged or for another request");
    }
    co_return copy;
  }
  co_return std::nullopt;
}

Task<Result<>> ComponentImport::keep_copy(ConfigSource content) {
  if (lock_ == nullptr) co_return Result<>();
  const auto hold = co_await applying_.lock(AsyncLock::Mode::exclusive);
  const Progress now = progress();
  if (now.wanted != now.applied) co_return Result<>();
  // The content may come from a disk copy, or belong to arguments that have been replaced.
  const Result<ConfigSource> fetched = admitted_content();
  const std::string& text = content.files.front()->text;
  if (!fetched || fetched->files.front()->text != text) co_return Result<>();
  co_return co_await run_blocking(environment_.options.executor.blocking(), [&] {
    return keep_module_copy(folder_, now.applied->copy_key, text);
  });
}

ComponentImport::Progress ComponentImport::progress() {
  MutexLock lock(mutex_);
  return progress_;
}

Options ComponentImport::make_options(std::string id) {
  const auto& options = environment_.options;
  return {.id = id,
          .label = "",
          .module_path = "",
          .data_path = fmt::format("{}/{}", options.storage_path, id),
          .logger = Logger(options.log_sink).with({{"config_path", "/"}, {"config_id", id}}),
          .metrics = metrics_,
          .executor = options.executor,
          .strand = strand_,
          .clock = options.clock,
          .services = options.services,
          .stability_min = options.stability_min,
          .host = *this};
}

// Returns what the server has answered last. Some arguments must have been applied.
Result<ConfigSource> ComponentImport::admitted_content() {
  MutexLock lock(mutex_);
  ConfigSource content =
      progress_.applied->content(text_of(encode(*type_.exports, exports_.get()), "content"));
  if (lock_ != nullptr) TRY(lock_->admit(progress_.applied->origin, content));
  return content;
}

void ComponentImport::set_exports(std::shared_ptr<const void> exports) {
  MutexLock lock(mutex_);
  exports_ = std::move(exports);
  trouble_.clear();
  changed_.notify();
}

void ComponentImport::set_health(HealthState state, std::string message) {
  MutexLock lock(mutex_);
  const bool is_unhealthy = state == HealthState::unhealthy;
  // A recovery wakes run() even if the content hasn't changed.
  if (!is_unhealthy && !std::exchange(was_unhealthy_, false)) return;
  was_unhealthy_ = is_unhealthy;
  trouble_ = is_unhealthy ? std::move(message) : std::string();
  changed_.notify();
}

Task<> ComponentImport::run_component(Component* component, StopToken stop) {
  co_await component->run(std::move(stop));
}

Task<> ComponentImport::run(std::function<Task<>(ConfigSource)> on_content,
                            std::function<void(const Error&)> on_error, StopToken stop) {
  TaskGroup group(strand_, TaskGroup::Strands::shared);
  bool is_polling = false;
  Backoff backoff(ask_again_min, ask_again_max);
  while (true) {
    Progress now = progress();
    if (now.applied != nullptr && !std::exchange(is_polling, true))
      group.spawn(run_component(component_.get(), stop));
    if (now.wanted == now.applied) backoff.reset();
    const Wake wake =
        co_await changed_.wait(stop, now.wanted == now.applied ? Duration::max() : backoff.next());
    if (wake == Wake::stopped) break;
    if (wake == Wake::elapsed) co_await catch_up();
    std::string trouble;
    Result<ConfigSource> content = fail("");
    {
      // During an evaluation, the exports may already belong to the next arguments.
      const auto hold = co_await applying_.lock(AsyncLock::Mode::exclusive);
      now = progress();
      if (now.wanted == now.applied) content = admitted_content();
      MutexLock lock(mutex_);
      trouble = std::exchange(trouble_, {});
    }
    if (!trouble.empty())
      on_error(Error(std::move(trouble)));
    else if (content)
      co_await on_content(*std::move(content));
    else if (now.wanted == now.applied)
      on_error(content.error());
  }
  co_await group.join();
}

}  // namespace

std::unique_ptr<ImportSource> make_component_import(const std::string& id, Environment& environment,
                                                    const ComponentType& type) {
  return std::make_unique<ComponentImport>(id, environment, type);
}

}  // namespace alloy::runtime
