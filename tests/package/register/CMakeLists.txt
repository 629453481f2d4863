cmake_minimum_required(VERSION 3.25)
project(register LANGUAGES CXX)

find_package(pawl REQUIRED)

add_executable(register-sim register.cc)
target_link_libraries(register-sim PRIVATE pawl::sim)
