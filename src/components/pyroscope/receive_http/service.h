// The HTTP service of pyroscope.receive_http: `/ingest`, Pyroscope's push call, and the calls for
// symbols.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/mutex.h"
#include "components/pyroscope/receive_http/receipt.h"
#include "net/http/http_message.h"
#include "signals/profiles_receiver.h"

namespace alloy::pyroscope::receive_http {

class Service {
 public:
  Service(MetricRegistry& metrics, Logger logger)
      : metrics_(metrics), logger_(std::move(logger)), fanout_(metrics) {}

  void configure(std::vector<ProfilesReceiverPointer> forward_to, Duration upload_timeout);
  void close() { configure({}, 0s); }
  static std::vector<std::string> paths();

  static Task<net::ServerResponse> answer(std::shared_ptr<Service> self,
                                          net::ServerRequest request);

 private:
  static Task<net::ServerResponse> ingest(std::shared_ptr<Service> self,
                                          net::ServerRequest request);
  static Task<net::ServerResponse> push(std::shared_ptr<Service> self, net::ServerRequest request);
  // The following methods are defined in debug_info_calls.cc.
  static Task<net::ServerResponse> pass_call(std::shared_ptr<Service> self,
                                             net::ServerRequest request);
  static Task<net::ServerResponse> pass_upload(std::shared_ptr<Service> self,
                                               net::ServerRequest request);

  std::vector<ProfilesReceiverPointer> receivers() const;
  void count_call(std::string_view method, std::string_view result);
  void hand_on(ProfileBatch batch, const std::shared_ptr<Receipt>& receipt);

  MetricRegistry& metrics_;
  const Logger logger_;
  ProfilesFanout fanout_;
  mutable Mutex mutex_;
  std::vector<ProfilesReceiverPointer> forward_to_ GUARDED_BY(mutex_);
  Duration upload_timeout_ GUARDED_BY(mutex_) = 2min;
};

}  // namespace alloy::pyroscope::receive_http
