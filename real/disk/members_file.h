#pragma once
// What a data folder knows of its node's cluster: the file DIR/members, text that people can read.
//
//   self { node: 2 number: 8412... }      this folder, made once
//   record { stage: ... members { ... } } the cluster's birth (core/birth), as far as it has come
//   members: "1=127.0.0.1:7001" ...       where the members are reached
//   # check 9f...                         over all of the above

#include <optional>
#include <string>

#include "core/identity/known_cluster.h"
#include "core/identity/membership.h"

namespace pawl::real {

using identity::cluster_name;
using identity::KnownCluster;

std::string write_members_file(const KnownCluster& known);
/// None if the text is not what write_members_file made.
std::optional<KnownCluster> read_members_file(const std::string& text);

}  // namespace pawl::real
