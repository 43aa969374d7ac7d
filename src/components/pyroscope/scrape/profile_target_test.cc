#include "components/pyroscope/scrape/profile_target.h"

#include <doctest/doctest.h>

#include "components/pyroscope/scrape/profile_check.h"

namespace alloy::pyroscope::scrape {
namespace {

ProfileTarget make(std::vector<Label> labels, const WantedProfile& wanted = {"goroutine", "/g"},
                   const Arguments& arguments = {}) {
  labels.push_back({"__address__", "host:6060"});
  const auto made = make_profile_target(Target(labels), wanted, arguments, "v1");
  REQUIRE(made);
  return *made;
}

}  // namespace

TEST_CASE("labels of a target win over the arguments") {
  Arguments arguments;
  arguments.job_name = "job";
  arguments.params = {{"debug", {"0"}}, {"gc", {"1", "2"}}};
  arguments.profiling.path_prefix = "/pre";
  const auto plain = make({}, {"goroutine", "/g"}, arguments);
  CHECK(plain.url == "http://host:6060/pre/g?debug=0&gc=1&gc=2");
  CHECK(plain.labels.get("job") == "job");
  CHECK(plain.labels.get("instance") == "host:6060");
  const auto own = make({{"__profile_path__", "/own"},
                         {"__profile_path_prefix__", "/"},
                         {"__scheme__", "https"},
                         {"__param_debug", "1"},
                         {"instance", "i"},
                         {"job", "j"}},
                        {"goroutine", "/g"}, arguments);
  CHECK(own.url == "https://host:6060/own?debug=1&gc=1&gc=2");
  CHECK(own.labels.get("job") == "j");
  CHECK(own.labels.get("instance") == "i");
}

TEST_CASE("a target keeps a scope of its own, without our version") {
  CHECK(make({}).labels.get("otel.scope.version") == "v1");
  const auto own = make({{"otel.scope.name", "billing"}});
  CHECK(own.labels.get("otel.scope.name") == "billing");
  CHECK(own.labels.get("otel.scope.version").empty());
}

TEST_CASE("a service gets the name that discovery knows") {
  CHECK(make({}).labels.get("service_name") == "unspecified");
  CHECK(make({{"__meta_docker_container_name", "/box"}}).labels.get("service_name") == "/box");
  CHECK(make({{"__meta_kubernetes_namespace", "n"}, {"__meta_kubernetes_pod_container_name", "c"}})
            .labels.get("service_name") == "n/c");
}

TEST_CASE("a profile that takes time is asked for so many whole seconds") {
  Arguments arguments;
  arguments.delta_profiling_duration = 2600ms;
  const auto target = make({}, {"process_cpu", "/p", true}, arguments);
  CHECK(target.url == "http://host:6060/p?seconds=2");
  CHECK(target.measuring == 2600ms);
}

TEST_CASE("unless it is limited, a target measures until shortly before the next scrape") {
  Arguments arguments;
  arguments.scrape_interval = 1min;
  CHECK(make({}, {"process_cpu", "/p", true}, arguments).url == "http://host:6060/p?seconds=59");
  arguments.delta_profiling_duration = 20s;
  CHECK(make({}, {"process_cpu", "/p", true}, arguments).url == "http://host:6060/p?seconds=20");
}

TEST_CASE("profiles that the target subtracts itself have the plain name") {
  const auto target = make({}, {"godeltaprof_memory", "/debug/pprof/delta_heap"});
  CHECK(target.name() == "memory");
  CHECK(target.has_own_differences);
}

TEST_CASE("an answer that is no profile is refused with what it is") {
  CHECK(check_profile("\x0a\x02ok!\x01", "application/octet-stream"));
  CHECK(check_profile("\x1f\x8b\x08", ""));
  CHECK(check_profile("x", "text/html").error().message() ==
        "invalid profile data: unexpected Content-Type text/html, expected "
        "application/octet-stream for pprof data");
  CHECK(check_profile("<html>", "").error().message() ==
        "invalid profile data: text response instead of pprof: \"<html>\" (server should return "
        "HTTP error, not 200)");
  CHECK(check_profile("\x07\x01\x02\x03", "").error().message() ==
        "invalid profile data: invalid protobuf data: illegal wireType 7 (expected 0-5), first "
        "bytes: 07010203");
}

}  // namespace alloy::pyroscope::scrape
