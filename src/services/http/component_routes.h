// Routes requests for /api/v0/component/<id>/<rest> to the handler of that component.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "component/directory.h"
#include "net/http/http_message.h"
#include "services/http/component_http.h"

namespace alloy {

class ComponentRoutes {
 public:
  static constexpr std::string_view prefix = "/api/v0/component/";

  ComponentHttp::Registration add(std::string global_id, net::Handler handler);

  // Answers a request below the prefix. Ids may hold slashes: the longest known one counts.
  // `directory` tells a component without a handler from one that does not exist; may be null.
  Task<net::ServerResponse> handle(net::ServerRequest request,
                                   const ComponentDirectory* directory) const;

 private:
  // The table is shared with the registrations, which may outlive this object.
  struct Table {
    Mutex mutex;
    std::map<std::string, std::shared_ptr<const net::Handler>, std::less<>> handlers
        GUARDED_BY(mutex);
  };
  std::shared_ptr<Table> table_ = std::make_shared<Table>();
};

}  // namespace alloy
