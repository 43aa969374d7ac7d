// The component of receivers that take log records by TCP and UDP.
#pragma once

#include <utility>

#include "components/otelcol/shared/operators/log_server.h"
#include "components/otelcol/shared/operators/operator_failures.h"
#include "components/otelcol/shared/receiving/listening_receiver.h"
#include "components/shared/listener.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "values/same_value.h"

namespace alloy::otelcol::operators {

// These arguments apply to all records, over whichever protocol they have come.
struct RecordArguments {
  std::map<std::string, std::string> attributes;
  std::map<std::string, std::string> resource;
  OperatorList operators;

  static constexpr auto schema() {
    using T = RecordArguments;
    return fields(
        optional<&T::attributes>("attributes",
                                 "Attributes to add; EXPR(...) contains an expression.")
            .ours(),
        optional<&T::resource>("resource", "Resource attributes to add.").ours(),
        optional<&T::operators>("operators",
                                "Operators of otelcol.receiver.filelog that process the records, "
                                "in order. None may join records.")
            .ours());
  }
  Result<> check() const {
    TRY(AddedAttributes::compile(attributes, resource));
    TRY(const auto chain, Chain::create(operators, {real_clock(), Logger()}));
    // Network receivers never flush the operators, so a held record would never be passed on.
    if (!chain->flush_interval()) return {};
    return fail("operators that join records only work for files", ErrorKind::invalid);
  }
  bool operator==(const RecordArguments& other) const {
    const auto is_same_operator = [](const auto& a, const auto& b) {
      return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
        return x.first == y.first && is_same(x.second, y.second);
      });
    };
    return attributes == other.attributes && resource == other.resource &&
           std::ranges::equal(operators, other.operators, is_same_operator);
  }
};

// `Arguments` say where to listen and what to do with records:
//   std::optional<LogServerOptions> tcp_options() const, udp_options() const;
//   RecordArguments with_parser() const;
//   Result<> check() const;
template <class Arguments, const char* type>
class LogReceiver final : public ListeningReceiver<Arguments> {
  using Base = ListeningReceiver<Arguments>;

 public:
  explicit LogReceiver(Options options)
      : Base(std::move(options), type),
        names_(std::make_shared<const net::HostNames>(this->options().executor, this->clock())),
        tcp_(this->options().executor.any()),
        udp_(this->options().executor.any()) {}

  std::optional<Described> debug_info() const override { return failures_.debug_info(); }

 private:
  struct Listening {
    std::string endpoint;
    LogServerOptions options;
    std::shared_ptr<Chain> chain;  // If the operator chain changes, the sinks are rebuilt.
    bool operator==(const Listening&) const = default;
  };

  Result<> check(const Arguments& arguments) override {
    TRY(arguments.check());
    for (const auto& options : {arguments.tcp_options(), arguments.udp_options()})
      if (options) TRY(LineSplitter::create(options->splitting));
    const RecordArguments records = arguments.with_parser();
    if (chain_ && records == records_) return {};
    const Services& services = this->options().services;
    TRY(auto added, AddedAttributes::compile(records.attributes, records.resource));
    TRY(auto chain, Chain::create(records.operators,
                                  {this->clock(), this->logger(), services.find<MemoryBudget>(),
                                   &failures_, nullptr, services.find<outgoing::StoredData>()}));
    added_ = std::move(added);
    chain_ = std::move(chain);
    records_ = records;
    return {};
  }

  Task<Result<>> listen(Arguments arguments) override {
    CO_TRY(co_await open(tcp_, arguments.tcp_options()));
    co_return co_await open(udp_, arguments.udp_options());
  }

  Task<Result<>> open(Listener<incoming::LineServer, Listening>& listener,
                      std::optional<LogServerOptions> options) {
    std::optional<Listening> listening;
    if (options && this->has_output())
      listening = Listening{options->listen_address, *options, chain_};
    using incoming::LineServer;
    return listener.update(
        std::move(listening),
        [this](const Listening& given) -> Result<std::unique_ptr<LineServer>> {
          TRY(auto wanted, options_of(given));
          return LineServer::create(std::move(wanted), this->servers().admission(),
                                    this->options().executor, this->logger());
        },
        [this, &listener](LineServer& server, const Listening& given) {
          // A sender can't change its framing or encoding in the middle of a connection.
          const SplitterOptions& former = listener.arguments()->options.splitting;
          if (former.framing != given.options.splitting.framing ||
              former.encoding != given.options.splitting.encoding)
            return false;
          auto wanted = options_of(given);
          return wanted && server.adapt(*std::move(wanted));
        });
  }
  Result<incoming::LineServerOptions> options_of(const Listening& given) {
    const Options& own = this->options();
    return line_server_options(given.options, std::make_shared<const LogServerShared>(
                                                  this->forwarder(), added_, given.chain, own.clock,
                                                  own.logger, own.metrics, names_));
  }
  void start_listeners() override {
    tcp_.start();
    udp_.start();
  }
  Task<> stop_listeners() override {
    co_await tcp_.stop();
    co_await udp_.stop();
  }

  const std::shared_ptr<const net::HostNames> names_;
  OperatorFailures failures_{this->options().metrics};
  RecordArguments records_;
  AddedAttributes added_;
  std::shared_ptr<Chain> chain_;
  Listener<incoming::LineServer, Listening> tcp_;
  Listener<incoming::LineServer, Listening> udp_;
};

}  // namespace alloy::otelcol::operators
