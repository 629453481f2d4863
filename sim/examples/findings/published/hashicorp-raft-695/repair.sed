# Heartbeats go through the main thread, like all other requests.
/SetHeartbeatHandler/d
