// Imports whose content comes from a component: import.http is remote.http.
#pragma once

#include <memory>

#include "component/component.h"
#include "runtime/imports/import_source.h"

namespace alloy::runtime {

// Creates a source from a component that exports `content` and has an argument `url`. `id` is that
// of make_import_source().
std::unique_ptr<ImportSource> make_component_import(const std::string& id, Environment& environment,
                                                    const ComponentType& type);

}  // namespace alloy::runtime
