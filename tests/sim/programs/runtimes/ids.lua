-- A unique-ids node in Lua, which seeds its random numbers from the time and an address.
for line in io.lines() do
  local function field(name) return line:match('"' .. name .. '":%s*"?([%w_]+)') end
  print(('{"src":"%s","dest":"%s","body":{"type":"%s_ok","in_reply_to":%s,"id":%d}}'):format(
    field("dest"), field("src"), field("type"), field("msg_id"), math.random(1 << 50)))
  io.stdout:flush()
end
