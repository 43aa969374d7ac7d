#include "components/prometheus/exporter/cadvisor/engines.h"

#include <filesystem>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/time/time_layout.h"
#include "components/prometheus/exporter/cadvisor/groups.h"

namespace alloy::prometheus::exporter_cadvisor {
namespace {

constexpr size_t containers_at_once_max = 8;
constexpr size_t id_size = 64;
constexpr size_t frame_size = 5;  // The size of gRPC's header before a message.

double seconds_of(std::string_view time) {
  static const TimeLayout layout("2006-01-02T15:04:05Z07:00");
  const auto read = layout.parse(time);
  return read ? static_cast<double>(read->seconds) : 0;
}

bool is_there(const std::string& path) {
  std::error_code error;
  return !path.empty() && std::filesystem::exists(path, error);
}

bool is_running(const std::string& process) {
  return is_there(fmt::format("{}/proc/{}/stat", machine_root(), process));
}

// Adds an environment variable given as "PATH=/bin".
void add_variable(std::string_view text, Container& out) {
  const size_t equals = text.find('=');
  if (equals != text.npos) out.environment.emplace(text.substr(0, equals), text.substr(equals + 1));
}

Container read_docker_answer(JsonNode node) {
  const JsonNode health = node["State"]["Health"];
  Container container{.image = std::string(node["Config"]["Image"].text()),
                      .started = seconds_of(node["Created"].text()),
                      .has_health_check = static_cast<bool>(health),
                      .is_healthy = health["Status"].text() == "healthy",
                      .lowers_variables = true};
  container.process = node["State"]["Pid"].scalar_text();
  if (!is_running(container.process)) container.process.clear();
  container.has_network = !node["HostConfig"]["NetworkMode"].text().starts_with("container:");
  container.name = node["Name"].text();
  if (container.name.starts_with('/')) container.name.erase(0, 1);
  for (const auto& [name, value] : node["Config"]["Labels"].members())
    container.labels.emplace(name, value.text());
  if (const int64_t restarts = node["RestartCount"].integer(); restarts > 0)
    container.labels["restartcount"] = std::to_string(restarts);
  for (const std::string_view variable : node["Config"]["Env"].texts())
    add_variable(variable, container);
  return container;
}

// Reads an entry of a protobuf map, with the key in field 1 and the value in field 2.
std::pair<std::string, std::string> read_entry(std::string_view message) {
  std::pair<std::string, std::string> entry;
  ProtobufReader reader(message);
  while (reader.next()) {
    if (reader.field() == 1) entry.first = reader.bytes();
    if (reader.field() == 2) entry.second = reader.bytes();
  }
  return entry;
}

// The specification of the Open Container Initiative, as JSON inside of an Any.
void read_specification(std::string_view message, Container& out) {
  ProtobufReader reader(message);
  while (reader.next()) {
    if (reader.field() != 2) continue;
    const auto document = JsonDocument::parse(reader.bytes());
    if (!document) continue;
    for (const std::string_view variable : document->root()["process"]["env"].texts())
      add_variable(variable, out);
  }
}

}  // namespace

std::string container_id(std::string_view group) {
  std::string_view name = group.substr(group.rfind('/') + 1);
  if (name.ends_with(".scope")) name.remove_suffix(std::string_view(".scope").size());
  // CRI-O's monitor of a container has a group with the same id.
  if (name.size() < id_size || name.starts_with("crio-conmon-")) return "";
  const std::string_view id = name.substr(name.size() - id_size);
  if (id.find_first_not_of("0123456789abcdef") != id.npos) return "";
  const bool is_whole = name.size() == id_size || name[name.size() - id_size - 1] == '-';
  return is_whole ? std::string(id) : "";
}

Result<Container> read_containerd_answer(std::string_view message) {
  if (message.size() < frame_size) return fail("containerd doesn't know it", ErrorKind::not_found);
  message.remove_prefix(frame_size);
  ProtobufReader answer(message);
  Container container;
  while (answer.next()) {
    if (answer.field() != 1) continue;
    ProtobufReader fields(answer.bytes());
    while (fields.next()) {
      if (fields.field() == 1) container.name = fields.bytes();
      if (fields.field() == 2) container.labels.insert(read_entry(fields.bytes()));
      if (fields.field() == 3) container.image = fields.bytes();
      if (fields.field() == 5) read_specification(fields.bytes(), container);
      if (fields.field() == 8) {
        ProtobufReader time(fields.bytes());
        while (time.next())
          if (time.field() == 1) container.started = static_cast<double>(time.number());
      }
    }
    if (fields.is_broken()) answer.fail();
  }
  if (answer.is_broken()) return fail("containerd's answer is broken", ErrorKind::invalid);
  // In Kubernetes a pod's containers share the network of its sandbox.
  const auto kind = container.labels.find("io.cri-containerd.kind");
  container.has_network = kind == container.labels.end() || kind->second == "sandbox";
  return container;
}

Result<Container> read_crio_answer(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  const JsonNode node = document.root();
  constexpr int64_t nanoseconds_per_second = 1'000'000'000;
  const int64_t started = node["created_time"].integer() / nanoseconds_per_second;
  Container container{.name = std::string(node["name"].text()),
                      .image = std::string(node["image"].text()),
                      .started = static_cast<double>(started),
                      .process = node["pid"].scalar_text()};
  if (!is_running(container.process)) container.process.clear();
  for (const auto& [name, value] : node["labels"].members())
    container.labels.emplace(name, value.text());
  const auto restarts = node["annotations"]["io.kubernetes.container.restartCount"].text();
  if (!restarts.empty() && restarts != "0") container.labels.emplace("restartcount", restarts);
  container.has_network = node["labels"]["io.kubernetes.container.name"].text() == "POD";
  TRY(document.check());
  return container;
}

Task<Result<Container>> Engines::ask_crio(std::string id, Duration timeout, StopToken stop) {
  CO_TRY(const auto client,
         net::HttpClient::create(executor_, {.unix_socket = options_.crio_socket}));
  net::Request request{.url = "http://crio/containers/" + id, .timeout = timeout};
  CO_TRY(const auto response, co_await client->fetch(std::move(request), std::move(stop)));
  if (response.is_success()) co_return read_crio_answer(response.body);
  co_return fail("CRI-O answered " + response.status_line,
                 response.status == 404 ? ErrorKind::not_found : ErrorKind::failed);
}

Task<Result<Container>> Engines::ask_docker(std::string id, Duration timeout, StopToken stop) {
  HttpClientArguments client;
  client.tls = options_.docker_tls;
  CO_TRY(DockerEngine engine,
         DockerEngine::create(options_.docker_host, client, timeout, "alloy", executor_));
  CO_TRY(const JsonDocument answer,
         co_await engine.get(fmt::format("/containers/{}/json", id), std::move(stop)));
  co_return read_docker_answer(answer.root());
}

Task<Result<Container>> Engines::ask_containerd(std::string id, Duration timeout, StopToken stop) {
  CO_TRY(const auto client,
         net::HttpClient::create(executor_, {.proxy = {.from_environment = false},
                                             .http2_prior_knowledge = true,
                                             .unix_socket = options_.containerd_socket}));
  std::string message;
  protobuf::append_bytes_field(message, 1, id);
  const std::string body = std::string(4, '\0') + static_cast<char>(message.size()) + message;
  net::Request request;
  request.method = "POST";
  request.url = "http://localhost/containerd.services.containers.v1.Containers/Get";
  request.timeout = timeout;
  request.decoding = net::Decoding::none;
  request.body = body;
  request.headers.set("Content-Type", "application/grpc");
  request.headers.set("TE", "trailers");
  request.headers.set("containerd-namespace", options_.containerd_namespace);
  CO_TRY(const auto response, co_await client->fetch(std::move(request), std::move(stop)));
  co_return read_containerd_answer(response.body);
}

Task<std::optional<Container>> Engines::ask(std::string id, Duration timeout, StopToken stop) {
  constexpr std::string_view unix = "unix://";
  const std::string& docker = options_.docker_host;
  if (!docker.starts_with(unix) || is_there(docker.substr(unix.size()))) {
    auto found = co_await ask_docker(id, timeout, stop);
    if (found) co_return *std::move(found);
    const bool is_unknown = found.error().kind() == ErrorKind::not_found;
    problems_.note("Docker", is_unknown ? Result<>() : std::unexpected(found.error()));
  }
  if (is_there(options_.containerd_socket)) {
    auto found = co_await ask_containerd(id, timeout, stop);
    if (found) co_return *std::move(found);
    const bool is_unknown = found.error().kind() == ErrorKind::not_found;
    problems_.note("containerd", is_unknown ? Result<>() : std::unexpected(found.error()));
  }
  if (is_there(options_.crio_socket)) {
    auto found = co_await ask_crio(id, timeout, stop);
    if (found) co_return *std::move(found);
    const bool is_unknown = found.error().kind() == ErrorKind::not_found;
    problems_.note("CRI-O", is_unknown ? Result<>() : std::unexpected(found.error()));
  }
  co_return std::nullopt;
}

Task<std::map<std::string, Container>> Engines::find(std::vector<std::string> ids, Duration timeout,
                                                     StopToken stop) {
  std::map<std::string, std::optional<Container>> found;
  std::vector<std::string> unknown;
  {
    const MutexLock lock(mutex_);
    for (const std::string& id : ids) {
      const auto known = known_.find(id);
      // The cache is used unless there is a health check or a restart, since names hardly ever
      // change.
      if (known != known_.end() && known->second && !known->second->has_health_check &&
          (known->second->process.empty() || is_running(known->second->process))) {
        found.insert(*known);
      } else {
        unknown.push_back(id);
      }
    }
  }
  co_await run_side_by_side(unknown.size(), containers_at_once_max, [&](size_t i) -> Task<> {
    found[unknown[i]] = co_await ask(unknown[i], timeout, stop);
  });
  std::map<std::string, Container> containers;
  const MutexLock lock(mutex_);
  for (auto& [id, container] : found) {
    // An engine that doesn't answer at the moment has not forgotten the container.
    if (const auto before = known_.find(id); !container && before != known_.end())
      container = before->second;
    if (container) containers.emplace(id, *container);
  }
  known_ = std::move(found);
  co_return containers;
}

}  // namespace alloy::prometheus::exporter_cadvisor
