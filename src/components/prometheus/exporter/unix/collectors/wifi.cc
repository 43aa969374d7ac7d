// wifi: wireless interfaces and their stations.
#include "components/prometheus/exporter/unix/collectors/wifi.h"

#include <cstring>
#include <linux/genetlink.h>
#include <linux/netlink.h>
#include <linux/nl80211.h>
#include <map>

#include <fmt/format.h>

#include "components/prometheus/exporter/unix/collectors/all.h"
#include "components/prometheus/exporter/unix/collectors/netlink.h"

namespace alloy::prometheus::exporter_unix {
namespace {

using Bytes = std::span<const char>;

// Attributes by type; the last one where a type repeats.
using Attributes = std::map<uint16_t, Bytes>;

Attributes read_nested(Bytes bytes) {
  Attributes found;
  while (bytes.size() >= NLA_HDRLEN) {
    nlattr header;
    std::memcpy(&header, bytes.data(), sizeof header);
    if (header.nla_len < NLA_HDRLEN || header.nla_len > bytes.size()) break;
    found[header.nla_type & NLA_TYPE_MASK] =
        bytes.subspan(NLA_HDRLEN, header.nla_len - size_t{NLA_HDRLEN});
    bytes = bytes.subspan(std::min<size_t>(NLA_ALIGN(header.nla_len), bytes.size()));
  }
  return found;
}

// Returns a netlink attribute as a number, or nothing if it is missing or too short.
template <class T>
std::optional<T> number_of(const Attributes& attributes, uint16_t type) {
  const auto found = attributes.find(type);
  if (found == attributes.end() || found->second.size() < sizeof(T)) return std::nullopt;
  T value;
  std::memcpy(&value, found->second.data(), sizeof value);
  return value;
}

std::string hardware_address(Bytes bytes) {
  std::string text;
  for (const char byte : bytes)
    text += fmt::format("{}{:02x}", text.empty() ? "" : ":", static_cast<unsigned char>(byte));
  return text;
}

// The name of the network, which is the element 0 of a beacon.
std::string ssid_of(Bytes elements) {
  while (elements.size() >= 2) {
    const auto size = static_cast<unsigned char>(elements[1]);
    if (size + size_t{2} > elements.size()) break;
    if (elements[0] == 0) return {elements.data() + 2, size};
    elements = elements.subspan(size + size_t{2});
  }
  return "";
}

// Returns the number of the wireless subsystem in generic netlink, or nothing.
std::optional<uint16_t> find_family() {
  const genlmsghdr request{.cmd = CTRL_CMD_GETFAMILY, .version = 1, .reserved = 0};
  std::optional<uint16_t> family;
  const auto listed = netlink_dump(
      NETLINK_GENERIC, GENL_ID_CTRL, {reinterpret_cast<const char*>(&request), sizeof request},
      [&](const nlmsghdr& message) {
        Attributes attributes;
        for_each_attribute(message, GENL_HDRLEN,
                           [&](uint16_t type, Bytes payload) { attributes[type] = payload; });
        const Bytes name = attributes[CTRL_ATTR_FAMILY_NAME];
        if (std::string(name.data(), ::strnlen(name.data(), name.size())) == NL80211_GENL_NAME)
          family = number_of<uint16_t>(attributes, CTRL_ATTR_FAMILY_ID);
      });
  return listed ? family : std::nullopt;
}

// Requests a netlink dump, for one interface if `index` isn't 0, and calls `each` per entry.
Result<> list(uint16_t family, uint8_t command, uint32_t index,
              const std::function<void(const Attributes&)>& each) {
  struct {
    genlmsghdr header;
    nlattr attribute;
    uint32_t index;
  } request = {
      .header = {.cmd = command, .version = 0, .reserved = 0},
      .attribute = {.nla_len = NLA_HDRLEN + sizeof index, .nla_type = NL80211_ATTR_IFINDEX},
      .index = index};
  const size_t size = index == 0 ? sizeof request.header : sizeof request;
  return netlink_dump(NETLINK_GENERIC, family, {reinterpret_cast<const char*>(&request), size},
                      [&](const nlmsghdr& message) {
                        Attributes attributes;
                        for_each_attribute(message, GENL_HDRLEN, [&](uint16_t type, Bytes payload) {
                          attributes[type] = payload;
                        });
                        each(attributes);
                      });
}

std::optional<double> bits_per_second(const Attributes& station, uint16_t type) {
  const auto found = station.find(type);
  if (found == station.end()) return std::nullopt;
  const Attributes rate = read_nested(found->second);
  // Bitrates are in units of 100 kbit/s. The older 16-bit attribute is too small for fast links.
  if (const auto units = number_of<uint32_t>(rate, NL80211_RATE_INFO_BITRATE32))
    return *units * 100'000.0;
  if (const auto units = number_of<uint16_t>(rate, NL80211_RATE_INFO_BITRATE))
    return *units * 100'000.0;
  return std::nullopt;
}

}  // namespace

std::optional<WifiNetwork> read_wifi_network(Bytes attribute) {
  const Attributes network = read_nested(attribute);
  const auto status = number_of<uint32_t>(network, NL80211_BSS_STATUS);
  if (!status) return std::nullopt;
  WifiNetwork result;
  if (const auto id = network.find(NL80211_BSS_BSSID); id != network.end())
    result.bssid = hardware_address(id->second);
  if (const auto elements = network.find(NL80211_BSS_INFORMATION_ELEMENTS);
      elements != network.end())
    result.ssid = ssid_of(elements->second);
  result.mode = *status == NL80211_BSS_STATUS_ASSOCIATED    ? "client"
                : *status == NL80211_BSS_STATUS_IBSS_JOINED ? "ad-hoc"
                                                            : "unknown";
  return result;
}

void add_wifi_station(const std::string& device, const std::string& address, Bytes attribute,
                      Metrics& out) {
  const Attributes station = read_nested(attribute);
  const LabelView labels[] = {{"device", device}, {"mac_address", address}};
  const auto add = [&](MetricKind kind, std::string_view name, std::string_view help,
                       std::optional<double> value) {
    if (value) out.add(kind, fmt::format("node_wifi_station_{}", name), help, labels, *value);
  };
  using enum MetricKind;
  add(counter, "connected_seconds_total",
      "The total number of seconds a station has been connected to an access point.",
      number_of<uint32_t>(station, NL80211_STA_INFO_CONNECTED_TIME));
  const auto inactive = number_of<uint32_t>(station, NL80211_STA_INFO_INACTIVE_TIME);
  add(gauge, "inactive_seconds",
      "The number of seconds since any wireless activity has occurred on a station.",
      inactive ? std::optional(*inactive / 1000.0) : std::nullopt);
  add(gauge, "receive_bits_per_second",
      "The current WiFi receive bitrate of a station, in bits per second.",
      bits_per_second(station, NL80211_STA_INFO_RX_BITRATE));
  add(gauge, "transmit_bits_per_second",
      "The current WiFi transmit bitrate of a station, in bits per second.",
      bits_per_second(station, NL80211_STA_INFO_TX_BITRATE));
  const auto bytes = [&](uint16_t type, uint16_t older) -> std::optional<double> {
    if (const auto value = number_of<uint64_t>(station, type)) return static_cast<double>(*value);
    return number_of<uint32_t>(station, older);
  };
  add(counter, "receive_bytes_total", "The total number of bytes received by a WiFi station.",
      bytes(NL80211_STA_INFO_RX_BYTES64, NL80211_STA_INFO_RX_BYTES));
  add(counter, "transmit_bytes_total", "The total number of bytes transmitted by a WiFi station.",
      bytes(NL80211_STA_INFO_TX_BYTES64, NL80211_STA_INFO_TX_BYTES));
  add(gauge, "signal_dbm", "The current WiFi signal strength, in decibel-milliwatts (dBm).",
      number_of<int8_t>(station, NL80211_STA_INFO_SIGNAL));
  add(counter, "transmit_retries_total",
      "The total number of times a station has had to retry while sending a packet.",
      number_of<uint32_t>(station, NL80211_STA_INFO_TX_RETRIES));
  add(counter, "transmit_failed_total",
      "The total number of times a station has failed to send a packet.",
      number_of<uint32_t>(station, NL80211_STA_INFO_TX_FAILED));
  add(counter, "beacon_loss_total",
      "The total number of times a station has detected a beacon loss.",
      number_of<uint32_t>(station, NL80211_STA_INFO_BEACON_LOSS));
}

Result<> collect_wifi(const Paths&, Metrics& out) {
  const auto family = find_family();
  if (!family) return no_data();
  struct Device {
    uint32_t index;
    std::string name;
    double frequency;
  };
  std::vector<Device> devices;
  TRY(list(*family, NL80211_CMD_GET_INTERFACE, 0, [&](const Attributes& attributes) {
    const auto index = number_of<uint32_t>(attributes, NL80211_ATTR_IFINDEX);
    const auto name = attributes.find(NL80211_ATTR_IFNAME);
    if (!index || name == attributes.end()) return;  // Some interfaces have no name.
    const Bytes text = name->second;
    devices.push_back(
        {.index = *index,
         .name = {text.data(), ::strnlen(text.data(), text.size())},
         .frequency = number_of<uint32_t>(attributes, NL80211_ATTR_WIPHY_FREQ).value_or(0) * 1e6});
  }));
  for (const Device& device : devices) {
    out.gauge("node_wifi_interface_frequency_hertz",
              "The current frequency a WiFi interface is operating at, in hertz.",
              {{"device", device.name}}, device.frequency);
    // Interfaces that are no stations have joined nothing, and may refuse to say so.
    (void)list(*family, NL80211_CMD_GET_SCAN, device.index, [&](const Attributes& attributes) {
      const auto found = attributes.find(NL80211_ATTR_BSS);
      if (found == attributes.end()) return;
      if (const auto network = read_wifi_network(found->second))
        out.gauge("node_wifi_station_info",
                  "Labeled WiFi interface station information as provided by the operating system.",
                  {{"device", device.name},
                   {"bssid", network->bssid},
                   {"ssid", network->ssid},
                   {"mode", network->mode}},
                  1);
    });
    (void)list(*family, NL80211_CMD_GET_STATION, device.index, [&](const Attributes& attributes) {
      const auto address = attributes.find(NL80211_ATTR_MAC);
      const auto station = attributes.find(NL80211_ATTR_STA_INFO);
      if (address == attributes.end() || station == attributes.end()) return;
      add_wifi_station(device.name, hardware_address(address->second), station->second, out);
    });
  }
  return {};
}

}  // namespace alloy::prometheus::exporter_unix
