#include "runtime/nodes/config_nodes.h"

#include "base/text.h"
#include "runtime/graph/blocks.h"
#include "runtime/nodes/node_scope.h"
#include "runtime/reload/preparation.h"
#include "schema/decode.h"
#include "schema/encode.h"
#include "schema/warnings.h"
#include "services/own_logs.h"

namespace alloy::runtime {
namespace {

struct Level {
  LogLevel value = LogLevel::info;
  bool operator==(const Level&) const = default;
};
struct Format {
  LogFormat value = LogFormat::logfmt;
  bool operator==(const Format&) const = default;
};

struct Destination {
  bool is_event_log = false;  // Writes to the event log of Windows instead of standard error.
  bool operator==(const Destination&) const = default;
};

struct LoggingBlock {
  Level level;
  Format format;
  Destination destination;
  std::vector<LogsReceiverPointer> write_to;

  static constexpr auto schema();
};

}  // namespace
}  // namespace alloy::runtime

namespace alloy {

template <>
struct MemberTraits<runtime::Level> {
  static constexpr std::string_view name = "string";
  static Result<runtime::Level> parse(std::string_view text) {
    if (text == "debug") return runtime::Level{LogLevel::debug};
    if (text == "info" || text.empty()) return runtime::Level{LogLevel::info};
    if (text == "warn") return runtime::Level{LogLevel::warn};
    if (text == "error") return runtime::Level{LogLevel::error};
    return fail(fmt::format("unrecognized log level {}", quote(text)));
  }
  static std::string format(const runtime::Level& level) {
    constexpr std::array<std::string_view, 4> names = {"debug", "info", "warn", "error"};
    return std::string(names[static_cast<size_t>(level.value)]);
  }
};

template <>
struct MemberTraits<runtime::Format> {
  static constexpr std::string_view name = "string";
  static Result<runtime::Format> parse(std::string_view text) {
    if (text == "logfmt" || text.empty()) return runtime::Format{LogFormat::logfmt};
    if (text == "json") return runtime::Format{LogFormat::json};
    return fail(fmt::format("unrecognized log format {}", quote(text)));
  }
  static std::string format(const runtime::Format& format) {
    return format.value == LogFormat::json ? "json" : "logfmt";
  }
};

template <>
struct MemberTraits<runtime::Destination> {
  static constexpr std::string_view name = "string";
  static Result<runtime::Destination> parse(std::string_view text) {
    if (text == "stderr" || text.empty()) return runtime::Destination{};
    if (text == "windows_event_log") return runtime::Destination{.is_event_log = true};
    return fail(fmt::format("unrecognized log destination {}", quote(text)));
  }
  static std::string format(const runtime::Destination& destination) {
    return destination.is_event_log ? "windows_event_log" : "stderr";
  }
};

}  // namespace alloy

namespace alloy::runtime {
namespace {

constexpr auto LoggingBlock::schema() {
  return fields(
      optional<&LoggingBlock::level>(
          "level", "Minimum level of the messages: debug, info (the default), warn or error."),
      optional<&LoggingBlock::format>("format",
                                      "Format of the messages: logfmt (the default) or json."),
      optional<&LoggingBlock::destination>(
          "destination", "stderr (the default); windows_event_log only works on Windows."),
      optional<&LoggingBlock::write_to>("write_to", "Components that also receive the messages."));
}

Evaluated<std::shared_ptr<void>> decode_or_default(const Schema& schema,
                                                   const BlockContext& context) {
  if (context.block == nullptr) return schema.create();
  return decode(schema, context.block->body, context.evaluation());
}

Outcome failure_of_service(const Error& error) {
  return std::unexpected(
      Failure{.message = "updating service: " + error.message(), .may_pass = true});
}

}  // namespace

const Schema& logging_block_schema() { return schema_of<LoggingBlock>; }

Task<Outcome> LoggingNode::evaluate(BlockContext context) {
  auto decoded = decode_or_default(schema_of<LoggingBlock>, context);
  if (!decoded) co_return std::unexpected(Failure::decoding(decoded.error()));
  const auto& block = *static_cast<const LoggingBlock*>(decoded->get());
  if (block.destination.is_event_log)
    co_return failed(
        "could not update logger: failed to open Windows Event Log: windows event "
        "log not supported on this platform");
  if (is_copy_) co_return Outcome();
  if (own_logs_ == nullptr && !block.write_to.empty())
    co_return failed("there is nothing to hand the program's log on");
  if (own_logs_ != nullptr) own_logs_->set_receivers(block.write_to);
  sink_->configure(block.level.value, block.format.value);
  co_return Outcome();
}

Task<Outcome> ServiceNode::evaluate(BlockContext context) {
  const Schema* schema = service_.arguments();
  if (schema == nullptr) {
    if (context.block == nullptr) co_return Outcome();
    co_return failed(
        fmt::format("service \"{}\" does not support being configured", service_.block_name()));
  }
  auto decoded = decode_or_default(*schema, context);
  if (!decoded) co_return std::unexpected(Failure::decoding(decoded.error()));
  if (preparation_ != nullptr) {
    const auto* const running = preparation_->find_running<ServiceNode>(id());
    const auto former = running != nullptr ? running->arguments() : nullptr;
    const bool stays = former != nullptr && equal(*schema, former.get(), decoded->get());
    preparation_->note_changed_guard(*schema, former.get(), decoded->get());
    if (const auto checked = stays ? Result<>() : service_.check(decoded->get()); !checked)
      co_return failure_of_service(checked.error());
    if (!stays) preparation_->effects[id()].doubt = service_.doubt_about(decoded->get());
    preparation_->service_arguments.insert_or_assign(id(), *std::move(decoded));
    co_return Outcome();
  }
  if (context.block == nullptr) {
    guards_in_text_.note_empty();
  } else {
    guards_in_text_.note(*schema, context.block->body, context.evaluation());
    log_warnings(*schema, context.block->body, context.evaluation(),
                 context.occasion == Occasion::load ? WarnOf::everything : WarnOf::values, logger_);
  }
  co_return co_await configure(*std::move(decoded));
}

Task<std::string> ServiceNode::shut_for_new_guards(BlockContext context) {
  const auto* const scope = dynamic_cast<const NodeScope*>(context.scope.get());
  const bool is_waiting = scope != nullptr && !scope->lacking_path().empty();
  const std::string warning = guards_in_text_.find_new(
      *service_.arguments(), context.block->body, context.evaluation(), context.wanted_guards());
  if (warning.empty()) co_return warning;
  logger_.warn(warning);
  // After a mistake in the block, the route for reloading has to stay open, as in Grafana Alloy.
  using enum ConfiguredService::Except;
  service_.refuse_clients(is_waiting ? nothing : reloads, context.block->body);
  const MutexLock lock(mutex_);
  arguments_.reset();
  co_return warning;
}

std::shared_ptr<const void> ServiceNode::arguments() const {
  const MutexLock lock(mutex_);
  return arguments_;
}

Task<Outcome> ServiceNode::configure(std::shared_ptr<const void> arguments) {
  const auto hold = co_await configuring_.lock(AsyncLock::Mode::exclusive);
  {
    const MutexLock lock(mutex_);
    if (arguments_ != nullptr && equal(*service_.arguments(), arguments_.get(), arguments.get()))
      co_return Outcome();
    // A failed attempt may have left a partial state, which only another one can repair.
    arguments_.reset();
  }
  if (const auto configured = co_await service_.configure(arguments); !configured)
    co_return failure_of_service(configured.error());
  const MutexLock lock(mutex_);
  arguments_ = std::move(arguments);
  co_return Outcome();
}

}  // namespace alloy::runtime
