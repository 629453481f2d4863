cmake_minimum_required(VERSION 3.25)
project(pawl VERSION 0.6.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# What one folder's find_package found is known to every folder that links it.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

option(PAWL_REAL "Build the real host (needs Boost.Asio, gRPC, RocksDB)" ON)
option(PAWL_TESTS "Build the tests" ON)
option(PAWL_BENCH "Build the benchmarks" ON)
option(PAWL_WERROR "Treat compiler warnings as errors" OFF)
option(PAWL_PCH "Precompile the headers of libraries (clang only)" ON)
option(PAWL_MARKS "Compile in the coverage points (core/base/marks.h)" ON)
option(PAWL_LTO "Optimise pawl-sim when it is linked (g++, BOLT): two minutes more, for a third more runs" OFF)
option(PAWL_COVERAGE "Count which lines and branches of the core run (g++; ci/coverage)" OFF)
option(PAWL_FUZZ "Build the libFuzzer targets (clang only)" OFF)
set(PAWL_SANITIZE "" CACHE STRING "Sanitizers for every target: empty, address or thread")

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
endif()
# Line tables are enough for a stack trace and keep objects, links and the compiler cache small.
# PAWL_CHECK does not look at NDEBUG: it stays on in every build.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g -D_GLIBCXX_ASSERTIONS")
set(CMAKE_CXX_FLAGS_DEV "-O0 -D_GLIBCXX_ASSERTIONS")
set(CMAKE_CXX_FLAGS_SANITIZE "-O1 -g1 -D_GLIBCXX_ASSERTIONS")

find_program(CCACHE ccache)
if(NOT CMAKE_CXX_COMPILER_LAUNCHER)
  if(PAWL_PCH AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT PAWL_SANITIZE)
    set(pch_launcher ${CMAKE_SOURCE_DIR}/ci/cmake/with-precompiled-headers)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER env PAWL_PCH_DIR=${CMAKE_BINARY_DIR}/pch)
  if(CCACHE)
    # One cache serves every build folder and every clone: paths are taken relative to the source.
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
         CCACHE_SLOPPINESS=time_macros CCACHE_PREFIX=${pch_launcher} ${CCACHE})
  else()
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER ${pch_launcher})
  endif()
endif()
if(PAWL_WERROR)
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/ci/cmake/fail-on-warning)
endif()
# No object says where it was built: not what a failed check prints, and not its line tables. (gcov looks for its sources there.)
if(NOT PAWL_COVERAGE)
  add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
endif()

# lld links several times faster than GNU ld. g++ finds it by -B: Debian's lld-19 is called ld.lld only in its own folder.
find_program(LLD NAMES ld.lld PATHS /usr/lib/llvm-19/bin NO_DEFAULT_PATH)
if(LLD)
  cmake_path(GET LLD PARENT_PATH LLD_FOLDER)
  add_link_options(-B${LLD_FOLDER} -fuse-ld=lld)
endif()

if(PAWL_SANITIZE STREQUAL "address")
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
elseif(PAWL_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread -fno-omit-frame-pointer)
  add_link_options(-fsanitize=thread)
elseif(NOT PAWL_SANITIZE STREQUAL "")
  message(FATAL_ERROR "PAWL_SANITIZE must be empty, address or thread, not '${PAWL_SANITIZE}'")
endif()

if(PAWL_FUZZ)
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    message(FATAL_ERROR "PAWL_FUZZ needs clang++ (libFuzzer is part of it): use the preset 'fuzz'")
  endif()
  # The fuzzer is guided by coverage of the code under test, not only of the target's own file.
  add_compile_options(-fsanitize-coverage=inline-8bit-counters,pc-table)
endif()

if(PAWL_COVERAGE)
  add_link_options(--coverage)
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/ci/cmake)
include(pawl)
include(version)

enable_testing()

# Protobuf 22 and later must be found by their own package file, which Debian's version lacks.
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  find_package(Protobuf REQUIRED)
endif()

add_subdirectory(core)
add_subdirectory(checker)
add_subdirectory(sim)
if(PAWL_REAL)
  add_subdirectory(real)
endif()
if(PAWL_TESTS)
  add_subdirectory(tests)
endif()
if(PAWL_BENCH AND PAWL_TESTS)
  add_subdirectory(bench)
elseif(PAWL_BENCH)
  add_subdirectory(bench EXCLUDE_FROM_ALL)
endif()

# g++ may leave a function an empty cold part. lld then unwinds by its empty record instead of that of the function which
# follows, and an exception that somebody would catch aborts. GNU ld drops such records (tests/layers/check_unwinding).
foreach(program pawld pawl pawl-sim pawl-check)
  if(TARGET ${program} AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_link_options(${program} PRIVATE -fuse-ld=bfd)
  endif()
endforeach()

include(package)
include(portable)
include(install)
include(links)
