// The parts of Asio and fmt that their headers would otherwise put into every object file. They
// are a quarter of all that the compiler optimises.
#include <boost/asio/impl/src.hpp>
#include <fmt/format.h>

// From version 10 on, the library itself has this function.
#if FMT_VERSION < 100000
template void fmt::detail::vformat_to(buffer<char>&, string_view, format_args, locale_ref);
#endif
