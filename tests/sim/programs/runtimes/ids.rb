# A unique-ids node in Ruby, with a thread for each request.
require "json"
require "securerandom"
lock = Mutex.new
$stdout.sync = true
$stdin.each_line do |line|
  Thread.new(JSON.parse(line)) do |message|
    body = {type: "#{message["body"]["type"]}_ok", in_reply_to: message["body"]["msg_id"], id: SecureRandom.uuid}
    lock.synchronize { puts({src: message["dest"], dest: message["src"], body: body}.to_json) }
  end
end
