#include "components/remote/shared/kubernetes_object.h"

#include "component/load_stop.h"
#include "component/prepared_exports.h"
#include "services/stop_either.h"
#include "text/base64.h"
#include "text/json_document.h"

namespace alloy::remote {
namespace {

Result<std::map<std::string, OptionalSecret>> read_data(std::string_view body, bool is_secret) {
  TRY(const auto document, JsonDocument::parse(body));
  std::map<std::string, OptionalSecret> data;
  for (const auto& [key, value] : document.root()["data"].members()) {
    std::string text(value.text());
    if (is_secret) {
      auto decoded = decode_base64(text, Base64Alphabet::standard);
      if (!decoded) return std::unexpected(std::move(decoded).error().with_context(key));
      text = *std::move(decoded);
    }
    data.emplace(key, OptionalSecret{std::move(text), is_secret});
  }
  TRY(document.check());
  return data;
}

}  // namespace

Result<> KubernetesObjectArguments::validate() const {
  if (poll_frequency <= Duration::zero()) return fail("poll_frequency must be greater than 0");
  if (poll_timeout <= Duration::zero()) return fail("poll_timeout must be greater than 0");
  return {};
}

Task<Result<>> KubernetesObject::update(KubernetesObjectArguments arguments) {
  auto setup = std::make_shared<Setup>();
  CO_TRY(setup->client, kubernetes::ApiClient::create(arguments.client, options()));
  setup->arguments = std::move(arguments);
  const auto prepared = take_prepared_exports<KubernetesObjectExports>(options().host);
  Data data = prepared != nullptr ? prepared->data : Data();
  if (prepared == nullptr) {
    CO_TRY(data, co_await ask(kind_, setup, LoadStop::of(options().services)));
  }
  setup_ = setup;
  std::exchange(updated_, StopSource()).request_stop();
  publish(std::move(data));
  co_return Result<>();
}

Task<Result<KubernetesObject::Data>> KubernetesObject::ask(const KubernetesDataKind& kind,
                                                           std::shared_ptr<const Setup> setup,
                                                           StopToken stop) {
  const KubernetesObjectArguments& arguments = setup->arguments;
  CO_TRY(const auto body,
         co_await setup->client->get(
             kubernetes::core_path(arguments.name_space, kind.plural, arguments.name),
             arguments.poll_timeout, std::move(stop)));
  co_return read_data(body, kind.is_secret);
}

void KubernetesObject::publish(Data data) {
  set_exports({.data = std::move(data)});
  report_healthy(fmt::format("got {}", kind_.name));
}

Task<> KubernetesObject::run(StopToken stop) {
  while (!stop.stop_requested()) {
    const auto setup = setup_;
    // An update has just fetched the object itself, so it restarts the polling period.
    const EitherStop pause(stop, updated_.get_token());
    if (co_await clock().sleep(setup->arguments.poll_frequency, pause.token()) != Wake::elapsed)
      continue;
    auto data = co_await ask(kind_, setup, stop);
    if (stop.stop_requested()) co_return;
    if (setup != setup_) continue;
    if (data) {
      publish(*std::move(data));
      continue;
    }
    report_unhealthy("polling failed: " + data.error().message());
    logger().error("failed to poll the API server", {{"err", data.error()}});
  }
}

}  // namespace alloy::remote
