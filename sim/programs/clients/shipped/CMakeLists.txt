# The clients that pawl-sim carries as programs. They run in the simulation, so they take no sanitizer and no coverage.
set_directory_properties(PROPERTIES COMPILE_OPTIONS -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
get_directory_property(link_options LINK_OPTIONS)
list(FILTER link_options EXCLUDE REGEX "sanitize|coverage")
set_directory_properties(PROPERTIES LINK_OPTIONS "${link_options}")

# A static program starts sooner, and runs wherever pawl-sim is copied. Some distributions lack the archives for that,
# and before 2.34 glibc needs its shared libraries to resolve a name.
include(CheckCXXSourceCompiles)
set(CMAKE_REQUIRED_LINK_OPTIONS -static)
check_cxx_source_compiles("#include <features.h>
static_assert(__GLIBC_PREREQ(2, 34));
int main() { throw 0; }" PAWL_LINKS_STATICALLY)

foreach(client http_client redis_client)
  pawl_program(${client} ${client}.cc LIBS Boost::headers nlohmann_json::nlohmann_json)
  set_target_properties(${client} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/clients UNITY_BUILD OFF)
  target_compile_options(${client} PRIVATE -Os -g0 -ffunction-sections -fdata-sections)
  target_link_options(${client} PRIVATE $<$<BOOL:${PAWL_LINKS_STATICALLY}>:-static> -s -Wl,--gc-sections)
endforeach()
