# Installs the programs and their data, and describes the .deb. package.cmake installs the libraries.

set(completions share/bash-completion/completions)
foreach(program pawld pawl pawl-sim pawl-check)
  if(TARGET ${program})
    # Optional, so that a user of the libraries need not build the programs.
    install(TARGETS ${program} RUNTIME DESTINATION bin OPTIONAL)
    install(FILES real/deploy/completion.bash DESTINATION ${completions} RENAME ${program})
  endif()
endforeach()

# The import paths of the .proto files start at share/pawl.
install(DIRECTORY core/wire DESTINATION share/pawl/core FILES_MATCHING PATTERN "*.proto")
install(FILES sim/pawl/scenario.proto DESTINATION share/pawl/sim/pawl)
install(DIRECTORY scenarios DESTINATION share/pawl PATTERN regressions EXCLUDE)
file(GLOB examples CONFIGURE_DEPENDS tests/package/*/CMakeLists.txt)
list(TRANSFORM examples REPLACE "/CMakeLists.txt$" "")
install(DIRECTORY ${examples} DESTINATION share/pawl/examples)
install(DIRECTORY docs DESTINATION share/doc/pawl)
install(FILES README.md DESTINATION share/doc/pawl)
install(FILES LICENSE DESTINATION share/doc/pawl RENAME copyright)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR})
set(CPACK_PACKAGE_CONTACT "The pawl project")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "coordination service, deterministic simulator and history checker")
set(CPACK_PACKAGE_DESCRIPTION "pawl serves gap-free sequences and locks with fencing tokens, replicated by Raft.")
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "bash-completion, cmake, libboost-context-dev, libfmt-dev, libprotobuf-dev")
include(CPack)
