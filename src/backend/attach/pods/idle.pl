# The first process of an ephemeral container. Exits when no run has used it for IDLE seconds.
#
#   perl THIS IDLE STREAMS CLAIMS
use strict;

my ($idle, $streams, $claims) = @ARGV;
my ($unused, $is_terminating) = (0, 0);
$SIG{TERM} = sub { $is_terminating = 1 };
# Reaps the watchdogs.
$SIG{CHLD} = 'IGNORE';

sub has_stream {
    opendir my $directory, $streams or return 0;
    return grep { /^\d+\z/ && -d "/proc/$_" } readdir $directory;
}

until ($is_terminating || $unused >= $idle) {
    sleep 1;
    $unused = -d $claims || has_stream() ? 0 : $unused + 1;
}
# The server of a deleted pod keeps its clients and partitions until it has shut down.
select undef, undef, undef, 0.2 while -d $claims && `ss -Hltn`;
# Tells `heal` that rules may remain.
exit(-d $claims ? 1 : 0);
