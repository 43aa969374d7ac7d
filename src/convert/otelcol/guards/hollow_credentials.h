// A line of a setting is hollow if all its references are empty, as "team-${env:UNSET}" is. What is
// left stands in the configuration for anyone to read, so no server accepts it as a credential.
// In a line of htpasswd, only the references in the password count.
#pragma once

#include "convert/draft.h"
#include "convert/otelcol/sources.h"

namespace alloy::convert::otelcol {

// Takes the arguments of a server or an authenticator. Returns whether they had such credentials.
bool drop_hollow_credentials(Draft& arguments, const HollowLines& hollow);

}  // namespace alloy::convert::otelcol
