# An installed snapshot replaces the whole log.
/^func (r \*Raft) installSnapshot/,/^}/ {
  s/if err := r.compactLogs/r.setLastLog(req.LastLogIndex, req.LastLogTerm); &/
  s/r.compactLogs(req.LastLogIndex)/r.logs.DeleteRange(0, 1<<62)/
}
