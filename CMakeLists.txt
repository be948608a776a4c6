# add_subdirectory and FetchContent give two static libraries: krc::krc has everything, and krc::core
# has only the consumer.  The Makefile builds them, and knows the sources, flags and dependencies; this
# file only passes on the compiler and its flags.
cmake_minimum_required(VERSION 4.4)
if(CMAKE_CURRENT_SOURCE_DIR STREQUAL CMAKE_CURRENT_BINARY_DIR)
  message(FATAL_ERROR "CMake would overwrite krc's Makefile; name a build directory with -B")
endif()
project(krc LANGUAGES C)

find_program(KRC_MAKE NAMES gmake make DOC "GNU make, which builds libkrc")
if(NOT KRC_MAKE)
  message(FATAL_ERROR "krc needs GNU make; install it, or set KRC_MAKE")
endif()
set(KRC_OPTIONS "" CACHE STRING "Options for krc's Makefile, such as LINK_OPENSSL=1;WITHOUT_CURL=1")

# make runs in a directory of links to the sources, so it writes nothing into them, and never sees
# a path that has a space in it.
set(tree "${CMAKE_CURRENT_BINARY_DIR}/tree")
file(MAKE_DIRECTORY "${tree}")
file(GLOB entries CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/*")
list(REMOVE_ITEM entries build)
foreach(entry IN LISTS entries)
  file(CREATE_LINK "${PROJECT_SOURCE_DIR}/${entry}" "${tree}/${entry}" SYMBOLIC)
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS Makefile scripts/deps.mk)

string(JOIN " " cc ${CMAKE_C_COMPILER_LAUNCHER} "'${CMAKE_C_COMPILER}'" ${CMAKE_C_COMPILER_ARG1})
if(CMAKE_C_COMPILER_TARGET AND CMAKE_C_COMPILE_OPTIONS_TARGET)
  string(APPEND cc " ${CMAKE_C_COMPILE_OPTIONS_TARGET}${CMAKE_C_COMPILER_TARGET}")
endif()
if(CMAKE_SYSROOT)
  string(APPEND cc " '--sysroot=${CMAKE_SYSROOT}'")
endif()
string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
list(TRANSFORM CMAKE_PREFIX_PATH APPEND /lib/pkgconfig OUTPUT_VARIABLE packages)
string(JOIN ":" packages $ENV{PKG_CONFIG_PATH} ${packages})

set(make "${CMAKE_COMMAND}" -E env --unset=MAKEFLAGS --unset=MAKELEVEL
    "${KRC_MAKE}" -s -C "${tree}" VARIANT=release WERROR= "CC=${cc}" "AR=${CMAKE_AR}"
    "CFLAGS=${CMAKE_C_FLAGS} ${CMAKE_C_FLAGS_${type}}" "PKG_CONFIG_PATH=${packages}" ${KRC_OPTIONS})

function(krc_ask_make target result)
  execute_process(COMMAND ${make} ${target} RESULT_VARIABLE status OUTPUT_VARIABLE output
                  ERROR_VARIABLE errors OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(NOT status EQUAL 0)
    # CMake wraps text that is not indented, and the line that installs packages must stay whole.
    string(REPLACE "\n" "\n " errors "\n${errors}")
    message(FATAL_ERROR "krc cannot be built:${errors}")
  endif()
  set(${result} "${output}" PARENT_SCOPE)
endfunction()

# Inside another project, a library is built only if something links it, so the compiler may be one
# that can build only the core.
if(CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
  set(by_default ALL)
  krc_ask_make(deps notes)
else()
  set(by_default "")
  krc_ask_make("deps;ONLY_CORE=1" notes)
endif()
krc_ask_make(print-LIBS libraries)
krc_ask_make(print-WITH_ARCHIVES archives)
krc_ask_make(print-CORE_LIBS core_libraries)
# What is linked is decided now, even if the environment changes or ISA-L is installed later.
foreach(name HAVE_ISAL LINK_OPENSSL LINK_PCRE2)
  krc_ask_make(print-${name} value)
  list(APPEND make "${name}=${value}")
endforeach()

cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)

function(krc_add_library name builder archive link_flags)
  add_custom_target(${builder} ${by_default} COMMAND ${make} -j${cores} ${archive}
                    BYPRODUCTS "${tree}/${archive}" VERBATIM)
  separate_arguments(link_flags UNIX_COMMAND "${link_flags}")
  add_library(${name} STATIC IMPORTED GLOBAL)
  add_dependencies(${name} ${builder})
  set_target_properties(${name} PROPERTIES
    IMPORTED_LOCATION "${tree}/${archive}"
    INTERFACE_INCLUDE_DIRECTORIES "${PROJECT_SOURCE_DIR}/include"
    INTERFACE_LINK_LIBRARIES "${link_flags}")
endfunction()

krc_add_library(krc::core krc_core build/release/libkrc-core.a "${core_libraries}")
krc_add_library(krc::krc krc_library build/release/libkrc.a "${libraries} ${archives}")
# The two share objects, which two makes must not write at once.  But if make is going to refuse the
# compiler for krc::krc, it must not compile the core first.
execute_process(COMMAND ${make} deps RESULT_VARIABLE status OUTPUT_QUIET ERROR_QUIET)
if(status EQUAL 0)
  add_dependencies(krc_library krc_core)
endif()
