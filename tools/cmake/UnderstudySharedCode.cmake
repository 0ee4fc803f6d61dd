# Compiles the code of common headers once for all tests and examples.
#
# A file spends most of its compile time on the inline functions and templates of its headers. clang
# can precompile headers together with their machine code (-fpch-codegen). One library then holds
# that code, and other files only call it. The presets gcc and release compile each file completely,
# as users do.

# CMake marks precompiled headers as those of the system, for which clang maps no counter to a line.
if(CMAKE_CXX_FLAGS MATCHES -fcoverage-mapping)
  set(CMAKE_PCH_PROLOGUE "")
endif()

# understudy_share_code(<library> <header>...) precompiles the headers. The first source file of the
# library receives their code. That file may be optimized, although the headers' users are not.
function(understudy_share_code library)
  if(NOT UNDERSTUDY_SHARE_CODE OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    return()
  endif()
  list(TRANSFORM ARGN REPLACE ".+" "<\\0>" OUTPUT_VARIABLE headers)
  # Two unused inline constructors need symbols that libstdc++ and CAF 1.x do not export. Weak
  # references let the archives link with any options, also into a shared library.
  set(weak "${PROJECT_BINARY_DIR}/shared/unexported.hpp")
  file(CONFIGURE OUTPUT "${weak}" CONTENT [[
asm(".weak _ZNSt10filesystem7__cxx114path5_List4typeENS1_5_TypeE");
asm(".weak _ZTVN3caf6detail17stream_bridge_subE");
]])
  target_precompile_headers(${library} PRIVATE "${weak}" ${headers})
  target_compile_options(${library} PRIVATE -fPIC -fpch-codegen)
  understudy_first_source_options(${library}
    -Xclang -building-pch-with-obj -Xclang -fno-validate-pch)
  target_link_options(${library} INTERFACE LINKER:--gc-sections) # most of that code is unused
  if(UNDERSTUDY_HAS_MOLD) # GNU ld needs ten seconds for these archives, in each edit of a service
    target_link_options(${library} INTERFACE
      $<$<VERSION_GREATER_EQUAL:$<CXX_COMPILER_VERSION>,12.1>:-fuse-ld=mold>)
  endif()
  set_target_properties(${library} PROPERTIES CXX_COMPILER_LAUNCHER "") # they defeat ccache
endfunction()

# understudy_shared_headers(<library> <header>...) makes a library with only the code of headers.
function(understudy_shared_headers library)
  file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/shared/${library}.cpp" CONTENT "")
  add_library(${library} STATIC EXCLUDE_FROM_ALL "${PROJECT_BINARY_DIR}/shared/${library}.cpp")
  target_link_libraries(${library} PRIVATE understudy_dev)
  understudy_share_code(${library} ${ARGN})
endfunction()

# understudy_reuse_code(<target> <library>) links a library, and uses any code that it shares.
function(understudy_reuse_code target library)
  target_link_libraries(${target} PRIVATE ${library})
  get_target_property(headers ${library} PRECOMPILE_HEADERS)
  if(headers)
    target_precompile_headers(${target} REUSE_FROM ${library})
    target_compile_options(${target} PRIVATE -fPIC)
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
  endif()
endfunction()

# understudy_first_source_options(<library> <option>...) adds options for its first source file.
function(understudy_first_source_options library)
  get_target_property(sources ${library} SOURCES)
  list(GET sources 0 first)
  set_property(SOURCE "${first}" TARGET_DIRECTORY ${library}
    APPEND PROPERTY COMPILE_OPTIONS ${ARGN})
endfunction()
