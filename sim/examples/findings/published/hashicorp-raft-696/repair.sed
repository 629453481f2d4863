# The transfer also ends if it is stopped while it waits for the replication to take its request.
s/repl.triggerDeferErrorCh <- err$/select { case &: case <-stopCh: doneCh <- nil; return }/
