"""Which folder may use what: the table of docs/internals/architecture.md as data. Change both together.

Read by the tests of includes (check_includes.py) and of link lines (check_links.py).
"""

import pathlib
import re
from dataclasses import dataclass

# Standard headers that a deterministic core must not know: they read clocks, start threads, touch files or the
# terminal, draw random numbers, or order by hash or address. check_purity.py looks for the same in the compiled code.
IMPURE_HEADERS = frozenset(
    "atomic barrier chrono condition_variable coroutine csignal cstdio ctime execution filesystem fstream future"
    " iomanip ios iostream istream latch locale memory_resource mutex ostream print random semaphore shared_mutex"
    " sstream stop_token streambuf strstream syncstream thread typeindex unordered_map unordered_set".split()
)
UNORDERED_HEADERS = frozenset(("unordered_map", "unordered_set", "random"))


@dataclass(frozen=True)
class Layer:
    """What one folder may use besides itself."""

    pawl: tuple = ()  # folders of pawl
    headers: tuple = ()  # beginnings of outside headers
    libraries: tuple = ()  # patterns of outside link libraries, matched whole
    system: bool = False  # C headers of the operating system (<unistd.h>, <sys/stat.h>)
    forbidden: frozenset = frozenset()  # standard headers


PROTOBUF = ("google/protobuf/",)
FMT = ("fmt/",)
COMMAND_LINE = ("CLI/",)
JSON = ("nlohmann/",)
TESTING = ("gtest/", "gmock/", "rapidcheck.h", "rapidcheck/")
REAL_HEADERS = (
    "absl/", "boost/", "rocksdb/", "grpc/", "grpcpp/", "openssl/", "editline/", "spdlog/", "lua", "argon2", "nghttp2/",
)

PROTOBUF_LIB = (r"protobuf::libprotobuf(-lite)?",)
FMT_LIB = (r"fmt::fmt(-header-only)?",)
COMMAND_LINE_LIB = (r"CLI11::CLI11",)
JSON_LIB = (r"nlohmann_json(::nlohmann_json)?",)
THREADS_LIB = (r"Threads::Threads", r"pthread")
REAL_LIBS = (
    r"Boost::\w+", r"gRPC::grpc\+\+(_reflection)?", r"RocksDB::rocksdb(-shared)?", r"rocksdb", r"OpenSSL::\w+",
    r"PkgConfig::\w+", r"jemalloc", r"SQLite::SQLite3", r"spdlog::spdlog", r"absl::\w+", r"lua5\.1-\w+",
)

CORE = ("core/base", "core/clock", "core/birth", "core/raft", "core/machine", "core/node", "core/client", "core/wire",
        "core/journal", "core/identity", "core/transactions", "core/recovery", "core/unicode")
EVERYTHING = CORE + ("core", "sim", "sim/pawl", "real", "checker", "bench")

# The framework's folders in sim/, from the bottom up. Each may include those before it.
SIM_STACK = ("base", "choice", "system", "trace", "scenario", "oracle", "world", "client", "run", "explore", "search",
             "isolation", "evidence", "cli", "workload")

# The folders of sim/programs, from the bottom up. Each may include those before it.
PROGRAMS_STACK = ("base", "requests", "verdict", "host", "containers", "workloads", "clients", "maelstrom",
                  "properties", "plan", "service", "faults", "run", "roles", "inspection", "system", "cli")
# The folders of sim/linux below its kernel, from the bottom up.
LINUX_STACK = ("base", "disk", "net")
# The headers of that kernel that sim/programs may include.
LINUX_INTERFACE = ("process.h", "container.h", "debugger.h", "host_holds.h", "host_ipc.h", "site_call.h")
# A folder of sim/linux or sim/programs with more modules has more than one job.
FOLDER_MODULES_MAX = 30

LAYERS = {
    "core/base": Layer(forbidden=IMPURE_HEADERS),
    "core/unicode": Layer(headers=("boost/locale/utf.hpp",), forbidden=IMPURE_HEADERS),
    "core/clock": Layer(pawl=("core/base",), forbidden=IMPURE_HEADERS),
    "core/birth": Layer(pawl=("core/base",), forbidden=IMPURE_HEADERS),
    "core/raft": Layer(pawl=("core/base",), forbidden=IMPURE_HEADERS),
    "core/machine": Layer(pawl=("core/base", "core/clock"), forbidden=IMPURE_HEADERS),
    "core/node": Layer(pawl=("core/base", "core/clock", "core/raft", "core/machine"), forbidden=IMPURE_HEADERS),
    "core/client": Layer(pawl=("core/base", "core/machine"), forbidden=IMPURE_HEADERS),
    "core/transactions": Layer(pawl=("core/base", "core/machine"), forbidden=IMPURE_HEADERS),
    "core/wire": Layer(pawl=CORE, headers=PROTOBUF, libraries=PROTOBUF_LIB, forbidden=IMPURE_HEADERS),
    # A build tool, linked into nothing.
    "core/wire/generator": Layer(headers=PROTOBUF, libraries=PROTOBUF_LIB),
    "core/journal": Layer(pawl=("core/base", "core/raft", "core/wire"), forbidden=IMPURE_HEADERS),
    "core/identity": Layer(pawl=("core/base", "core/birth", "core/raft", "core/node", "core/wire"), forbidden=IMPURE_HEADERS),
    "core/recovery": Layer(pawl=("core/base", "core/raft", "core/machine", "core/node", "core/wire"), forbidden=IMPURE_HEADERS),
    # The simulator serves any system; pawl is one of them, in a folder of its own.
    "sim/pawl": Layer(
        pawl=CORE + ("sim", "checker"),
        headers=("boost/context/",) + PROTOBUF + FMT + COMMAND_LINE,
        libraries=(r"Boost::(context|headers|boost)",) + PROTOBUF_LIB + FMT_LIB + COMMAND_LINE_LIB + THREADS_LIB,
        system=True,
        forbidden=UNORDERED_HEADERS,
    ),
    "sim/main": Layer(pawl=("core/base", "sim", "sim/programs", "sim/pawl"), system=True, forbidden=UNORDERED_HEADERS),
    "sim/linux": Layer(
        pawl=("core/base", "core/unicode", "sim"),
        headers=FMT,
        libraries=FMT_LIB + (r"PkgConfig::seccomp", r"PkgConfig::capstone", r"PkgConfig::libdw"),
        system=True,
        forbidden=UNORDERED_HEADERS,
    ),
    "sim/programs": Layer(
        pawl=("core/base", "core/unicode", "sim", "sim/linux", "checker"),
        headers=("boost/algorithm/", "boost/beast/", "boost/crc.hpp", "openssl/") + PROTOBUF + FMT + JSON,
        libraries=FMT_LIB + JSON_LIB + PROTOBUF_LIB + (r"Boost::headers", r"OpenSSL::Crypto",
                                                       r"PkgConfig::request_codecs"),
        system=True,
        forbidden=UNORDERED_HEADERS,
    ),
    "sim": Layer(
        pawl=("core/base", "core/unicode", "checker"),
        headers=("boost/context/",) + PROTOBUF + FMT + COMMAND_LINE + JSON,
        libraries=(r"Boost::(context|headers|boost)",) + PROTOBUF_LIB + FMT_LIB + COMMAND_LINE_LIB + JSON_LIB
        + THREADS_LIB,
        system=True,
        forbidden=UNORDERED_HEADERS,
    ),
    "real": Layer(
        pawl=CORE,
        headers=REAL_HEADERS + PROTOBUF + FMT + COMMAND_LINE + JSON,
        libraries=REAL_LIBS + PROTOBUF_LIB + FMT_LIB + COMMAND_LINE_LIB + JSON_LIB + THREADS_LIB,
        system=True,
    ),
    "checker": Layer(
        pawl=("core/unicode",),
        headers=FMT + COMMAND_LINE + JSON,
        libraries=FMT_LIB + COMMAND_LINE_LIB + JSON_LIB + THREADS_LIB,
        system=True,
    ),
    "bench": Layer(
        pawl=EVERYTHING,
        headers=REAL_HEADERS + PROTOBUF + FMT + COMMAND_LINE + JSON + ("benchmark/",),
        libraries=REAL_LIBS + PROTOBUF_LIB + FMT_LIB + COMMAND_LINE_LIB + JSON_LIB + THREADS_LIB
        + (r"benchmark::benchmark(_main)?",),
        system=True,
    ),
    # Other people's systems: they know what is installed, and nothing of pawl itself.
    "tests/package": Layer(pawl=("core/base", "core/clock", "sim", "checker"), headers=FMT),
    "tests": Layer(
        pawl=EVERYTHING + ("tests", "sim/linux", "sim/programs"),
        headers=REAL_HEADERS + PROTOBUF + FMT + COMMAND_LINE + JSON + TESTING,
        libraries=REAL_LIBS + PROTOBUF_LIB + FMT_LIB + COMMAND_LINE_LIB + JSON_LIB + THREADS_LIB
        + (r"GTest::\w+", r"rapidcheck(_gtest|_gmock)?"),
        system=True,
    ),
}


def layer_of(path):
    """The key in LAYERS of the folder that `path`, relative to the root, lies in; None outside all of them."""
    parts = pathlib.PurePosixPath(path).parts
    for length in (3, 2, 1):
        key = "/".join(parts[:length])
        if key in LAYERS:
            return key
    return None


def sim_level_of(path):
    """The place in SIM_STACK of the folder of a file in layer `sim`; None if the folder is not listed."""
    folder = pathlib.PurePosixPath(path).parts[1]
    folder = "scenario" if folder == "scenario.pb.h" else folder
    return SIM_STACK.index(folder) if folder in SIM_STACK else None


def library_allowed(layer, library):
    """True if `layer` may link the outside `library`."""
    return any(re.fullmatch(pattern, library) for pattern in LAYERS[layer].libraries)
