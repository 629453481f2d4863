#pragma once
// What a Redis client should do about WRONGTYPE.

#include "core/machine/name_kinds.h"

namespace pawl::real::resp {

inline constexpr machine::Remedies kRemedies{
    .for_sequence = "DEL it first, or run pawld with --resp-incr-keys yes so that INCR creates keys",
    .for_key = "use GET and SET, or DEL it first",
    .for_no_number = "SET it to a number first"};

}  // namespace pawl::real::resp
