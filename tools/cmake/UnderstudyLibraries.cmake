# Finds the libraries that understudy needs. The installed package uses this file too.

# understudy_find(<Debian package> <package> [<version>]) finds a package. If it is missing, the
# text in `understudy_missing` gets a line, so that one message can name all missing libraries.
macro(understudy_find debian package)
  find_package(${package} ${ARGN} QUIET)
  if(NOT ${package}_FOUND)
    string(REGEX REPLACE "^Understudy" "" _understudy_name "${package} ${ARGN}")
    string(STRIP "${_understudy_name}" _understudy_name)
    string(APPEND understudy_missing "\n  ${_understudy_name} (Debian: ${debian})")
  endif()
endmacro()

# Finds the libraries of the modules without CAF, and begins the text in `understudy_missing`.
macro(understudy_find_basics)
  set(understudy_missing "")
  understudy_find(libc6-dev Threads)
  understudy_find(libcereal-dev cereal 1.3)
  understudy_find(libxxhash-dev UnderstudyXxhash)
  understudy_find(libssl-dev OpenSSL 3.0)
endmacro()
