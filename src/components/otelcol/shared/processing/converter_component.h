// A component that converts batches of one kind to another kind synchronously.
//
//   class Converter final : public ExportedReceiver<LogBatch> {
//    public:
//     explicit Converter(const Options& options);
//     void configure(const Arguments& arguments);
//     Result<> check(const Arguments& arguments) const;  // Optional; an error refuses them.
//   };
//   .create = create<ConverterComponent<Converter, Arguments, Exports>>
//
// The one export is the converter.
#pragma once

#include <memory>
#include <utility>

#include "component/component.h"

namespace alloy::otelcol {

template <class Converter, class Arguments, class Exports>
class ConverterComponent final : public ComponentWith<Arguments, Exports> {
 public:
  explicit ConverterComponent(Options options)
      : ComponentWith<Arguments, Exports>(std::move(options)),
        converter_(std::make_shared<Converter>(this->options())) {}
  ~ConverterComponent() override { converter_->close(); }

  Result<> update(Arguments arguments) override {
    if constexpr (requires { converter_->check(arguments); }) TRY(converter_->check(arguments));
    converter_->configure(arguments);
    this->set_exports(Exports{converter_});
    return {};
  }

 private:
  const std::shared_ptr<Converter> converter_;
};

}  // namespace alloy::otelcol
