# Tests what the headers include.

# The headers that any number of files may include.
set(understudy_inline_headers ${understudy_pure_headers} ${understudy_caf_headers})
list(FILTER understudy_inline_headers EXCLUDE REGEX "^understudy/engine")
set(understudy_every_header "${CMAKE_CURRENT_BINARY_DIR}/odr/every_header.hpp")
# The public headers come first, as in a program. They include their definitions at their ends.
set(public ${understudy_inline_headers})
list(FILTER public EXCLUDE REGEX "/detail/")
understudy_include_all("${understudy_every_header}" ${public} ${understudy_inline_headers})

add_subdirectory(style/alone EXCLUDE_FROM_ALL)

# Checks at build time that the pure modules include no header of CAF. CAF is on the compiler's
# default search path, so a stub with an error hides each of its headers.
if(UNDERSTUDY_CAF)
  set(stubs "${CMAKE_CURRENT_BINARY_DIR}/caf_hidden")
  foreach(dir IN LISTS UnderstudyCAF_INCLUDE_DIRS)
    understudy_glob(caf_headers "${dir}" RECURSE caf/*.hpp)
    foreach(header IN LISTS caf_headers)
      file(CONFIGURE OUTPUT "${stubs}/${header}"
        CONTENT "#error \"a module without CAF includes ${header}\"\n" @ONLY)
    endforeach()
  endforeach()
  understudy_include_all("${stubs}/pure_headers.cpp" ${understudy_pure_headers})
  add_library(understudy_caf_hidden OBJECT "${stubs}/pure_headers.cpp")
  target_include_directories(understudy_caf_hidden BEFORE PRIVATE "${stubs}")
  target_link_libraries(understudy_caf_hidden PRIVATE understudy_dev understudy::pure)
  target_compile_definitions(understudy_caf_hidden PRIVATE UNDERSTUDY_COMPILED)
  target_compile_options(understudy_caf_hidden PRIVATE -E # preprocessing finds these errors
    $<$<CXX_COMPILER_ID:Clang>:-Qunused-arguments>) # for the -c of CMake
  add_dependencies(stage_modules understudy_caf_hidden)
endif()

# Without the compiled library, node_body.hpp includes its definitions, which need the supervisor.
# So no header that the supervisor includes may include node_body.hpp.
if(UNDERSTUDY_CAF)
  list(TRANSFORM UnderstudyCAF_INCLUDE_DIRS PREPEND -I OUTPUT_VARIABLE caf_flags)
  understudy_test(headers.no_cycle "${CMAKE_CXX_COMPILER}" -std=c++23 -x c++ -MM ${caf_flags}
    "-I${PROJECT_SOURCE_DIR}/include"
    "${PROJECT_SOURCE_DIR}/include/understudy/detail/runtime/actors/node_actors.hpp")
  set_tests_properties(headers.no_cycle PROPERTIES FAIL_REGULAR_EXPRESSION "node_body")

  understudy_test(headers.light_service "${CMAKE_CXX_COMPILER}" -std=c++23 -x c++ -M
    ${caf_flags} -DUNDERSTUDY_COMPILED "-I${PROJECT_SOURCE_DIR}/include"
    "${PROJECT_SOURCE_DIR}/include/understudy/service.hpp")
  set_tests_properties(headers.light_service PROPERTIES
    FAIL_REGULAR_EXPRESSION "/boost/;/nlohmann/;/toml[.]hpp")

  foreach(name IN ITEMS actors routes)
    understudy_test(headers.light_${name} "${CMAKE_CXX_COMPILER}" -std=c++23 -x c++ -M
      ${caf_flags} -DUNDERSTUDY_COMPILED "-I${PROJECT_SOURCE_DIR}/include"
      "${PROJECT_SOURCE_DIR}/include/understudy/${name}.hpp")
    # clang also lists the file that `__has_include` finds, which is CAF's inspector_access.hpp.
    set_tests_properties(headers.light_${name} PROPERTIES
      FAIL_REGULAR_EXPRESSION "/caf/(config|fwd)[.]hpp;/boost/;/nlohmann/;/openssl/;/toml[.]hpp")
  endforeach()

  # The names of unused structures would collide with a program's own names.
  understudy_test(headers.service_without_structures "${CMAKE_CXX_COMPILER}" -std=c++23
    -x c++ -MM ${caf_flags} "-I${PROJECT_SOURCE_DIR}/include"
    "${PROJECT_SOURCE_DIR}/include/understudy/service.hpp")
  set_tests_properties(headers.service_without_structures PROPERTIES
    FAIL_REGULAR_EXPRESSION "understudy/structures/")
endif()
