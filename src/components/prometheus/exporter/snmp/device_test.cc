// What the modules make of a device on loopback.
#include "components/prometheus/exporter/snmp/device.h"

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/text.h"
#include "components/prometheus/exporter/snmp/built_in.h"
#include "components/prometheus/exporter/snmp/samples.h"
#include "net/socket/udp_socket.h"

namespace alloy::prometheus::exporter_snmp {
namespace {

namespace ber = net::ber;

// A device that has the given values, in this order, and an error behind them.
class SnmpDevice {
 public:
  SnmpDevice& number(std::string_view object, int64_t value) {
    return add(object, ber::write_integer(value));
  }
  SnmpDevice& text(std::string_view object, std::string_view value) {
    return add(object, ber::write(ber::octets, value));
  }

  // The samples that a module makes of it, or the error.
  std::string read(std::shared_ptr<const Module> module, int version = 2) {
    Executor executor(2);
    auto socket = net::UdpSocket::open(executor.any(), "127.0.0.1:0", 1 << 16);
    REQUIRE(socket);
    StopSource stop;
    TaskGroup tasks(executor.any());
    tasks.spawn(answer(socket->get(), stop.get_token()));
    std::string samples;
    executor.run(
        ask((*socket)->address(), executor.blocking(), std::move(module), version, &samples));
    stop.request_stop();
    executor.run(tasks.join());
    return samples;
  }

 private:
  SnmpDevice& add(std::string_view object, std::string value) {
    values_.emplace_back(read_object_id(object).value(), std::move(value));
    return *this;
  }

  size_t place_behind(const ObjectId& id) const {
    for (size_t i = 0; i < values_.size(); ++i)
      if (values_[i].first == id) return i + 1;
    return static_cast<size_t>(
        std::ranges::find_if(values_, [&](const auto& value) { return value.first > id; }) -
        values_.begin());
  }

  std::string answer_to(const net::SnmpPdu& query) const {
    std::string found;
    const auto put = [&found](const ObjectId& id, std::string_view value) {
      found += ber::write(ber::sequence, ber::write_object_id(id) + std::string(value));
    };
    int error = 0;
    if (query.type == net::SnmpPdu::Type::get) {
      for (const net::SnmpVariable& variable : query.variables) {
        const size_t place = place_behind(variable.id);
        const bool is_there = place > 0 && values_[place - 1].first == variable.id;
        put(variable.id, is_there ? values_[place - 1].second : std::string("\x80\0", 2));
      }
    } else {
      const size_t first = place_behind(query.variables.at(0).id);
      const size_t count = query.type == net::SnmpPdu::Type::bulk ? 3 : 1;
      for (size_t i = first; i < std::min(first + count, values_.size()); ++i)
        put(values_[i].first, values_[i].second);
      if (first == values_.size()) {
        error = 5;  // genErr.
        put(query.variables[0].id, ber::write(ber::null, ""));
      }
    }
    return ber::write(static_cast<uint8_t>(net::SnmpPdu::Type::response),
                      ber::write_integer(query.request_id) + ber::write_integer(error) +
                          ber::write_integer(0) + ber::write(ber::sequence, found));
  }

  Task<> answer(net::UdpSocket* socket, StopToken stop) {
    std::string buffer(65536, 0);
    while (const auto received = co_await socket->receive(buffer.data(), buffer.size(), stop)) {
      const auto query = net::read_snmp_message({buffer.data(), received->size});
      if (!query) continue;
      socket->answer(ber::write(
          ber::sequence,
          ber::write_integer(1) + ber::write(ber::octets, "public") + answer_to(*query)));
    }
  }

  static Task<> ask(std::string address, AnyExecutor blocking, std::shared_ptr<const Module> module,
                    int version, std::string* out) {
    const SteadyTime deadline = real_clock().steady() + 10s;
    const auto client = co_await net::SnmpClient::connect({.address = std::move(address),
                                                           .version = version,
                                                           .community = "public",
                                                           .deadline = deadline},
                                                          blocking);
    const auto values = co_await read_device(client->get(), module, version, module->settings);
    if (!values) {
      *out = values.error().message();
      co_return;
    }
    Metrics metrics;
    add_samples(*module, *values, metrics);
    const std::string text = metrics.write();
    for (const std::string_view line : split(text, '\n'))
      if (!line.empty() && !line.starts_with('#')) *out += std::string(line) + "\n";
  }

  std::vector<std::pair<ObjectId, std::string>> values_;
};

std::string read_built_in(SnmpDevice& device, std::string_view module) {
  return device.read(BuiltInModules().find(module));
}

std::string read_custom(SnmpDevice& device, std::string_view module) {
  const auto config = read_config("modules: {m: " + std::string(module) + "}");
  REQUIRE(config);
  return device.read(config->modules.at("m"));
}

TEST_CASE(
    "prometheus.exporter.snmp finds access points by their address, and shows their name instead") {
  SnmpDevice device;
  device.text("1.3.6.1.4.1.14179.2.2.1.1.3.0.17.34.51.68.85", "lobby")
      .number("1.3.6.1.4.1.14179.2.2.2.1.15.0.17.34.51.68.85.1", 12);
  CHECK(read_built_in(device, "cisco_wlc") ==
        "bsnApIfNoOfUsers{bsnAPIfSlotId=\"1\",bsnAPName=\"lobby\"} 12\n");
}

TEST_CASE("prometheus.exporter.snmp shows a state of each component, by its name only") {
  SnmpDevice device;
  device.text("1.3.6.1.4.1.2636.3.1.15.1.5.7.1.0.0", "FPC 0")
      .number("1.3.6.1.4.1.2636.3.1.15.1.8.7.1.0.0", 6);
  const std::string samples = read_built_in(device, "juniper");
  CHECK(samples.contains("jnxFruState{jnxFruName=\"FPC 0\",jnxFruState=\"online\"} 1\n"));
  CHECK(samples.contains("jnxFruState{jnxFruName=\"FPC 0\",jnxFruState=\"empty\"} 0\n"));
  CHECK(std::ranges::count(samples, '\n') == 10);
}

TEST_CASE("prometheus.exporter.snmp makes numbers of texts, and scales numbers") {
  SnmpDevice device;
  device.text("1.3.6.1.4.1.34550.20.2.1.1.1.6.1", "rack 1")
      .text("1.3.6.1.4.1.34550.20.2.1.1.1.7.1", "")
      .text("1.3.6.1.4.1.34550.20.2.1.1.1.13.1", "2305")
      .text("1.3.6.1.4.1.34550.20.2.1.1.1.17.1", "7");
  CHECK(read_built_in(device, "infrapower_pdu") ==
        "pduMainActivePower{pduIndex=\"1\",pduLocation=\"\",pduName=\"rack 1\"} 0.07\n"
        "pduMainLoadVoltage{pduIndex=\"1\",pduLocation=\"\",pduName=\"rack 1\"} 230.5\n");
  SnmpDevice router;
  router.number("1.3.6.1.4.1.1182.2.1.5.0", 250);
  CHECK(read_built_in(router, "yamaha_rt") == "yrhCpuUtil5sec 2.5\n");
}

TEST_CASE("prometheus.exporter.snmp reads an address by the kind in front of it") {
  SnmpDevice device;
  device.number("1.3.6.1.4.1.9586.100.5.3.4.1.3.1.1", 1)
      .number("1.3.6.1.4.1.9586.100.5.3.4.1.3.1.2", 16)
      .text("1.3.6.1.4.1.9586.100.5.3.4.1.4.1.1", "\x0a\x01\x02\x03")
      .text("1.3.6.1.4.1.9586.100.5.3.4.1.4.1.2", "abcd");
  const std::string samples = read_built_in(device, "keepalived");
  CHECK(samples.contains("realServerAddress=\"10.1.2.3\","));
  CHECK(samples.contains("realServerAddress=\"0x61626364\","));
}

TEST_CASE("prometheus.exporter.snmp omits dates that can't be read, and shows the rest") {
  SnmpDevice device;
  device.number("1.3.6.1.2.1.25.1.1.0", 100)
      .text("1.3.6.1.2.1.25.1.2.0", "unknown")
      .number("1.3.6.1.2.1.25.1.5.0", 2);
  CHECK(read_built_in(device, "hrSystem") == "hrSystemNumUsers 2\nhrSystemUptime 100\n");
}

TEST_CASE("prometheus.exporter.snmp walks single values, and tables out of order") {
  constexpr std::string_view module =
      "{walk: [1.3.6.1.9.1.0, 1.3.6.1.9.2], metrics: [{name: a, oid: 1.3.6.1.9.1, type: gauge}, "
      "{name: b, oid: 1.3.6.1.9.2, type: gauge, indexes: [{labelname: i, type: gauge}]}]}";
  SnmpDevice device;
  device.number("1.3.6.1.9.1.0", 5);
  for (const char* row : {"1.3.6.1.9.2.1", "1.3.6.1.9.2.10", "1.3.6.1.9.2.2", "1.3.6.1.9.2.3"})
    device.number(row, 1);
  CHECK(read_custom(device, module) ==
        "a 5\nb{i=\"1\"} 1\nb{i=\"10\"} 1\nb{i=\"2\"} 1\nb{i=\"3\"} 1\n");
}

TEST_CASE("prometheus.exporter.snmp gets only the rows whose value matches a filter") {
  constexpr std::string_view module =
      "{walk: [1.3.6.1.9.2], metrics: [{name: b, oid: 1.3.6.1.9.2, type: gauge, "
      "indexes: [{labelname: i, type: gauge}]}], "
      "filters: [{oid: 1.3.6.1.9.1, targets: [1.3.6.1.9.2], values: ['^up']}]}";
  SnmpDevice device;
  device.text("1.3.6.1.9.1.1", "up (1)")
      .text("1.3.6.1.9.1.2", "down (2)")
      .number("1.3.6.1.9.2.1", 1)
      .number("1.3.6.1.9.2.2", 1);
  CHECK(read_custom(device, module) == "b{i=\"1\"} 1\n");
}

}  // namespace
}  // namespace alloy::prometheus::exporter_snmp
