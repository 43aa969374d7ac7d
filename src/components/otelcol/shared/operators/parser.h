// The base of operators that read a structure out of a field.
#pragma once

#include <optional>

#include "components/otelcol/shared/operators/field_readers.h"
#include "components/otelcol/shared/operators/operator.h"

namespace alloy::otelcol::operators {

class Parser : public Transformer {
 protected:
  Parser(Settings& settings, std::string_view type, const OperatorContext& around);

  // Parses the value of the field.
  virtual Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) = 0;
  // A parser overrides this if it has more to do once the fields are set.
  virtual Result<> finish(Entry&, Scratch&) { return {}; }

  Result<> transform(Entry& entry, Scratch& scratch) override;
  const Field& from() const { return from_; }
  // Tells whether the settings say where the time of a record is.
  bool reads_time() const { return time_.has_value(); }
  // Tells whether the body is parsed into the attributes, and nothing is read out of those.
  bool has_default_fields() const {
    return from_.is_body() && to_.is_attributes() && !body_ && !time_ && !severity_ && !trace_ &&
           !scope_name_;
  }

 private:
  Field from_;
  Field to_;
  std::optional<Field> body_;  // This field becomes the body after parsing.
  std::optional<TimeReader> time_;
  std::optional<SeverityReader> severity_;
  std::optional<TraceReader> trace_;
  std::optional<ScopeNameReader> scope_name_;
};

// The text of a value; fails for any other type.
Result<std::string_view> text_to_parse(const AnyValue& value, std::string_view as);

}  // namespace alloy::otelcol::operators
