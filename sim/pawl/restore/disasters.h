#pragma once
// The faults that end a cluster. Each one branches off the run: a new cluster is built from a backup or from
// surviving disks, as pawld builds it, and is checked against all that the old one has done so far. The old
// cluster then goes on, so that one run holds several such faults.

namespace pawl::sim {

class PawlSession;

void restores_script(PawlSession& me);
void recovers_script(PawlSession& me);
void archives_script(PawlSession& me);

}  // namespace pawl::sim
