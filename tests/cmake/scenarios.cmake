# Plays the scenario scripts and sweeps of seeds in the simulator.

# Each script is a separate test, so that a failure names it. The example `play` runs the scripts if
# examples are built.
understudy_glob(scripts scenarios *.script)
if(TARGET play)
  set(player play)
  set(on_files --segments 4096)
else()
  set(player test_scenarios)
  set(on_files 4096)
  add_executable(test_scenarios scenarios/player.cpp)
  target_link_libraries(test_scenarios PRIVATE understudy_dev understudy_drivers)
endif()
# These scripts of durable nodes also pass on the real durable store. In the remaining scripts
# another node would win, because a crash of that store draws a different count of random numbers.
# Or they need a disk that is full immediately.
set(scripts_on_files "^(B10|B13|D14|E12_a_failed|E17|M12|N8)_")
foreach(script IN LISTS scripts)
  cmake_path(GET script STEM name)
  set(script "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/${script}")
  understudy_test(scenarios.${name} ${player} "${script}")
  if(name MATCHES "${scripts_on_files}")
    understudy_test(scenarios.${name}.on_files ${player} ${on_files} "${script}")
  endif()
endforeach()

# The seeds of these sweeps follow those of the test testing.seeds.
if(TARGET simulate AND NOT UNDERSTUDY_SANITIZE)
  understudy_test(simulator.short_sweep simulate --seed 3201 --seeds 40)
  if(CMAKE_BUILD_TYPE STREQUAL "Release") # only an optimized build is fast enough
    understudy_test(sweep simulate --seed 2001 --seeds 1200)
    set_tests_properties(sweep PROPERTIES PROCESSORS 2)
  endif()
endif()
