// Reads the stations of a wireless interface from the kernel, in the attributes of nl80211.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "components/prometheus/exporter/unix/metrics.h"

namespace alloy::prometheus::exporter_unix {

// A Wi-Fi network that an interface has joined.
struct WifiNetwork {
  std::string bssid;  // A MAC address such as "02:00:00:00:00:01".
  std::string ssid;
  std::string mode;
};

// Parses a scan result's attribute. Returns nothing if the interface hasn't joined that network.
std::optional<WifiNetwork> read_wifi_network(std::span<const char> attribute);
// Adds the metrics of a Wi-Fi station from its netlink attribute.
void add_wifi_station(const std::string& device, const std::string& address,
                      std::span<const char> attribute, Metrics& out);

}  // namespace alloy::prometheus::exporter_unix
