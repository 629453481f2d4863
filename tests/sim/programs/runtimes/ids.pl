# A unique-ids node in Perl.
use strict;
use JSON::PP;
$| = 1;
while (my $line = <STDIN>) {
  my $message = decode_json($line);
  my $body = {type => "$message->{body}{type}_ok", in_reply_to => $message->{body}{msg_id}, id => "" . rand()};
  print encode_json({src => $message->{dest}, dest => $message->{src}, body => $body}), "\n";
}
