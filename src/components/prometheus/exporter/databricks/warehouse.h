// Runs statements on a SQL warehouse of Databricks (its Statement Execution API).
#pragma once

#include <memory>
#include <string>

#include "components/shared/exporter/exporter.h"
#include "components/shared/sql/connection.h"
#include "net/http/client/http_client.h"
#include "text/json_document.h"

namespace alloy::prometheus::exporter_databricks {

class Warehouse {
 public:
  // The address is "https://<host>", and `http_path` ends with the warehouse's id:
  // "/sql/1.0/warehouses/abc". The client logs in.
  Warehouse(std::string address, std::string_view http_path,
            std::unique_ptr<net::HttpClient> client)
      : address_(std::move(address)),
        id_(http_path.substr(http_path.rfind('/') + 1)),
        client_(std::move(client)) {}

  // Cancels the statement if it isn't ready by the deadline.
  Task<Result<sql::Rows>> query(std::string statement, SteadyTime deadline, StopToken stop);

 private:
  Task<Result<JsonDocument>> ask(std::string path, std::string body, SteadyTime deadline,
                                 StopToken stop);
  // Waits for the end of a statement that has been begun, and returns its first rows.
  Task<Result<JsonDocument>> wait(JsonDocument answer, std::string place, SteadyTime deadline,
                                  StopToken stop);

  const std::string address_;
  const std::string id_;
  const std::unique_ptr<net::HttpClient> client_;
};

}  // namespace alloy::prometheus::exporter_databricks
