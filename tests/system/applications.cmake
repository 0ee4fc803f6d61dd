# Compiles the code of applications: examples of single features, mistakes, and that of the manual.

understudy_glob(features "${PROJECT_SOURCE_DIR}/examples" features/*.cpp)
foreach(feature IN LISTS features)
  cmake_path(GET feature STEM name)
  if(TARGET ${name})
    understudy_example_test(example ${name} ${name})
  endif()
endforeach()

# Each of tests/compile_fail/*.cpp must fail to compile, with the error in its first line.
understudy_glob(misuses "${tests}" compile_fail/*.cpp)
foreach(misuse IN LISTS misuses)
  cmake_path(GET misuse STEM name)
  add_test(NAME compile_fail.${name} COMMAND "${CMAKE_COMMAND}"
    "-DSOURCE=${tests}/${misuse}" "-DCOMPILER=${CMAKE_CXX_COMPILER}"
    "-DINCLUDES=${PROJECT_SOURCE_DIR}/include;${UnderstudyCAF_INCLUDE_DIRS}"
    -P "${tests}/compile_fail/check.cmake")
  set_tests_properties(compile_fail.${name} PROPERTIES LABELS compile_fail TIMEOUT 120)
endforeach()

# The C++ in the manual comes from the examples and from these files. tests/style/docs checks that.
if(UNDERSTUDY_CAF)
  understudy_glob(shown . ../docs/*.cpp)
  add_library(shown_on_pages OBJECT ${shown})
  understudy_program(shown_on_pages understudy_public_code)
  add_dependencies(system_tests shown_on_pages)
endif()

understudy_system_test(docs.signatures 300 "${tests}/docs/signatures")
