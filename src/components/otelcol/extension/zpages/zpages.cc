// otelcol.extension.zpages lists the components with their health.
#include <fmt/format.h>

#include "components/otelcol/shared/serving/page_server.h"
#include "components/otelcol/shared/serving/program_status.h"

namespace alloy::otelcol::extension_zpages {
namespace {

struct Arguments {
  PageServerArguments server{.endpoint = "localhost:55679"};

  static constexpr auto schema() { return fields(inlined<&Arguments::server>()); }
  bool operator==(const Arguments&) const = default;
};

Task<net::ServerResponse> answer(const Services* services, Arguments /*arguments*/,
                                 net::ServerRequest request) {
  const std::string& path = request.path;
  if (path != "/debug/servicez" && path != "/debug/pipelinez" && path != "/debug/extensionz")
    co_return page_not_found();
  const ProgramStatus status = co_await ask_program_status(services);
  std::string page;
  for (const auto& [id, health, message] : status.components)
    page += fmt::format("{:<10} {}: {}\n", health, id, message);
  page += "\nThe web UI at --server.http.listen-addr shows the pipelines and their data.";
  co_return net::text_response(200, page);
}

}  // namespace
}  // namespace alloy::otelcol::extension_zpages

namespace alloy {

extern constexpr ComponentType otelcol_extension_zpages = {
    .name = "otelcol.extension.zpages",
    .doc = "Lists the components and their health on a port of its own.",
    .stability = Stability::experimental,
    .arguments = &schema_of<otelcol::extension_zpages::Arguments>,
    .create = create<otelcol::PageComponent<otelcol::extension_zpages::Arguments,
                                            otelcol::extension_zpages::answer>>,
};

}  // namespace alloy
