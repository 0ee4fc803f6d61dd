# Links the node program with jemalloc, so that it returns the memory of deleted keys. The program
# needs no header of jemalloc, so the runtime package is enough.

find_library(UNDERSTUDY_JEMALLOC_LIBRARY NAMES jemalloc libjemalloc.so.2)
mark_as_advanced(UNDERSTUDY_JEMALLOC_LIBRARY)
if(UNDERSTUDY_JEMALLOC_LIBRARY AND NOT UNDERSTUDY_SANITIZE) # sanitizers replace malloc themselves
  add_library(node_allocator OBJECT "${CMAKE_CURRENT_LIST_DIR}/allocator.cpp")
  target_link_libraries(node_allocator INTERFACE "${UNDERSTUDY_JEMALLOC_LIBRARY}")
  target_link_libraries(node PRIVATE node_allocator)
else()
  message(STATUS "node keeps the memory of deleted keys, because it is built without jemalloc")
endif()
