# demo_engine: the parts of the engine that the demo needs. A newcomer waits for this build. So it
# optimizes less than the archives, and has two files, of which the first takes as long as the
# second and the demo's own file together.

set(_engine "${PROJECT_BINARY_DIR}/engine")
file(STRINGS "${_engine}/actors.cpp" _actors)
file(STRINGS "${_engine}/pure.cpp" _pure)
set(_start ${_actors})
set(_support ${_actors} ${_pure})
list(FILTER _start INCLUDE REGEX "/start[.]ipp")
list(FILTER _support EXCLUDE REGEX "/(start|parts)[.]ipp") # the demo's nodes have no parts

add_library(demo_engine OBJECT)
foreach(_unit IN ITEMS start support)
  list(JOIN _${_unit} "\n" _includes)
  file(CONFIGURE OUTPUT "${_engine}/demo_${_unit}.cpp" CONTENT "${_includes}\n" @ONLY)
  target_sources(demo_engine PRIVATE "${_engine}/demo_${_unit}.cpp")
endforeach()
target_link_libraries(demo_engine PUBLIC understudy::understudy understudy_dev)
target_compile_definitions(demo_engine PUBLIC UNDERSTUDY_COMPILED)
target_compile_options(demo_engine PUBLIC -O1)
