# Finds cpp-httplib as Debian 12 ships it: a header, and a library with all optional features. Only
# the node program and the tests use it. It is never installed.
#
# Defines the target understudy::httplib.

find_path(UNDERSTUDY_HTTPLIB_INCLUDE_DIR httplib.h)
find_library(UNDERSTUDY_HTTPLIB_LIBRARY cpp-httplib)
mark_as_advanced(UNDERSTUDY_HTTPLIB_INCLUDE_DIR UNDERSTUDY_HTTPLIB_LIBRARY)

set(_good FALSE)
if(UNDERSTUDY_HTTPLIB_INCLUDE_DIR)
  file(STRINGS "${UNDERSTUDY_HTTPLIB_INCLUDE_DIR}/httplib.h" _line
    REGEX "^#define CPPHTTPLIB_VERSION " LIMIT_COUNT 1)
  string(REGEX MATCH "[0-9.]+" UnderstudyHttplib_VERSION "${_line}")
  if(UnderstudyHttplib_VERSION VERSION_LESS 0.15) # 0.15 changed the signatures
    set(_good TRUE)
  endif()
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(UnderstudyHttplib
  REQUIRED_VARS UNDERSTUDY_HTTPLIB_LIBRARY UNDERSTUDY_HTTPLIB_INCLUDE_DIR _good
  VERSION_VAR UnderstudyHttplib_VERSION
  REASON_FAILURE_MESSAGE "cpp-httplib before 0.15 is missing (Debian 12: libcpp-httplib-dev)")

if(UnderstudyHttplib_FOUND AND NOT TARGET understudy::httplib)
  add_library(understudy::httplib INTERFACE IMPORTED)
  target_include_directories(understudy::httplib INTERFACE "${UNDERSTUDY_HTTPLIB_INCLUDE_DIR}")
  target_link_libraries(understudy::httplib INTERFACE "${UNDERSTUDY_HTTPLIB_LIBRARY}")
  # These macros change class layouts, so they must match the library's build.
  target_compile_definitions(understudy::httplib INTERFACE
    CPPHTTPLIB_OPENSSL_SUPPORT CPPHTTPLIB_ZLIB_SUPPORT CPPHTTPLIB_BROTLI_SUPPORT)
endif()
