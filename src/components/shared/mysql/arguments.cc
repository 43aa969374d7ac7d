#include "components/shared/mysql/arguments.h"

#include "components/shared/mysql/data_source.h"

namespace alloy::mysql {

Result<> ExporterArguments::validate() const {
  if (data_source_name.empty()) return {};  // The environment may supply the data source.
  TRY(DataSource::parse(data_source_name.value));
  return {};
}

}  // namespace alloy::mysql
