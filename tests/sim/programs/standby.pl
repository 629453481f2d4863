# Servers that issue IDs on port 7000. Each passes requests on to n1, and n2 takes over once n1 has been silent for 10 s.
# Usage: standby.pl sound | faulty | client. When "faulty", n2 counts on from the last ID that it saw, which n1 may have passed.
use strict;
use IO::Select;
use IO::Socket::INET;
$| = 1;
$SIG{PIPE} = 'IGNORE';

sub ask {
  my ($host, $seconds) = @_;
  my $server = IO::Socket::INET->new(PeerAddr => "$host:7000", Timeout => $seconds) or return 0;
  return IO::Select->new($server)->can_read($seconds) ? <$server> + 0 : 0;
}

if ($ARGV[0] eq 'client') {
  while (<STDIN>) {
    my $id = ask(/"server": ?"(\w+)"/, 0.9);
    print $id ? qq({"type": "ok", "value": $id}\n) : qq({"type": "unknown"}\n);
  }
  exit;
}

# Each start of each host has a range of its own.
my $own = $ENV{INDEX} * 1e9 + $ENV{PAWL_START} * 1e6;
my ($seen, $leads) = ($own, 0);
sub lead {
  print "$ENV{HOST} takes over\n";
  open(my $mark, '>', '/dev/shm/leads');
  $leads = 1;
}
unlink '/dev/shm/leads';
lead() if $ENV{HOST} eq 'n1';
my $listener = IO::Socket::INET->new(LocalPort => 7000, Listen => 64, ReuseAddr => 1, Blocking => 0) or die;
for (my $heard = time;;) {
  my $client = IO::Select->new($listener)->can_read(1) && $listener->accept;
  my $id = $leads ? ++$own : ask('n1', 0.4);
  ($seen, $heard) = ($id, time) if $id;
  if (!$leads && $ENV{HOST} eq 'n2' && time - $heard > 10) {
    $own = $seen if $ARGV[0] eq 'faulty';
    lead();
  }
  print $client "$id\n" if $client;
}
