#pragma once
// The Lamport, vector and hybrid clocks, installed as <pawl/clocks.h>. They are values without
// synchronization.

#include "core/clock/hybrid.h"
#include "core/clock/lamport.h"
#include "core/clock/vector.h"
