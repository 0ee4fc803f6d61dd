# Provides the headers of understudy::understudy and understudy::pure with the engine in static
# libraries, so that an application's files compile in seconds:
#
#   understudy::compiled          for applications
#   understudy::compiled_pure     the part of it that needs no CAF
#   understudy::compiled_testing  the simulator, for tests of state machines
#
# The *.ipp files of a library form one source file, because common headers take much of the compile
# time. Only the transport, the leases, named actors, json, admin and each file in a folder
# compiled/ are separate, so that programs link only what they use.

function(understudy_compile target name headers library)
  set(units "")
  foreach(header IN LISTS headers)
    if(header MATCHES "[.]ipp$")
      set(unit ${name})
      set(room "${understudy_room_of_${header}}")
      if(header MATCHES "/compiled/(.*)[.]ipp")
        set(unit ${CMAKE_MATCH_1})
      elseif(room MATCHES "^runtime/(transport|command_line)$")
        set(unit transport)
      elseif(room MATCHES "^named|leases$|json$|admin$")
        set(unit ${CMAKE_MATCH_0})
      endif()
      list(APPEND units ${unit})
      string(APPEND engine_of_${unit} "#include <${header}>\n")
    endif()
  endforeach()
  list(REMOVE_DUPLICATES units)
  set(sources "")
  foreach(unit IN LISTS units)
    set(source "${PROJECT_BINARY_DIR}/engine/${unit}.cpp")
    file(CONFIGURE OUTPUT "${source}" CONTENT "${engine_of_${unit}}" @ONLY)
    list(APPEND sources "${source}")
  endforeach()
  add_library(${target} STATIC ${sources})
  target_link_libraries(${target} PUBLIC ${library})
  target_compile_definitions(${target} PUBLIC UNDERSTUDY_COMPILED)
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  set_target_properties(${target} PROPERTIES UNDERSTUDY_HEADERS "${headers}")
  if(NOT PROJECT_IS_TOP_LEVEL)
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endfunction()

set(_testing_headers ${understudy_pure_headers})
set(_pure_headers ${understudy_pure_headers})
list(FILTER _testing_headers INCLUDE REGEX "^understudy/(detail/)?testing/")
list(FILTER _pure_headers EXCLUDE REGEX "^understudy/(detail/)?testing/")
understudy_compile(understudy_compiled_pure pure "${_pure_headers}" understudy_pure)
add_library(understudy::compiled_pure ALIAS understudy_compiled_pure)
set_target_properties(understudy_compiled_pure PROPERTIES
  EXPORT_NAME compiled_pure OUTPUT_NAME understudy_pure)
understudy_compile(understudy_compiled_testing testing "${_testing_headers}"
  understudy_compiled_pure)
add_library(understudy::compiled_testing ALIAS understudy_compiled_testing)
set_target_properties(understudy_compiled_testing PROPERTIES
  EXPORT_NAME compiled_testing OUTPUT_NAME understudy_testing)
if(UNDERSTUDY_CAF)
  understudy_compile(understudy_compiled actors "${understudy_caf_headers}" understudy)
  add_library(understudy::compiled ALIAS understudy_compiled)
  set_target_properties(understudy_compiled PROPERTIES
    EXPORT_NAME compiled OUTPUT_NAME understudy)
  target_link_libraries(understudy_compiled PUBLIC understudy_compiled_pure)
endif()
