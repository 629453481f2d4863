# Run by CPack before it packs the staged tree: adds the files that only the .deb has.

set(root ${CPACK_TEMPORARY_DIRECTORY})
function(stage source destination)
  configure_file(${CMAKE_CURRENT_LIST_DIR}/${source} ${root}/${destination} COPYONLY NO_SOURCE_PERMISSIONS)
endfunction()
stage(../pawld.conf etc/pawl/pawld.conf)
stage(../pawld.service usr/lib/systemd/system/pawld.service)
stage(../backup.conf etc/pawl/backup.conf)
stage(../pawl-backup.service usr/lib/systemd/system/pawl-backup.service)
stage(lintian-overrides usr/share/lintian/overrides/pawl)

# Honors SOURCE_DATE_EPOCH.
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
set(changelog ${root}/usr/share/doc/pawl/changelog)
file(WRITE ${changelog} "pawl (${CPACK_PACKAGE_VERSION}) unstable; urgency=medium

  * Read CHANGELOG.md and docs/upgrade.md before upgrading a cluster.

 -- ${CPACK_PACKAGE_CONTACT}  ${date}
")

file(GLOB man_pages ${root}/usr/share/man/man1/*.1)
execute_process(COMMAND gzip -9n ${changelog} ${man_pages} COMMAND_ERROR_IS_FATAL ANY)
# The builder's umask must not decide the modes.
execute_process(COMMAND chmod -R u=rwX,go=rX ${root} COMMAND_ERROR_IS_FATAL ANY)
