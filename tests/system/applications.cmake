# Runs the examples of services and extensions, and compiles mistakes and the code of the manual.

understudy_glob(examples "${PROJECT_SOURCE_DIR}/examples" services/*.cpp extending/*.cpp)
# These need a cluster.
list(REMOVE_ITEM examples services/bank.cpp services/chat.cpp services/job_service.cpp)
foreach(example IN LISTS examples)
  cmake_path(GET example STEM name)
  if(TARGET ${name})
    understudy_example_test(example ${name} ${name})
  endif()
endforeach()

# Each of tests/docs/compile_fail/*.cpp must fail to compile, with the error in its first line.
understudy_glob(misuses "${tests}" docs/compile_fail/*.cpp)
if(UnderstudyCAF_VERSION VERSION_LESS 1) # it needs no ids for messages
  list(FILTER misuses EXCLUDE REGEX "/kind_without_ids[.]cpp$")
endif()
foreach(misuse IN LISTS misuses)
  cmake_path(GET misuse STEM name)
  understudy_test(compile_fail.${name} "${CMAKE_COMMAND}"
    "-DSOURCE=${tests}/${misuse}" "-DCOMPILER=${CMAKE_CXX_COMPILER}"
    "-DINCLUDES=${PROJECT_SOURCE_DIR}/include;${UnderstudyCAF_INCLUDE_DIRS}"
    -P "${tests}/docs/compile_fail/check.cmake")
endforeach()

# The C++ in the manual comes from the examples and from these files. tests/style/docs checks that.
if(UNDERSTUDY_CAF)
  understudy_glob(shown . ../docs/*.cpp)
  set(printers "")
  foreach(name IN ITEMS combining locks ordered_jobs structures)
    list(FILTER shown EXCLUDE REGEX "/${name}[.]cpp$")
    add_executable(guide_${name} ../docs/${name}.cpp)
    understudy_program(guide_${name} understudy_public_code)
    list(APPEND printers $<TARGET_FILE:guide_${name}>)
  endforeach()
  list(FILTER shown EXCLUDE REGEX "/own_type_ids[.]cpp$")
  if(TARGET understudy::compiled_service AND UnderstudyCAF_VERSION VERSION_GREATER_EQUAL 1)
    add_executable(own_type_ids ../docs/own_type_ids.cpp)
    understudy_program(own_type_ids understudy_public_code)
    target_link_libraries(own_type_ids PRIVATE understudy::compiled_service)
    understudy_test(docs.own_type_ids own_type_ids --name shop --found --in-memory)
  endif()
  list(FILTER shown EXCLUDE REGEX "/typed_actor[.]cpp$")
  if(TARGET CAF::test AND UnderstudyCAF_VERSION VERSION_GREATER_EQUAL 1)
    add_executable(typed_actor ../docs/typed_actor.cpp)
    understudy_program(typed_actor understudy_public_code)
    target_link_libraries(typed_actor PRIVATE CAF::test)
    understudy_test(docs.typed_actor typed_actor)
  endif()
  add_library(shown_on_pages OBJECT ${shown})
  understudy_program(shown_on_pages understudy_public_code)
  set_target_properties(shown_on_pages PROPERTIES
    CXX_COMPILER_LAUNCHER "${PROJECT_SOURCE_DIR}/tools/cmake/only_look")
  add_dependencies(stage_manual shown_on_pages)
endif()

understudy_test(docs.signatures "${tests}/docs/signatures")
if(TARGET understudy::service)
  list(TRANSFORM UnderstudyCAF_INCLUDE_DIRS PREPEND -I OUTPUT_VARIABLE caf_flags)
  understudy_test(docs.readme_compiles
    "${tests}/docs/readme_compiles" "${CMAKE_CXX_COMPILER}" ${caf_flags})
endif()
if(TARGET deadlines)
  foreach(example IN ITEMS caf_service deadlines find_nondeterminism metrics porting watching)
    list(APPEND printers $<TARGET_FILE:${example}>)
  endforeach()
  understudy_test(docs.outputs "${tests}/docs/outputs" ${printers})
endif()
