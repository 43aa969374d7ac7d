// otelcol.extension.zpages lists the components with their health.
#include <fmt/format.h>

#include "base/contains.h"
#include "components/otelcol/shared/serving/page_server.h"
#include "components/otelcol/shared/serving/program_status.h"
#include "services/http/component_http.h"

namespace alloy::otelcol::extension_zpages {
namespace {

struct ExpvarArguments {
  bool enabled = false;

  static constexpr auto schema() {
    return fields(optional<&ExpvarArguments::enabled>("enabled", "Whether to serve /debug/expvarz.")
                      .ignored("Only Go's runtime has these variables."));
  }
  bool operator==(const ExpvarArguments&) const = default;
};

struct Arguments {
  PageServerArguments server{.endpoint = "localhost:55679"};
  std::optional<ExpvarArguments> expvar;

  static constexpr auto schema() {
    return fields(inlined<&Arguments::server>(),
                  block<&Arguments::expvar>("expvar", "Variables of Go's runtime."));
  }
  bool operator==(const Arguments&) const = default;
};

constexpr std::array page_paths = {"/debug/servicez", "/debug/pipelinez", "/debug/extensionz",
                                   "/debug/featurez", "/debug/tracez"};

Task<net::ServerResponse> answer(const Services* services, Arguments /*arguments*/,
                                 net::ServerRequest request) {
  if (!contains(page_paths, request.path)) co_return page_not_found();
  const ProgramStatus status = co_await ask_program_status(services);
  std::string page;
  for (const auto& [id, health, message] : status.components)
    page += fmt::format("{:<10} {}: {}\n", health, id, message);
  const auto* const http = services->find<ComponentHttp>();
  if (const std::string address = http != nullptr ? http->listen_address() : ""; !address.empty())
    page += fmt::format("\nThe web UI at {} shows the pipelines and their data.", address);
  co_return net::text_response(200, page);
}

}  // namespace
}  // namespace alloy::otelcol::extension_zpages

namespace alloy {

extern constexpr ComponentType otelcol_extension_zpages = {
    .name = "otelcol.extension.zpages",
    .doc = "Lists the components and their health on a port of its own.",
    .stability = Stability::experimental,
    .is_ours = true,
    .arguments = &schema_of<otelcol::extension_zpages::Arguments>,
    .create = create<otelcol::PageComponent<otelcol::extension_zpages::Arguments,
                                            otelcol::extension_zpages::answer>>,
};

}  // namespace alloy
