#include <atomic>
#include <filesystem>
#include <fstream>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/protobuf.h"
#include "components/prometheus/exporter/cadvisor/engines.h"
#include "components/prometheus/exporter/cadvisor/metric_set.h"
#include "components/prometheus/exporter/cadvisor/readers.h"
#include "components/shared/testing/fake_service.h"

namespace alloy::prometheus::exporter_cadvisor {
namespace {

struct TestFolder {
  TestFolder() { std::filesystem::create_directories(path); }
  ~TestFolder() { std::filesystem::remove_all(path); }

  const std::filesystem::path path =
      std::filesystem::temp_directory_path() / fmt::format("exporter_cadvisor_{}", ::getpid());
};

TEST_CASE("control groups of containers end with the container's id") {
  const std::string id(64, 'a');
  CHECK(container_id("/docker/" + id) == id);
  CHECK(container_id("/system.slice/docker-" + id + ".scope") == id);
  CHECK(container_id("/kubepods.slice/x/cri-containerd-" + id + ".scope") == id);
  CHECK(container_id("/system.slice/ssh.service").empty());
  CHECK(container_id("/x" + id).empty());
}

TEST_CASE("metrics are chosen by what is enabled, or by what is not disabled") {
  const auto usual = MetricSet::choose({}, {});
  CHECK(usual->has(Kind::cpu));
  CHECK_FALSE(usual->has(Kind::tcp));
  const auto others = MetricSet::choose({}, {"cpu"});
  CHECK_FALSE(others->has(Kind::cpu));
  CHECK(others->has(Kind::tcp));
  const auto named = MetricSet::choose({"memory"}, {});
  CHECK(named->has(Kind::memory));
  CHECK_FALSE(named->has(Kind::cpu));
  CHECK_FALSE(MetricSet::choose({"nonsense"}, {}));
}

TEST_CASE("control groups of mounts are left out") {
  const TestFolder folder;
  for (const char* name : {"system.slice/ssh.service", "system.slice/var-lib.mount"})
    std::filesystem::create_directories(folder.path / name);
  const GroupFiles files(fmt::format("cgroup {} cgroup rw,memory 0 0\n", folder.path.native()));
  CHECK(files.list() ==
        std::vector<std::string>{"/", "/system.slice", "/system.slice/ssh.service"});
}

TEST_CASE("processors that are switched off don't count") {
  const TestFolder folder;
  for (const char* name : {"cpu0", "cpu1", "cpu2", "cpufreq"})
    std::filesystem::create_directories(folder.path / name);
  std::ofstream(folder.path / "cpu1/online") << "0\n";
  std::ofstream(folder.path / "cpu2/online") << "1\n";
  const auto found = find_processors(folder.path);
  CHECK(found.size() == 2);
  CHECK(found.contains(0));  // It has no such file if it can't be switched off.
  CHECK(found.contains(2));
}

TEST_CASE("disks are found by any of their names") {
  const DiskTable disks(" 253 0 dm-0 11 0\n 8 1 sda1 22 0\n");
  REQUIRE(disks.find("/dev/mapper/vg-root", makedev(253, 0)) != nullptr);
  CHECK(disks.find("/dev/mapper/vg-root", makedev(253, 0))->at(3) == 11);
  REQUIRE(disks.find("/dev/sda1", 0) != nullptr);
  CHECK(disks.find("/dev/sda1", 0)->at(3) == 22);
  CHECK(disks.find("/dev/sdb", makedev(8, 16)) == nullptr);
}

TEST_CASE("containerd tells a container's name, image, labels and variables") {
  using protobuf::append_bytes_field;
  std::string label;
  append_bytes_field(label, 1, "io.cri-containerd.kind");
  append_bytes_field(label, 2, "container");
  std::string specification;
  append_bytes_field(specification, 2, R"({"process": {"env": ["A=1", "B=x=y"]}})");
  std::string container;
  append_bytes_field(container, 1, "abc");
  append_bytes_field(container, 2, label);
  append_bytes_field(container, 3, "docker.io/library/web:1");
  append_bytes_field(container, 5, specification);
  std::string answer(5, '\0');  // What gRPC puts in front.
  append_bytes_field(answer, 1, container);
  const auto read = read_containerd_answer(answer);
  REQUIRE(read);
  CHECK(read->image == "docker.io/library/web:1");
  CHECK(read->environment.at("B") == "x=y");
  CHECK_FALSE(read->has_network);  // It is its sandbox's.
  CHECK(read_containerd_answer("").error().kind() == ErrorKind::not_found);
}

TEST_CASE("CRI-O's answer names a container, and its monitor is none") {
  const auto read = read_crio_answer(
      R"({"name":"k8s_web_p_d_u_2","pid":0,"image":"r/web:1","created_time":1750000000123456789,)"
      R"("labels":{"io.kubernetes.container.name":"web"},)"
      R"("annotations":{"io.kubernetes.container.restartCount":"2"}})");
  REQUIRE(read);
  CHECK(read->name == "k8s_web_p_d_u_2");
  CHECK(read->image == "r/web:1");
  CHECK(read->started == 1750000000);
  CHECK(read->labels.at("restartcount") == "2");
  CHECK_FALSE(read->has_network);
  const std::string id(64, 'a');
  CHECK(container_id("/kubepods.slice/x/crio-" + id + ".scope") == id);
  CHECK(container_id("/kubepods.slice/x/crio-conmon-" + id + ".scope").empty());
}

Task<> find_into(Engines* engines, std::map<std::string, Container>* into) {
  *into = co_await engines->find({"abc"}, 10s, {});
}

TEST_CASE("a container keeps its name while Docker doesn't answer") {
  std::atomic<bool> answers = true;
  const FakeService docker([&](const std::string&) {
    net::ServerResponse response;
    if (!answers) response.status = 500;
    response.body = fmt::format(R"({{"Name": "/web", "RestartCount": 2, )"
                                R"("State": {{"Pid": {}, "Health": {{"Status": "healthy"}}}}}})",
                                ::getpid());
    return response;
  });
  Executor executor{1};
  Engines engines({.docker_host = docker.url()}, executor.any(), {});
  for (const bool now : {true, false}) {
    answers = now;
    const size_t asked = docker.requests().size();
    std::map<std::string, Container> found;
    executor.run(find_into(&engines, &found));
    CHECK(docker.requests().size() > asked);
    REQUIRE(found.contains("abc"));
    CHECK(found.at("abc").name == "web");
    CHECK(found.at("abc").labels["restartcount"] == "2");
    CHECK(found.at("abc").process == std::to_string(::getpid()));
  }
}

}  // namespace
}  // namespace alloy::prometheus::exporter_cadvisor
