# A failover manager for one of two Redis servers. The primary holds a lease at the coordinator, another Redis.
#
#   perl THIS OWN_PORT OTHER_PORT COORDINATOR_PORT [paused]
use strict;
use warnings;
use IO::Select;
use IO::Socket::INET;
use Time::HiRes qw(sleep time);

my ($own, $other, $coordinator, $is_paused) = @ARGV;
my %connections;

# The response to a command, or nothing after a timeout.
sub ask {
    my ($port, $command) = @_;
    my $socket = $connections{$port} //= IO::Socket::INET->new(PeerAddr => "127.0.0.1:$port", Timeout => 0.5);
    my $response;
    return $response
        if $socket
        && syswrite($socket, "$command\r\n")
        && IO::Select->new($socket)->can_read(0.5)
        && sysread($socket, $response, 4096);
    delete $connections{$port};
    return '';
}

local $SIG{PIPE} = 'IGNORE';
local $| = 1;
my ($end, $renewed) = (time + 600, time);
while (time < $end) {
    if (ask($own, 'ROLE') =~ /master/) {
        $renewed = time if ask($coordinator, "SET lease $own PX 4000") =~ /OK/;
        ask($own, "REPLICAOF 127.0.0.1 $other") if time > $renewed + 3 && !$is_paused;
    } elsif (ask($coordinator, "SET lease $own PX 4000 NX") =~ /OK/ && !$is_paused) {
        $renewed = time;
        ask($own, 'REPLICAOF NO ONE');
    }
    open(my $cgroups, '<', '/proc/self/cgroup') or die "cannot read the cgroup: $!";
    print 'tick ', grep { /^0::/ } <$cgroups>;
    sleep 0.2;
}
