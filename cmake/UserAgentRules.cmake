# Writes what the project uses of uap-core's rules, those for programs and operating systems, as a
# text literal of C++: the program carries them, no file has to be there when it runs.
file(READ ${ALLOY_USER_AGENT_RULES} rules)
string(FIND "${rules}" "\ndevice_parsers:" end)
string(SUBSTRING "${rules}" 0 ${end} rules)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/user_agent_rules.inc @ONLY
     CONTENT "R\"rules(@rules@)rules\"\n")
