// The resource detector for Google Cloud: virtual machines, clusters and serverless platforms.
#include "components/shared/cloud_tokens/google.h"

#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/processor/resourcedetection/findings.h"

namespace alloy::otelcol::resourcedetection {
namespace {

enum class Kind : unsigned char {
  machine,
  cluster,
  function,
  run_service,
  run_job,
  app_standard,
  app_flexible,
};

// Returns the last part of a path such as "projects/123/zones/us-east4-b".
std::string last_part(std::string_view path) {
  return std::string(path.substr(path.rfind('/') + 1));
}

// "us-east4-b" is a zone of "us-east4".
std::string region_of(std::string_view zone) {
  return std::string(zone.substr(0, zone.rfind('-')));
}

class GoogleMachine {
 public:
  explicit GoogleMachine(Search search) : search_(std::move(search)) {}

  // Returns whether the metadata service exists. The request is only sent once.
  Task<Result<std::string>> project() {
    auto request = cloud_tokens::ask_google_machine(*search_.cloud_context, "/project/project-id");
    request.timeout = metadata_timeout_max;
    const auto answer = co_await search_.cloud_context->ask_once(std::move(request), search_.stop);
    if (answer && answer->is_success()) co_return answer->body;
    co_return fail(fmt::format("this is no place of Google Cloud: {}",
                               answer ? answer->status_line : answer.error().message()),
                   ErrorKind::not_found);
  }
  // Returns an empty text if the metadata service has no answer.
  Task<std::string> get(std::string path) {
    const auto answer = co_await search_.cloud_context->ask(
        cloud_tokens::ask_google_machine(*search_.cloud_context, "/instance/" + path),
        search_.stop);
    co_return answer && answer->is_success() ? answer->body : "";
  }
  Task<> add(std::string attribute, std::string path, Findings* findings) {
    if (findings->wants(attribute)) findings->add(attribute, co_await get(std::move(path)));
  }
  std::string variable(const std::string& name) const {
    return search_.cloud_context->variable(name);
  }
  bool has(const std::string& name) const { return !variable(name).empty(); }

  Task<Kind> kind() {
    // Other clusters run on machines of Google's, too, but only Google's own say where they are.
    if (has("KUBERNETES_SERVICE_HOST")) {
      const std::string location = co_await get("attributes/cluster-location");
      if (!location.empty()) co_return Kind::cluster;
    }
    co_return has("FUNCTION_TARGET")    ? Kind::function
    : has("K_CONFIGURATION")            ? Kind::run_service
    : has("CLOUD_RUN_JOB")              ? Kind::run_job
    : variable("GAE_ENV") == "standard" ? Kind::app_standard
    : has("GAE_SERVICE")                ? Kind::app_flexible
                                        : Kind::machine;
  }

 private:
  const Search search_;
};

Task<> add_machine(GoogleMachine* machine, Findings* findings) {
  const std::string zone = last_part(co_await machine->get("zone"));
  findings->add("cloud.availability_zone", zone);
  findings->add("cloud.region", region_of(zone));
  co_await machine->add("host.type", "machine-type", findings);
  co_await machine->add("host.id", "id", findings);
  co_await machine->add("host.name", "name", findings);
  co_await machine->add("gcp.gce.instance.hostname", "hostname", findings);
  co_await machine->add("gcp.gce.instance.name", "name", findings);
  // The machine's creator is "projects/123/zones/us-east4-b/instanceGroupManagers/x", or the same
  // with "regions". The blocks that enable these attributes have slightly different names.
  std::vector<std::string> parts;
  const std::string maker = co_await machine->get("attributes/created-by");
  for (const std::string_view part : split(maker, '/')) parts.emplace_back(part);
  if (parts.size() != 6 || parts[4] != "instanceGroupManagers") co_return;
  const std::string place = parts[2] == "zones" ? "zone" : "region";
  if (findings->wants("gcp.gce.instance.group_manager.name"))
    findings->add_label("gcp.gce.instance_group_manager.name", parts[5]);
  if (findings->wants("gcp.gce.instance.group_manager." + place))
    findings->add_label("gcp.gce.instance_group_manager." + place, parts[3]);
}

Task<> add_cluster(GoogleMachine* machine, Findings* findings) {
  const std::string location = co_await machine->get("attributes/cluster-location");
  const bool is_zone = std::ranges::count(location, '-') == 2;
  if (is_zone) findings->add("cloud.availability_zone", location);
  findings->add("cloud.region", is_zone ? region_of(location) : location);
  co_await machine->add("k8s.cluster.name", "attributes/cluster-name", findings);
  co_await machine->add("host.id", "id", findings);
  co_await machine->add("host.name", "name", findings);
}

// Adds the attributes of services without a visible machine.
Task<> add_service(GoogleMachine* machine, Kind kind, Findings* findings) {
  const bool is_app = kind == Kind::app_standard || kind == Kind::app_flexible;
  if (is_app) {
    const std::string zone = last_part(co_await machine->get("zone"));
    findings->add("cloud.availability_zone", zone);
    if (kind == Kind::app_flexible) findings->add("cloud.region", region_of(zone));
    findings->add("faas.name", machine->variable("GAE_SERVICE"));
    findings->add("faas.version", machine->variable("GAE_VERSION"));
    findings->add("faas.instance", machine->variable("GAE_INSTANCE"));
  } else {
    findings->add("faas.name",
                  machine->variable(kind == Kind::run_job ? "CLOUD_RUN_JOB" : "K_SERVICE"));
    findings->add("faas.version", machine->variable("K_REVISION"));
    co_await machine->add("faas.instance", "id", findings);
  }
  if (kind != Kind::app_flexible)
    findings->add("cloud.region", last_part(co_await machine->get("region")));
  if (kind == Kind::run_job) {
    findings->add("gcp.cloud_run.job.execution", machine->variable("CLOUD_RUN_EXECUTION"));
    findings->add("gcp.cloud_run.job.task_index", machine->variable("CLOUD_RUN_TASK_INDEX"));
  }
}

std::string_view platform_of(Kind kind) {
  switch (kind) {
    case Kind::machine:
      return "gcp_compute_engine";
    case Kind::cluster:
      return "gcp_kubernetes_engine";
    case Kind::function:
      return "gcp_cloud_functions";
    case Kind::run_service:
    case Kind::run_job:
      return "gcp_cloud_run";
    case Kind::app_standard:
    case Kind::app_flexible:
      break;
  }
  return "gcp_app_engine";
}

}  // namespace

Task<Result<Facts>> detect_gcp(Search search) {
  Findings findings(search.arguments->gcp.resource_attributes);
  GoogleMachine machine(std::move(search));
  CO_TRY(const std::string project, co_await machine.project());
  const Kind kind = co_await machine.kind();
  findings.add("cloud.provider", "gcp");
  findings.add("cloud.account.id", project);
  findings.add("cloud.platform", platform_of(kind));
  if (kind == Kind::machine) {
    co_await add_machine(&machine, &findings);
  } else if (kind == Kind::cluster) {
    co_await add_cluster(&machine, &findings);
  } else {
    co_await add_service(&machine, kind, &findings);
  }
  co_return findings.facts();
}

}  // namespace alloy::otelcol::resourcedetection
