#pragma once
// The levels at which a transaction that reads one write of another must not miss any of its other writes:
// in its later reads (monotonic atomic view), or in all (read atomic). After Bailis and others (2013, 2014),
// and Biswas and Enea (2019).

#include <optional>

#include "checker/transactions/anomaly.h"
#include "checker/transactions/versions.h"

namespace pawl::checker {

/// The log must be read committed, and `level` one of the two. Nothing if the level holds on the keys whose
/// reads tell who wrote.
std::optional<Contradiction> find_fractured_read(const TransactionLog& log, Versions& versions, Level level);

}  // namespace pawl::checker
