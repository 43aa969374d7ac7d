// Asks a vCenter server by its web services
// (developer.broadcom.com/xapis/vsphere-web-services-api).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/receiver/vcenter/arguments.h"
#include "net/http/client/http_client.h"
#include "text/xml.h"

namespace alloy::otelcol::receiver_vcenter {

// A managed object: its type and its identifier.
struct Reference {
  std::string type;  // A type such as "HostSystem".
  std::string id;    // An id such as "host-12".
  auto operator<=>(const Reference&) const = default;
};

struct ManagedObject {
  Reference reference;
  // The properties by path: "summary.hardware.cpuMhz". References are stored as ids.
  std::map<std::string, std::string, std::less<>> properties;

  std::string text(std::string_view path) const;
  int64_t number(std::string_view path) const;  // Returns 0 for a missing property.
};

// The measurements of one object, by the name of the counter ("net.usage.average").
struct Sample {
  std::string counter;
  std::string instance;  // Tells the object's devices apart.
  uint64_t time = 0;     // The time in Unix nanoseconds.
  int64_t interval = 0;  // The interval in seconds.
  int64_t value = 0;
};
using Samples = std::map<std::string, std::vector<Sample>>;  // The key is the id of the object.

// All methods must be called on one strand.
class Vsphere {
 public:
  static Result<std::unique_ptr<Vsphere>> create(const Arguments& arguments,
                                                 const Options& component);

  Task<Result<>> log_in(StopToken stop);
  Task<> log_out(StopToken stop);
  // All objects of these types, with these properties.
  using Wanted = std::vector<std::pair<std::string, std::vector<std::string>>>;
  Task<Result<std::vector<ManagedObject>>> objects(const Wanted* wanted, StopToken stop);
  // The latest samples of objects. Those of a request that fails are left out, and `problem` says
  // why.
  Task<Samples> samples(const std::vector<Reference>* objects,
                        const std::vector<std::string>* counters, Result<>* problem,
                        StopToken stop);
  // Returns the vSAN samples of all entities of a kind ("host-domclient") in a cluster, by their
  // UUIDs. The result is empty without vSAN.
  Task<Result<Samples>> vsan_samples(std::string cluster, std::string kind,
                                     const std::vector<std::string>* labels, WallTime now,
                                     StopToken stop);

 private:
  Vsphere(std::unique_ptr<net::HttpClient> client, const Arguments& arguments);
  // Makes a SOAP call and returns the response's body. `action` names the API and its version.
  Task<Result<XmlElement>> call(std::string path, std::string action, std::string body,
                                StopToken stop);
  Task<Result<XmlElement>> vim(std::string body, StopToken stop) {
    return call("/sdk", "urn:vim25/" + version_, std::move(body), std::move(stop));
  }
  Task<Result<>> choose_version(StopToken stop);
  std::string self(std::string_view type, std::string_view member) const;
  Task<Result<>> read_counters(StopToken stop);

  const std::unique_ptr<net::HttpClient> client_;
  const Arguments& arguments_;
  const std::string origin_;
  std::string version_;
  std::string cookie_;
  XmlElement services_;  // References to vSphere's manager objects.
  std::map<std::string, std::string, std::less<>> counter_ids_;
  std::map<std::string, std::string, std::less<>> counter_names_;
};

// Parses a RetrieveResult.
std::vector<ManagedObject> read_objects(const XmlElement& result);

}  // namespace alloy::otelcol::receiver_vcenter
