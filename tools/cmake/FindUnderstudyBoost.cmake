# Finds the headers of Boost.Beast and Asio. Only the component `service` and the programs use them.
#
# Defines the target understudy::boost.

# The application's choice comes first: its target, or the variables of find_package(Boost).
if(Boost_DIR AND NOT TARGET Boost::headers)
  find_package(Boost CONFIG QUIET)
endif()
set(_chosen "")
if(TARGET Boost::headers)
  get_target_property(_chosen Boost::headers INTERFACE_INCLUDE_DIRECTORIES)
endif()
find_path(UNDERSTUDY_BOOST_INCLUDE_DIR boost/beast/version.hpp NO_DEFAULT_PATH PATH_SUFFIXES include
  HINTS ${_chosen} ${Boost_INCLUDE_DIRS} ${Boost_INCLUDE_DIR} ${BOOST_INCLUDEDIR} ${Boost_ROOT}
    ${BOOST_ROOT} ENV BOOST_INCLUDEDIR ENV Boost_ROOT ENV BOOST_ROOT)
find_path(UNDERSTUDY_BOOST_INCLUDE_DIR boost/beast/version.hpp)
mark_as_advanced(UNDERSTUDY_BOOST_INCLUDE_DIR)

if(UNDERSTUDY_BOOST_INCLUDE_DIR)
  file(STRINGS "${UNDERSTUDY_BOOST_INCLUDE_DIR}/boost/version.hpp" _line
    REGEX "^#define BOOST_LIB_VERSION " LIMIT_COUNT 1)
  string(REGEX REPLACE ".*\"([0-9]+)_([0-9]+).*" "\\1.\\2" UnderstudyBoost_VERSION "${_line}")
endif()
if(NOT UnderstudyBoost_FIND_VERSION)
  set(UnderstudyBoost_FIND_VERSION 1.74)
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(UnderstudyBoost
  REQUIRED_VARS UNDERSTUDY_BOOST_INCLUDE_DIR
  VERSION_VAR UnderstudyBoost_VERSION
  REASON_FAILURE_MESSAGE "Boost 1.74 or later is missing (Debian: libboost-dev)")

if(UnderstudyBoost_FOUND AND NOT TARGET understudy::boost)
  add_library(understudy::boost INTERFACE IMPORTED)
  target_include_directories(understudy::boost INTERFACE "${UNDERSTUDY_BOOST_INCLUDE_DIR}")
  target_link_libraries(understudy::boost INTERFACE OpenSSL::SSL OpenSSL::Crypto)
endif()
