# Finds cpp-httplib: the single header of its authors, or Debian's header with a library. Only the
# demo, the benchmarks and the tests use it. It is never installed.
#
# Defines the target understudy::httplib.

find_path(UNDERSTUDY_HTTPLIB_INCLUDE_DIR httplib.h)
mark_as_advanced(UNDERSTUDY_HTTPLIB_INCLUDE_DIR UNDERSTUDY_HTTPLIB_LIBRARY)

set(_library "")
if(UNDERSTUDY_HTTPLIB_INCLUDE_DIR)
  set(_header "${UNDERSTUDY_HTTPLIB_INCLUDE_DIR}/httplib.h")
  file(STRINGS "${_header}" _line REGEX "^#define CPPHTTPLIB_VERSION " LIMIT_COUNT 1)
  string(REGEX MATCH "[0-9.]+" UnderstudyHttplib_VERSION "${_line}")
  file(STRINGS "${_header}" _definition REGEX "^inline Server::~Server" LIMIT_COUNT 1)
  if(NOT _definition)
    find_library(UNDERSTUDY_HTTPLIB_LIBRARY cpp-httplib)
    set(_library UNDERSTUDY_HTTPLIB_LIBRARY)
  endif()
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(UnderstudyHttplib
  REQUIRED_VARS UNDERSTUDY_HTTPLIB_INCLUDE_DIR ${_library}
  VERSION_VAR UnderstudyHttplib_VERSION
  REASON_FAILURE_MESSAGE "cpp-httplib is missing (Debian: libcpp-httplib-dev)")

if(UnderstudyHttplib_FOUND AND NOT TARGET understudy::httplib)
  add_library(understudy::httplib INTERFACE IMPORTED)
  target_include_directories(understudy::httplib INTERFACE "${UNDERSTUDY_HTTPLIB_INCLUDE_DIR}")
  target_link_libraries(understudy::httplib INTERFACE ${${_library}} OpenSSL::SSL OpenSSL::Crypto)
  # This macro changes class layouts, so it must match the library's build.
  target_compile_definitions(understudy::httplib INTERFACE CPPHTTPLIB_OPENSSL_SUPPORT)
endif()
