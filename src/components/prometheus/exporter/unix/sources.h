// The readers of the kernel's files, which nearly every line of a collector uses.
#pragma once

#include "components/shared/kernel/kernel_files.h"
#include "components/shared/kernel/mounts.h"

namespace alloy::prometheus::exporter_unix {

using kernel::entries;
using kernel::entries_or_no_data;
using kernel::exists;
using kernel::for_each_line;
using kernel::is_directory;
using kernel::is_no_data;
using kernel::Mount;
using kernel::no_data;
using kernel::number_behind;
using kernel::Paths;
using kernel::read_attribute;
using kernel::read_attribute_or_empty;
using kernel::read_attribute_with_blanks;
using kernel::read_count;
using kernel::read_integer;
using kernel::read_mounts;
using kernel::read_text;
using kernel::read_text_or_no_data;
using kernel::require_count;
using kernel::to_count;
using kernel::to_double;
using kernel::to_double_or_zero;
using kernel::to_hexadecimal;
using kernel::to_integer;
using kernel::Usage;
using kernel::UsageReader;
using kernel::words;

}  // namespace alloy::prometheus::exporter_unix
