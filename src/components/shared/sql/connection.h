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
  // Waits until a socket is ready for `events`, those of poll().
  Result<> wait_for(int socket, short events) const;
};

// The types whose texts Go's drivers write differently than the server.
enum class ColumnType : unsigned char { other, boolean, floating, time };

// The answer to a query: text, or null.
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
  // The text, or "" for null and for columns that the answer doesn't have.
  std::string_view text(size_t row, std::string_view column) const;
  // The value as a number: also true and false in the spellings of databases. None for null, for
  // what is no number and for columns that the answer doesn't have.
  std::optional<double> number(size_t row, std::string_view column) const;
  std::optional<size_t> find(std::string_view column) const;

 private:
  std::vector<std::string> columns_;
  std::vector<Value> values_;
  std::vector<ColumnType> types_;  // Empty if the connection doesn't tell.
};

// "12.5", "NaN", "t", "false", "YES": a number as databases write it.
std::optional<double> read_number(std::string_view text);

class Connection {
 public:
  virtual ~Connection() = default;
  // The rows of the last statement. An error of the server leaves the connection usable.
  virtual Result<Rows> query(const std::string& statement) = 0;
  // The same for text from strangers: the server refuses anything but a single statement. Only
  // connections whose query() takes several have to override it.
  virtual Result<Rows> query_one(const std::string& statement) { return query(statement); }
  // For connections that live longer than one round of questions.
  virtual void set_limits(Limits limits) = 0;
};

}  // namespace alloy::sql
