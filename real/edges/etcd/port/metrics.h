#pragma once
// The metrics that etcd's standard alerts read, under their names.

#include <string>

#include "real/host/edge.h"
#include "real/host/meter.h"

namespace pawl::real::etcd {

std::string etcd_metrics(const NodeStatus& status, const Meter& meter);

}  // namespace pawl::real::etcd
