// otelcol.exporter.clickhouse inserts telemetry into tables of ClickHouse.
#include <atomic>

#include "base/contains.h"
#include "components/otelcol/exporter/clickhouse/rows.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/order_of_parts.h"
#include "components/shared/outgoing/storage/owners.h"

namespace alloy::otelcol::exporter_clickhouse {
namespace {

// These are ClickHouse's exception codes (ErrorCodes.cpp). Those in the first list mean that a
// value can't be parsed or violates a constraint. Time or an operator can mend all others.
constexpr int32_t codes_of_bad_rows[] = {6, 26, 27, 38, 41, 53, 70, 72, 117, 130, 469};
constexpr int32_t codes_of_missing_tables[] = {60, 81};

class ClickHouseSender final : public PieceWriter {
 public:
  ClickHouseSender(std::unique_ptr<Server> server, Address address, Arguments arguments)
      : server_(std::move(server)),
        address_(std::move(address)),
        arguments_(std::move(arguments)) {}

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    return send(piece, rows_of(piece.signal, piece.encoded, budget), stop);
  }

 private:
  // Each table is a part of the request.
  Sending send(ExportRequest request, Rows rows, StopToken stop) {
    size_t part = 0;
    for (const size_t i : order_of_parts(rows, &Rows::value_type::encoded)) {
      if (rows[i].items == 0 || part++ < *request.parts_sent) continue;
      const auto refusal = co_await insert(static_cast<Table>(i), std::move(rows[i].encoded), stop);
      // A request can only be halved while the server has accepted no part of it.
      if (refusal && refusal->is_too_large && part == 1 && rows[i].items > 1) co_return refusal;
      if (!request.is_done_with_part(rows[i].items, refusal)) co_return refusal;
    }
    co_return std::nullopt;
  }

  Task<std::optional<Refusal>> insert(Table table, std::string lines, StopToken stop) {
    std::atomic<bool>& exists = exists_[static_cast<size_t>(table)];
    if (arguments_.create_schema && !exists) {
      for (const std::string& statement : create_statements(table, address_, arguments_)) {
        if (const auto failure = co_await server_->run(statement, stop)) {
          co_return Refusal{.message = "cannot create a table: " + failure->message};
        }
      }
      exists = true;
    }
    lines.insert(0, insert_head(table, address_, arguments_));
    const auto failure = co_await server_->run(lines, stop);
    if (!failure) co_return std::nullopt;
    if (contains(codes_of_missing_tables, failure->code)) exists = false;
    const bool is_permanent = failure->is_too_large || contains(codes_of_bad_rows, failure->code);
    co_return Refusal{.code = is_permanent ? StatusCode::invalid_argument : StatusCode::unavailable,
                      .message = failure->message,
                      .is_permanent = is_permanent,
                      .is_too_large = failure->is_too_large};
  }

  const std::unique_ptr<Server> server_;
  const Address address_;
  const Arguments arguments_;
  std::array<std::atomic<bool>, table_count> exists_ = {};
};

class ClickHouseExporter final : public ExporterComponent<Arguments> {
 public:
  explicit ClickHouseExporter(Options options)
      : ExporterComponent(std::move(options), "clickhouse") {}

 private:
  Result<> check(const Arguments& arguments) const override {
    TRY(address_of(arguments));
    return {};
  }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    destination.add_url(arguments.endpoint);
    destination.add_url(arguments.database);
    destination.add_account(arguments.username);
    destination.add_secret(arguments.password.value);
    if (arguments.tls) add_certificate(destination, arguments.tls->settings);
    // The user can also be a parameter of the connection.
    const auto address = address_of(arguments);
    if (address && destination.account.empty() && address->login.user != Address().login.user)
      destination.add_account(address->login.user);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    TRY(Address address, address_of(arguments));
    for (const std::string& name : address.ignored)
      logger().warn("a parameter of the connection has no effect", {{"parameter", name}});
    TRY(auto server, Server::create(address, arguments, options()));
    return BoundedSender::writing(
        std::make_shared<ClickHouseSender>(std::move(server), std::move(address), arguments));
  }

  SignalQueue::Settings queue_settings(const Arguments& arguments,
                                       std::shared_ptr<RequestSender> sender) override {
    SignalQueue::Settings settings =
        ExporterComponent::queue_settings(arguments, std::move(sender));
    // The query of the endpoint may have the password.
    if (const auto address = address_of(arguments)) settings.endpoint = address->host;
    return settings;
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_clickhouse

namespace alloy {

extern constexpr ComponentType otelcol_exporter_clickhouse = {
    .name = "otelcol.exporter.clickhouse",
    .doc = "Inserts telemetry into tables of ClickHouse.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_clickhouse::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_clickhouse::ClickHouseExporter>,
};

}  // namespace alloy
