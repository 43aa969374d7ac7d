// The interface for queries of database exporters. A connection blocks, so it needs its own thread
// (run_on_own_thread). Every wait ends within the limits.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"

namespace alloy::sql {

// The deadline of the work, and the token that can stop it earlier.
struct Limits {
  SteadyTime deadline;
  StopToken stop;

  // Returns an error if the work has to stop.
  Result<> check() const;
  // Waits until the socket is ready for the poll() flags in `events`.
  Result<> wait_for(int socket, short events) const;
};

// The types whose texts Go's drivers write differently than the server.
enum class ColumnType : unsigned char { other, boolean, floating, time };

// The result of a query. Each value is a text or null.
class Rows {
 public:
  using Value = std::optional<std::string>;

  Rows() = default;
  Rows(std::vector<std::string> columns, std::vector<Value> values,
       std::vector<ColumnType> types = {})
      : columns_(std::move(columns)), values_(std::move(values)), types_(std::move(types)) {}

  size_t size() const { return columns_.empty() ? 0 : values_.size() / columns_.size(); }
  bool empty() const { return values_.empty(); }
  const std::vector<std::string>& columns() const { return columns_; }
  ColumnType type(size_t column) const {
    return column < types_.size() ? types_[column] : ColumnType::other;
  }
  const Value& at(size_t row, size_t column) const {
    return values_[row * columns_.size() + column];
  }
  std::string_view text(size_t row, size_t column) const {
    const Value& value = at(row, column);
    return value ? std::string_view(*value) : std::string_view();
  }
  // Returns the text of a value, or an empty string for null or a missing column.
  std::string_view text(size_t row, std::string_view column) const;
  // Returns a value as a number, with booleans as 1 or 0. Returns nothing for null, other text or a
  // missing column.
  std::optional<double> number(size_t row, std::string_view column) const;
  std::optional<size_t> find(std::string_view column) const;

 private:
  std::vector<std::string> columns_;
  std::vector<Value> values_;
  std::vector<ColumnType> types_;  // Empty if the connection doesn't report column types.
};

// Parses a number or boolean as databases write it, such as "12.5", "NaN", "t" or "YES".
std::optional<double> read_number(std::string_view text);

class Connection {
 public:
  virtual ~Connection() = default;
  // Returns the rows of the last statement. The connection stays usable after a server error.
  virtual Result<Rows> query(const std::string& statement) = 0;
  // Runs an untrusted query, which the server refuses unless it is a single statement. Only
  // connections whose query() accepts several statements must override this.
  virtual Result<Rows> query_one(const std::string& statement) { return query(statement); }
  // Replaces the limits of a connection that is reused for another scrape.
  virtual void set_limits(Limits limits) = 0;
};

}  // namespace alloy::sql
