<?php
// A unique-ids node in PHP.
while ($line = fgets(STDIN)) {
  $message = json_decode($line);
  $body = ["type" => $message->body->type . "_ok", "in_reply_to" => $message->body->msg_id, "id" => uniqid(mt_rand())];
  echo json_encode(["src" => $message->dest, "dest" => $message->src, "body" => $body]), "\n";
}
