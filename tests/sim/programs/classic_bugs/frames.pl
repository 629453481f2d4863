# Answers each request, which is a length and then so many bytes, with the sum of its bytes. Usage: frames.pl [BUG]
use strict;
use warnings;
use IO::Select;
use IO::Socket::INET;

my $bug = $ARGV[0] // '';
$SIG{PIPE} = 'IGNORE' unless $bug eq 'dies-of-sigpipe';
my $listener = IO::Socket::INET->new(LocalPort => 7000, Listen => 64, ReuseAddr => 1) or die "listen: $!";
my $watched = IO::Select->new($listener);
my (%buffers, @leaked);

sub answer {
    my ($client, $buffer) = @_;
    while (length $$buffer >= 4) {
        my $size = unpack 'N', $$buffer;
        return if length $$buffer < 4 + $size && $bug ne 'one-read-per-request';
        my $request = substr substr($$buffer, 0, 4 + $size, ''), 4;
        syswrite $client, unpack('%32C*', $request) . "\n";
        $$buffer = '' if $bug eq 'drops-pipelined-requests';
    }
}

while (1) {
    for my $client ($watched->can_read) {
        if ($client == $listener) {
            my $new = $listener->accept or next;
            $watched->add($new) if @leaked < 3;
            next;
        }
        my $buffer = \$buffers{$bug eq 'one-buffer-for-all-clients' ? 0 : fileno $client};
        $$buffer //= '';
        my $count = sysread $client, $$buffer, 65536, length $$buffer;
        if ($count) {
            answer($client, $buffer);
            next;
        }
        die "read: $!" if !defined $count && $bug eq 'dies-of-a-reset';
        $$buffer = '' unless $bug eq 'keeps-buffer-of-closed-client';
        $watched->remove($client);
        $bug eq 'leaks-connections' ? push @leaked, $client : close $client;
    }
}
