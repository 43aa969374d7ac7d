// otelcol.extension.pprof serves the program's profiles on a port of its own.
#include "components/otelcol/shared/serving/page_server.h"
#include "services/http/component_http.h"

namespace alloy::otelcol::extension_pprof {
namespace {

struct Arguments {
  PageServerArguments server{.endpoint = "localhost:1777"};
  int64_t block_profile_fraction = 0;
  int64_t mutex_profile_fraction = 0;
  std::string save_to_file;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        optional<&T::block_profile_fraction>("block_profile_fraction",
                                             "Share of blocking events that are profiled.")
            .ignored("Only Go's runtime has such a profile."),
        optional<&T::mutex_profile_fraction>("mutex_profile_fraction",
                                             "Share of waits for a mutex that are profiled.")
            .ignored("Only Go's runtime has such a profile."),
        optional<&T::save_to_file>("save_to_file", "File for a CPU profile of the whole run.")
            .ignored("Ask /debug/pprof/profile for a profile."));
  }
  bool operator==(const Arguments&) const = default;
};

Task<net::ServerResponse> answer(const Services* services, Arguments /*arguments*/,
                                 net::ServerRequest request) {
  auto* const http = services->find<ComponentHttp>();
  // Nothing else of the program's server may be reached through this port.
  if (http == nullptr || !request.path.starts_with("/debug/pprof/") || request.path.contains(".."))
    co_return page_not_found();
  co_return co_await http->call(std::move(request));
}

}  // namespace
}  // namespace alloy::otelcol::extension_pprof

namespace alloy {

extern constexpr ComponentType otelcol_extension_pprof = {
    .name = "otelcol.extension.pprof",
    .doc = "Serves the program's own profiles on a port of its own.",
    .stability = Stability::experimental,
    .is_ours = true,
    .arguments = &schema_of<otelcol::extension_pprof::Arguments>,
    .create = create<otelcol::PageComponent<otelcol::extension_pprof::Arguments,
                                            otelcol::extension_pprof::answer>>,
};

}  // namespace alloy
