# Installs the programs and their data, and describes the .deb. package.cmake installs the libraries.

find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(deploy ${CMAKE_SOURCE_DIR}/real/deploy)
set(completions share/bash-completion/completions)
foreach(program pawld pawl pawl-sim pawl-check)
  if(TARGET ${program})
    # Optional, so that a user of the libraries need not build the programs.
    install(TARGETS ${program} RUNTIME DESTINATION bin OPTIONAL)
    install(FILES real/deploy/completion.bash DESTINATION ${completions} RENAME ${program})
    set(man_page ${CMAKE_BINARY_DIR}/${program}.1)
    install(CODE "if(EXISTS \"$<TARGET_FILE:${program}>\")
      file(REMOVE \"${man_page}\") # It belongs to root after `sudo cmake --install`.
      execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND \"${Python3_EXECUTABLE}\" \"${deploy}/man_page.py\"
                      \"$<TARGET_FILE:${program}>\" \"${man_page}\")
    endif()")
    install(FILES ${man_page} DESTINATION share/man/man1 OPTIONAL)
  endif()
endforeach()
if(TARGET pawl)
  install(FILES real/deploy/completion.zsh DESTINATION share/zsh/vendor-completions RENAME _pawl)
  install(FILES real/deploy/completion.fish DESTINATION share/fish/vendor_completions.d RENAME pawl.fish)
endif()

# The import paths of the .proto files start at share/pawl.
install(DIRECTORY core/wire DESTINATION share/pawl/core FILES_MATCHING PATTERN "*.proto")
include(${CMAKE_CURRENT_LIST_DIR}/java_protos.cmake)
install(FILES sim/pawl/scenario.proto DESTINATION share/pawl/sim/pawl)
install(DIRECTORY scenarios DESTINATION share/pawl PATTERN regressions EXCLUDE)
file(GLOB examples CONFIGURE_DEPENDS tests/package/*/CMakeLists.txt)
list(TRANSFORM examples REPLACE "/CMakeLists.txt$" "")
install(DIRECTORY ${examples} DESTINATION share/pawl/examples)
install(DIRECTORY sim/examples/ DESTINATION share/pawl/examples USE_SOURCE_PERMISSIONS
        PATTERN __pycache__ EXCLUDE REGEX "/sim/examples/+clients$" EXCLUDE)
install(DIRECTORY sim/programs/clients/shipped/ DESTINATION share/pawl/examples/clients USE_SOURCE_PERMISSIONS
        PATTERN __pycache__ EXCLUDE PATTERN CMakeLists.txt EXCLUDE)
install(DIRECTORY ${deploy} DESTINATION share/pawl
        REGEX "/real/deploy/(debian|Containerfile|completion[.][a-z]+|[^/]*[.]py|[^/]*test.ya?ml)$" EXCLUDE)
install(DIRECTORY docs DESTINATION share/doc/pawl)
install(FILES README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md DESTINATION share/doc/pawl)
install(FILES LICENSE DESTINATION share/doc/pawl RENAME copyright)
# Last, because it looks for the installed files.
install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND \"${Python3_EXECUTABLE}\" \"${deploy}/manual_links.py\"
              \"${CMAKE_SOURCE_DIR}\" \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}\")")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR})
set(CPACK_PACKAGE_CONTACT "The pawl project <maintainers@pawl.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "coordination service, deterministic simulator and history checker")
set(CPACK_PACKAGE_DESCRIPTION "pawl serves gap-free sequences, locks with fencing tokens and a key/value
store, replicated by Raft. The systemd service is installed but not started.")
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "bash-completion, cmake, libboost-context-dev, libfmt-dev, libgrpc++-dev, libprotobuf-dev")
set(CPACK_DEBIAN_PACKAGE_DEPENDS "adduser, procps")
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY ">=")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA conffiles postinst postrm prerm triggers)
list(TRANSFORM CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA PREPEND ${deploy}/debian/)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_PRE_BUILD_SCRIPTS ${deploy}/debian/stage.cmake)
include(CPack)
