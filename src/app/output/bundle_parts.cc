#include "app/output/bundle_parts.h"

#include "app/output/masked_source.h"
#include "app/peer_list.h"
#include "app/reference_mask.h"
#include "app/service_blocks.h"
#include "app/version.h"
#include "services/http/web_api.h"

namespace alloy::app {

SupportBundleParts bundle_parts(const BundledProgram& program) {
  return SupportBundleParts{
      .version = std::string(version().version),
      .components =
          [program] {
            return masked(program.options.source.references,
                          components_json(program.controller.get()));
          },
      .peers = [program] { return peers_json(describe_peers(program.cluster)); },
      .metrics = [program] { return write_exposition(program.metrics.collect()); },
      .runtime_flags = [program] { return describe_flags(program.options); },
      .sources =
          [program] {
            // The configuration that `alloy otel` generates contains the values of variables, so
            // omit it.
            if (program.options.source.read) return NamedTexts();
            return masked_sources(
                masked(program.options.source.references, program.controller->sources()),
                program.remote_controller->sources(), schema_of_block);
          },
      .follow_log =
          [program](std::function<void(std::string_view)> follow) -> std::shared_ptr<void> {
        return program.log.add_listener(
            [program, follow = std::move(follow)](LogLevel, WallTime, std::string_view line) {
              const ReferenceMask* const references = program.options.source.references;
              follow(references ? references->apply_to_log(line) : line);
            });
      }};
}

}  // namespace alloy::app
