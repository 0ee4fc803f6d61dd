# Speeds up our own builds. Only top-level builds use it, so a user's project keeps its settings.

set(CMAKE_CXX_EXTENSIONS OFF)

find_program(UNDERSTUDY_CCACHE ccache)
mark_as_advanced(UNDERSTUDY_CCACHE)
if(NOT UNDERSTUDY_CCACHE) # ends the search, because a later launcher would compile everything again
  set_property(CACHE UNDERSTUDY_CCACHE PROPERTY VALUE OFF)
endif()
if(UNDERSTUDY_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER "${UNDERSTUDY_CCACHE}")
endif()

include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold UNDERSTUDY_HAS_MOLD)
if(UNDERSTUDY_HAS_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# The garbage collector of g++ takes a fifth of the compile time and saves a third of the memory.
# With enough memory per core, it starts only at 4 GB (the parameter is in KiB).
cmake_host_system_information(RESULT _memory QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT _cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR _memory_of_core "${_memory} / ${_cores}")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND _memory_of_core GREATER 6000)
  add_compile_options(--param=ggc-min-heapsize=4000000)
endif()
