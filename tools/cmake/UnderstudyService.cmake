# Provides run_service and the admin port, if Boost and nlohmann/json are installed:
#
#   understudy::service           headers only
#   understudy::compiled_service  with the engine in static libraries
#
# understudy::http and understudy::compiled_http are their parts without CAF.

find_package(nlohmann_json QUIET)
find_package(UnderstudyBoost QUIET)
if(NOT nlohmann_json_FOUND OR NOT UnderstudyBoost_FOUND)
  message(STATUS "understudy::service is left out, because it needs Boost and nlohmann/json")
  return()
endif()

# understudy_add_kind(<kind> <compiled libraries> <header libraries>...)
function(understudy_add_kind kind compiled)
  add_library(understudy_${kind} INTERFACE)
  list(TRANSFORM understudy_${kind}_headers PREPEND include/ OUTPUT_VARIABLE files)
  target_sources(understudy_${kind} INTERFACE FILE_SET HEADERS BASE_DIRS include FILES ${files})
  target_link_libraries(understudy_${kind} INTERFACE ${ARGN})
  understudy_compile(understudy_compiled_${kind} ${kind} "${understudy_${kind}_headers}"
    "understudy_${kind};${compiled}")
  set_target_properties(understudy_compiled_${kind} PROPERTIES OUTPUT_NAME understudy_${kind})
  foreach(name IN ITEMS ${kind} compiled_${kind})
    add_library(understudy::${name} ALIAS understudy_${name})
    set_target_properties(understudy_${name} PROPERTIES EXPORT_NAME ${name})
  endforeach()
endfunction()

understudy_add_kind(http understudy_compiled_pure
  understudy_pure understudy::boost nlohmann_json::nlohmann_json)
# Only this archive has code of Boost. objcopy cannot rename the symbols of code for LTO.
target_compile_options(understudy_compiled_http PRIVATE -fno-lto)
add_custom_command(TARGET understudy_compiled_http POST_BUILD VERBATIM
  COMMAND sh "${CMAKE_CURRENT_LIST_DIR}/hide_boost" "${CMAKE_NM}" "${CMAKE_OBJCOPY}"
    $<TARGET_FILE:understudy_compiled_http>)
if(UNDERSTUDY_CAF)
  understudy_add_kind(service "understudy_compiled_http;understudy_compiled"
    understudy understudy_http)
endif()
