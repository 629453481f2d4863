#pragma once
// A Lua state that serves many runs, because building one costs several times as much as a short script.
//
// Scripts may change the globals and the libraries, as they could in a state of their own. After each run,
// the state compares every table that a script can reach with its first contents, and is not used again if
// any differs.

#include <cstdint>
#include <vector>

#include "real/scripts/lua/state.h"

namespace pawl::real::scripts::lua {

class KeptState {
 public:
  /// get() is null if there was no memory for it.
  explicit KeptState(Context& context);
  KeptState(const KeptState&) = delete;
  KeptState& operator=(const KeptState&) = delete;
  ~KeptState();

  lua_State* get() const { return state_; }
  /// From now on its memory counts against this run, or against none.
  void charge_to(Context* context);

  // These can raise Lua errors.
  /// Opens the libraries, unless that has been done.
  void prepare();
  /// Pushes the script as a function.
  void push_script(std::string_view source);
  /// Removes the run's arguments. False if no other run may use the state.
  bool clean_up();

 private:
  void record_tables();
  void describe_tables(std::vector<std::uint64_t>& out) const;

  lua_State* state_;
  /// What describe_tables() gave before the first run.
  std::vector<std::uint64_t> original_;
  std::vector<std::uint64_t> current_;
};

/// Pushes the source as a function, or raises an error.
void push_compiled(lua_State* state, std::string_view source);

}  // namespace pawl::real::scripts::lua
