# A small application with planted mistakes. Usage: ledger.pl store | worker MISTAKE [fixed] | driver | check
# The store keeps its state in memory. A worker pays each order, and then marks it as done.
use strict;
use IO::Select;
use IO::Socket::INET;
$SIG{PIPE} = 'IGNORE';
$| = 1;
my ($role, $mistake, $is_fixed) = @ARGV;

sub nap { select undef, undef, undef, $_[0] // 0 }

# The reply; '' if the connection breaks, and nothing after a timeout.
sub ask {
  my $store = IO::Socket::INET->new(PeerAddr => 'store:80', Timeout => 1) or return '';
  print $store "@_\n";
  IO::Select->new($store)->can_read(1) or return undef;
  return <$store> // '';
}

if ($role eq 'store') {
  my ($done, %payments) = 0;
  my $listener = IO::Socket::INET->new(LocalPort => 80, Listen => 9, ReuseAddr => 1) or die;
  while (my $client = $listener->accept) {
    next unless IO::Select->new($client)->can_read(0.2);
    my ($verb, $order, $is_idempotent) = split ' ', <$client>;
    $payments{$order} = $is_idempotent ? 1 : $payments{$order} + 1 if $verb eq 'pay';
    $done = $1 if $verb eq 'mark' && $order =~ /(\d+)/ && $1 > $done;
    my @twice = grep $payments{$_} > 1, sort keys %payments;
    print $client $verb eq 'twice' ? "@twice[0 .. 0]" : $verb eq 'next' ? 'order-' . ($done + 1) : 'ok', "\n";
  }
} elsif ($role eq 'worker') {
  print "working\n";
  nap($ENV{START_DELAY});
  for (;; nap(0.2)) {
    my ($order) = ask('next') =~ /(\S+)/ or next;
    if ($mistake eq 'marks-last') {
      nap(0.1) until ask('pay', $order, $is_fixed ? 1 : 0);
      nap($ENV{GAP});
      nap(0.1) until ask('mark', $order);
      next;
    }
    nap(0.1) until ask('mark', $order);
    my $reply = ask('pay', $order, $is_fixed ? 1 : 0);
    my $repeats = $mistake eq 'retries-timeouts' ? !defined $reply : defined $reply && $reply eq '';
    ask('pay', $order, $is_fixed ? 1 : 0) if $repeats;
  }
} elsif ($role eq 'driver') {
  nap(0.5) while ask('twice') || 1;
} else {
  my ($order) = ask('twice') =~ /(\S+)/;
  die "$order was paid twice\n" if $order;
}
