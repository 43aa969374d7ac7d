#include "runtime/imports/import_node.h"

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "runtime/config_content.h"
#include "runtime/nodes/apply_arguments.h"
#include "runtime/nodes/node_scope.h"
#include "runtime/nodes/quoted_secrets.h"
#include "runtime/reload/preparation.h"
#include "schema/guards/guard_gaps.h"
#include "text/digest.h"
#include "values/secret.h"

namespace alloy::runtime {
namespace {

// Returns a text that is equal for equal contents.
std::string fingerprint(const ConfigSource& content, const std::string& module_path) {
  std::string text = module_path;
  for (const auto& file : content.files) text += fmt::format("\n{}\n{}", file->name, file->text);
  return text;
}

// Returns the names and values of a block, or nothing if one of them can't be evaluated.
std::optional<Value> values_in(syntax::Body body, const Evaluation& evaluation) {
  std::vector<Object::Member> members;
  for (const syntax::Statement* statement : body) {
    const auto* block = syntax::as<syntax::BlockStatement>(*statement);
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    std::optional<Value> value;
    if (block != nullptr) {
      value = values_in(block->body, evaluation);
    } else if (auto evaluated = evaluate(*attribute->value, evaluation)) {
      value = *std::move(evaluated);
    }
    if (!value) return std::nullopt;
    const std::string_view name = block != nullptr ? block->name : attribute->name.name;
    members.push_back({fmt::format("{} {}", members.size(), name), *std::move(value)});
  }
  return Value::object(Object::ordered(std::move(members)));
}

ImportNode::Rejection unparsable(const std::string& file, std::string reason) {
  return {.log_message = "failed to parse file on update",
          .file = file,
          .health_message =
              fmt::format("imported content from {} cannot be parsed: {}", quote(file), reason),
          .reason = std::move(reason)};
}

ImportNode::Rejection invalid(const std::string& file, std::string reason) {
  return {
      .log_message = "failed to process imported content",
      .file = file,
      .health_message = fmt::format("imported content from {} is invalid: {}", quote(file), reason),
      .reason = std::move(reason)};
}

}  // namespace

ImportNode::ImportNode(Environment& environment, std::string_view name, std::string_view label,
                       std::string module_id, std::unique_ptr<ImportSource> source,
                       std::weak_ptr<NodeOwner> owner)
    : Node(Kind::config_block, name, label, std::move(owner)),
      environment_(environment),
      module_id_(join_path(module_id, id())),
      source_(std::move(source)),
      strand_(environment.options.executor.strand()),
      health_(import_words, environment.options.clock.wall()),
      logger_(
          Logger(environment.options.log_sink)
              .with({{"config_path", module_id.empty() ? "." : module_id}, {"config_id", id()}})) {}

Task<Outcome> ImportNode::evaluate(BlockContext context) {
  if (const RunningNodes* const originals = environment_.forecast_of) {
    if (const auto* const running = find_node<ImportNode>(*originals, module_id_))
      slot_->set(running->slot_->get(Occasion::change));
    co_return Outcome();
  }
  const std::string module_path = context.declares->module_path();
  const Occasion occasion = context.occasion;
  if (const Value outer = context.scope->resolve({&import_digests_name, 1}).value;
      outer.is_string()) {
    const MutexLock lock(mutex_);
    outer_digests_ = outer.as_string();
  }
  const std::optional<Value> arguments =
      source_->is_remote() ? values_in(context.block->body, context.evaluation()) : std::nullopt;
  // Between loads, only the import's own schedule asks the server again.
  if (const MutexLock lock(mutex_); occasion == Occasion::change && is_good_ && !source_failed_ &&
                                    arguments && arguments_ && is_same(*arguments, *arguments_))
    co_return Outcome();
  std::expected<ConfigSource, Failure> content;
  if (auto known = running_content(arguments)) {
    content = *std::move(known);
  } else {
    content = co_await source_->evaluate(std::move(context));
  }
  {
    MutexLock lock(mutex_);
    module_path_ = module_path;
    source_failed_ |= !content.has_value();
    if (content) arguments_ = arguments;
  }
  if (!content) co_return std::unexpected(std::move(content).error());
  const ConfigSource used = content_to_use(*content, occasion);
  if (environment_.preparation != nullptr) environment_.preparation->modules[module_id_] = used;
  if (const Result<> taken = co_await take(used, occasion); !taken)
    co_return std::unexpected(Failure{.message = taken.error().message(), .may_pass = true});
  // This clears an offer that was accepted, or offers newer content that the load didn't use.
  (void)waits_for_reload(*content);
  if (occasion == Occasion::load) withhold_if_bad();
  // The import itself fails, since its users would only report a missing declaration.
  if (has_lost_good_content()) co_return failed(health_.get().message);
  is_evaluated_ = true;
  co_return Outcome();
}

std::shared_ptr<Module> ImportNode::imported() const {
  MutexLock lock(mutex_);
  return imported_;
}

Task<Result<>> ImportNode::take(ConfigSource content, Occasion occasion) {
  if (occasion == Occasion::change && waits_for_reload(content)) co_return Result<>();
  CO_TRY(content, co_await source_->install(std::move(content)));
  co_await apply(content, occasion);
  {
    MutexLock lock(mutex_);
    good_content_ = is_good_ ? std::optional(content) : std::nullopt;
  }
  if (!is_whole() || environment_.preparation != nullptr) co_return Result<>();
  if (const auto kept = co_await source_->keep_copy(std::move(content)); !kept)
    logger_.warn("failed to keep a copy of the imported content", {{"err", kept.error()}});
  co_return Result<>();
}

// Bad content fails neither the load nor the import, only the blocks that use a missing declare.
Task<> ImportNode::apply(ConfigSource content, Occasion occasion) {
  const auto hold = co_await loading_.lock(AsyncLock::Mode::exclusive);
  const bool is_load_needed =
      (occasion == Occasion::load || !environment_.options.keeps_on_failure) && has_nested_news();
  bool is_known = false;
  {
    MutexLock lock(mutex_);
    if (content.module_path.empty()) content.module_path = module_path_;
    std::string key = fingerprint(content, content.module_path);
    if (source_->has_gap()) key += " with a gap";
    is_known = key == seen_ && !is_load_needed;
    if (is_known && !(is_good_ && std::exchange(source_failed_, false))) co_return;
    seen_ = std::move(key);
    if (!is_known) is_good_ = nested_failed_ = false;
  }
  if (is_known) {
    health_.report(HealthState::healthy, "content updated", now());
    co_return offer();  // An outer import may have been waiting for this one.
  }
  if (const auto loaded = co_await load(std::move(content), occasion); !loaded) {
    const Rejection& why = loaded.error();
    if (why.file.empty())
      logger_.error(why.log_message, {{"err", why.reason}});
    else
      logger_.error(why.log_message, {{"file", why.file}, {"err", why.reason}});
    health_.report(HealthState::unhealthy, why.health_message, now());
    // The module is started anyway, because only a running module retries a failed nested import.
    if (nested_failed_) co_await start_imported();
    co_return;
  }
  {
    MutexLock lock(mutex_);
    is_good_ = true;
    source_failed_ = false;
  }
  co_await start_imported();
  health_.report(HealthState::healthy, "content updated", now());
  offer();
}

// Content may come before this import runs, and run() then starts its module.
Task<> ImportNode::start_imported() {
  std::shared_ptr<Module> running;
  {
    MutexLock lock(mutex_);
    if (is_running_) running = imported_;
  }
  if (running != nullptr) co_await running->start();
}

Task<std::expected<void, ImportNode::Rejection>> ImportNode::load(ConfigSource content,
                                                                  Occasion occasion) {
  const std::string name = content.files.empty() ? "" : content.files.front()->name;
  const std::string digest = sha256_hex(fingerprint(content, content.module_path));
  std::string digests;
  {
    const MutexLock lock(mutex_);
    digests = outer_digests_;
  }
  if (digests.contains(digest))
    co_return std::unexpected(invalid(name, "the module contains itself; does one import itself?"));
  if (component_ceiling_bytes(environment_, Building::new_node) == 0) {
    const MutexLock lock(mutex_);
    seen_.clear();  // Try the same content again at the next load, when memory may suffice.
    co_return std::unexpected(invalid(name, component_ceiling_error().message()));
  }
  ModuleContent module_content{.module_path = content.module_path, .occasion = occasion};
  const auto variables = std::make_shared<ModuleVariables>();
  variables->set("module_path", Value::string(content.module_path));
  if (source_->has_gap()) variables->set(std::string(text_has_gap_name), Value::boolean(true));
  variables->set(std::string(import_digests_name), Value::string(digests + digest));
  if (source_->is_secret())
    variables->set(std::string(secret_text_name), encapsulate(Secret{content.files.front()->text}));
  module_content.variables = variables;
  auto trees = parse_files(content);
  if (!trees) co_return std::unexpected(unparsable(name, trees.error().message()));
  for (size_t i = 0; i < trees->size(); ++i) {
    auto& parsed = (*trees)[i];
    if (!parsed) {
      hide_quoted_secrets(parsed.error(), variables.get());
      co_return std::unexpected(unparsable(content.files[i]->name, parsed.error().summary()));
    }
    for (auto& statement : statements_of((*parsed)->body(), *parsed))
      module_content.statements.push_back(std::move(statement));
  }

  std::shared_ptr<Module> imported;
  {
    MutexLock lock(mutex_);
    if (imported_ == nullptr) {
      std::weak_ptr<Node> weak = weak_from_this();
      const auto on_declares = [weak] {
        if (const auto self = weak.lock()) static_cast<ImportNode*>(self.get())->nested_changed();
      };
      imported_ = Module::create(
          environment_,
          {.id = module_id_, .kind = ModuleKind::imported, .on_declares = on_declares});
    }
    imported = imported_;
  }
  const auto loaded = co_await imported->load(std::move(module_content));
  if (loaded) co_return std::expected<void, Rejection>();
  std::string reason = loaded.error().diagnostics.summary();
  if (loaded.error().is_structure) co_return std::unexpected(invalid(name, std::move(reason)));
  nested_failed_ = true;
  // Declarations beside the nested import are available to the nodes that are evaluated now.
  slot_->set(imported->structure()->declares);
  co_return std::unexpected(
      Rejection{.log_message = "failed to evaluate nested import",
                .health_message = "nested import block failed to evaluate: " + reason,
                .reason = std::move(reason)});
}

// Hides the previous content from a load if the new one is bad, so that a configuration that
// couldn't start doesn't reload successfully. Evaluations outside of loads still see it.
void ImportNode::withhold_if_bad() {
  MutexLock lock(mutex_);
  if (!is_good_ && !nested_failed_) slot_->set_outdated();
}

// Tells whether the newest content is in use, with all that it imports itself.
bool ImportNode::is_whole() const {
  MutexLock lock(mutex_);
  return is_good_ && !source_failed_;
}

// Is called when a nested import has new content, or has recovered from a failure.
void ImportNode::nested_changed() {
  std::shared_ptr<Module> imported;
  {
    MutexLock lock(mutex_);
    imported = imported_;
  }
  // The health of a nested import doesn't count: its evaluation may not have ended yet.
  const bool is_healed =
      nested_failed_ && std::ranges::all_of(imported->structure()->members, [](const auto& member) {
        const auto* nested = dynamic_cast<const ImportNode*>(member.node.get());
        return nested == nullptr || nested->is_whole();
      });
  if (is_healed) {
    nested_failed_ = false;
    {
      MutexLock lock(mutex_);
      is_good_ = true;
    }
    health_.report(HealthState::healthy, "content updated", now());
  }
  offer();
}

// Makes the declares of the present content visible to the users of this import.
void ImportNode::offer() {
  {
    MutexLock lock(mutex_);
    slot_->set(imported_->structure()->declares);
  }
  notify_changed();
}

Task<> ImportNode::run(StopToken stop) {
  std::shared_ptr<Module> imported;
  {
    MutexLock lock(mutex_);
    is_running_ = true;
    imported = imported_;
  }
  if (imported != nullptr) co_await imported->start();
  co_await source_->run(std::bind_front(&ImportNode::take_change, this),
                        std::bind_front(&ImportNode::note_source_failure, this), std::move(stop));
}

bool ImportNode::waits_for_permission(const ConfigSource& content) {
  if (environment_.options.keeps_on_failure || mount().empty()) return false;
  const std::string key = fingerprint(content, content.module_path);
  const MutexLock lock(mutex_);
  if (key == seen_ || key == std::exchange(permitted_, "")) return false;
  environment_.content_offered.notify();
  return true;
}

Task<std::optional<ConfigSource>> ImportNode::read_again(FileSnapshotPointer files) {
  auto content = co_await source_->read_from(std::move(files));
  if (!content) co_return std::nullopt;
  const bool is_tried = environment_.options.keeps_on_failure;
  if (is_tried) (void)waits_for_reload(*content);
  const MutexLock lock(mutex_);
  const bool is_new = is_tried ? offer_ && offer_->refusal.empty()
                               : fingerprint(*content, content->module_path) != seen_;
  co_return is_new ? std::optional(*std::move(content)) : std::nullopt;
}

void ImportNode::permit(const ConfigSource& content) {
  const MutexLock lock(mutex_);
  permitted_ = fingerprint(content, content.module_path);
  source_->look_again();
}

Task<> ImportNode::take_change(ConfigSource content) {
  if (waits_for_permission(content)) co_return;
  const Result<> taken = co_await take(std::move(content), Occasion::change);
  if (!taken) note_source_failure(taken.error());
}

void ImportNode::note_source_failure(const Error& error) {
  logger_.error("failed to get the imported content", {{"err", error}});
  health_.report(HealthState::unhealthy, hide_url_secrets(error.message()), now());
  MutexLock lock(mutex_);
  source_failed_ = true;
}

Task<> ImportNode::close() {
  std::shared_ptr<Module> imported;
  {
    MutexLock lock(mutex_);
    imported = imported_;
  }
  if (imported != nullptr) co_await imported->stop();
}

}  // namespace alloy::runtime
