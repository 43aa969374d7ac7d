// remote.s3 exposes an object of S3, or of a store that speaks its protocol, to other components,
// and asks for it again every now and then.
#include "component/component.h"
#include "component/load_stop.h"
#include "component/prepared_exports.h"
#include "components/remote/s3/object_client.h"
#include "services/stop_either.h"

namespace alloy::remote::s3 {
namespace {

struct Arguments {
  std::string path;
  Duration poll_frequency = 10min;
  bool is_secret = false;
  ClientArguments client;

  static constexpr auto schema() {
    return fields(required<&Arguments::path>("path", "Address of the object: s3://bucket/key."),
                  optional<&Arguments::poll_frequency>(
                      "poll_frequency", "How often to read the object; more than 30 seconds."),
                  optional<&Arguments::is_secret>("is_secret", "Whether the content is a secret."),
                  block<&Arguments::client>("client", "Settings of the S3 client."));
  }
  Result<> validate() const {
    if (poll_frequency <= 30s) return fail("poll_frequency must be greater than 30s");
    return {};
  }
};

struct Exports {
  OptionalSecret content;

  static constexpr auto schema() {
    return fields(required<&Exports::content>("content", "The content of the object."));
  }
};

class S3 final : public AwaitingComponentWith<Arguments, Exports> {
 public:
  explicit S3(Options options);
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  // The arguments and client for a request, which are replaced together.
  struct Setup {
    Arguments arguments;
    std::unique_ptr<ObjectClient> client;
  };

  void publish(Exports exports);
  Task<> poll(std::shared_ptr<const Setup> setup, StopToken stop);

  Counter& errors_;
  Gauge& accessed_;
  std::shared_ptr<const Setup> setup_;
  bool is_running_ = false;
  // Set if a reload's trial has fetched the content already, so run() needn't fetch it again.
  bool is_prepared_ = false;
  StopSource updated_;  // Triggered when the setup is replaced.
};

S3::S3(Options options)
    : AwaitingComponentWith(std::move(options)),
      errors_(this->options().metrics.counter("remote_s3_errors_total",
                                              "The number of errors while accessing s3")),
      accessed_(this->options().metrics.gauge("remote_s3_timestamp_last_accessed_unix_seconds",
                                              "The last successful access in unix seconds")) {}

// A store that can't be reached is no reason to refuse the configuration.
Task<Result<>> S3::update(Arguments arguments) {
  auto setup = std::make_shared<Setup>();
  CO_TRY(const ObjectPath path, parse_object_path(arguments.path));
  CO_TRY(setup->client, ObjectClient::create(path, arguments.client, options().executor, clock()));
  setup->arguments = std::move(arguments);
  setup_ = setup;
  std::exchange(updated_, StopSource()).request_stop();
  const auto prepared = take_prepared_exports<Exports>(options().host);
  is_prepared_ = prepared != nullptr;
  if (is_prepared_)
    publish(*prepared);
  else
    co_await poll(setup, LoadStop::of(options().services));
  co_return Result<>();
}

Task<> S3::poll(std::shared_ptr<const Setup> setup, StopToken stop) {
  auto content = co_await setup->client->get(stop);
  // The result is outdated if the arguments were updated during the request.
  if (stop.stop_requested() || setup != setup_) co_return;
  if (!content) {
    errors_.add(1);
    report_unhealthy(content.error().message());
    // The first update may belong to a reload that is refused. Otherwise, run() fetches again.
    if (is_running_) logger().error("failed to get the object", {{"err", content.error()}});
    co_return;
  }
  publish({.content = {*std::move(content), setup->arguments.is_secret}});
}

void S3::publish(Exports exports) {
  set_exports(std::move(exports));
  accessed_.set(std::chrono::duration<double>(clock().wall().time_since_epoch()).count());
  report_healthy("s3 file updated");
}

Task<> S3::run(StopToken stop) {
  is_running_ = true;
  bool is_due = !is_prepared_;
  while (!stop.stop_requested()) {
    if (is_due) co_await poll(setup_, stop);
    // An update fetches the object itself, so it restarts the polling period.
    const EitherStop pause(stop, updated_.get_token());
    is_due =
        co_await clock().sleep(setup_->arguments.poll_frequency, pause.token()) == Wake::elapsed;
  }
}

}  // namespace
}  // namespace alloy::remote::s3

namespace alloy {

extern constexpr ComponentType remote_s3 = {
    .name = "remote.s3",
    .doc = "Exports an object from S3.",
    .arguments = &schema_of<remote::s3::Arguments>,
    .exports = &schema_of<remote::s3::Exports>,
    .create = create<remote::s3::S3>,
};

}  // namespace alloy
