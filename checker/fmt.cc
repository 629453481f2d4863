// The definitions of fmt, from its own headers: what its archive would hold, had Debian one.

#include <fmt/format-inl.h>

FMT_BEGIN_NAMESPACE
namespace detail {

template FMT_API dragonbox::decimal_fp<float> dragonbox::to_decimal(float x) noexcept;
template FMT_API dragonbox::decimal_fp<double> dragonbox::to_decimal(double x) noexcept;
template FMT_API thousands_sep_result<char> thousands_sep_impl(locale_ref locale);
template FMT_API char decimal_point_impl(locale_ref locale);
#if FMT_VERSION < 110000
template FMT_API std::locale locale_ref::get<std::locale>() const;
#endif

}  // namespace detail
FMT_END_NAMESPACE
