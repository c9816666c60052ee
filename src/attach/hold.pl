# Lets processes stand still, with all that they have started, for as long as this program runs.
#
#   perl THIS MACHINE FOLDER SILENCE PROCESS...
#
# It traces them, and the kernel lets traced processes go on when their tracer ends, whatever ends it. It
# ends by itself when nothing was heard of the run in FOLDER for more than SILENCE seconds.
#
# Prints `held NUMBER` when all processes stand still, or what keeps them from it.
use strict;

my ($machine, $folder, $silence, @roots) = @ARGV;
my $calls = { x86_64 => [101, 61], aarch64 => [117, 260] }->{$machine}
    or refuse("no way to trace on $machine");
my ($ptrace, $wait) = @$calls;
my ($CONT, $SEIZE, $INTERRUPT) = (7, 0x4206, 0x4207);
my ($NOHANG, $WALL) = (1, 0x40000000);
my $STOPPED = 128;    # PTRACE_EVENT_STOP
# Threads that were told to stop, and those that have.
my (%told, %held);

sub refuse { print "@_\n"; exit 1 }

sub first_line {
    # Not nothing: in a list the next one would take its place.
    open my $file, '<', $_[0] or return undef;
    return scalar <$file>;
}

sub entries {
    opendir my $folder, $_[0] or return;
    return grep { /^\d+$/ } readdir $folder;
}

# The parent of a process or thread; nothing if it has ended, also if it waits for that to be noticed.
sub parent {
    # `ID (NAME) STATE PARENT ...`
    my ($parent) = (first_line("/proc/$_[0]/stat") // '') =~ /\) [^ZX] (\d+) [^)]*$/;
    return $parent;
}

# The threads of the eldest processes that do not stand still yet. Parents come first: one that is
# starting a program (vfork) cannot stop until its child has got that far.
sub next_threads {
    my %parent = map { $_ => parent($_) } entries('/proc');
    my @alive = grep { defined $parent{$_} } keys %parent;
    my (%family, @next);
    my @found = grep { defined $parent{$_} } @roots;
    while (@found) {
        @family{@found} = ();
        @next = grep { !$held{$_} && defined parent($_) } map { entries("/proc/$_/task") } @found if !@next;
        @found = grep { exists $family{ $parent{$_} } && !exists $family{$_} } @alive;
    }
    # Somebody else's listening socket may be that of the system's first process.
    refuse('they have started the whole system, or this program') if exists $family{1} || exists $family{$$};
    return map { $_ + 0 } @next;
}

# Takes note of the next thread that stops or ends; false if there is none. It never waits for a certain
# one: the end of a process's first thread is told only after that of all its others.
sub notice {
    my ($how) = @_;
    # Perl's own `waitpid` keeps only a part of the status.
    my $status = pack 'i', 0;
    my $thread = syscall $wait, -1, $status, $WALL | $how, 0;
    return 0 if $thread <= 0;
    $status = unpack 'i', $status;
    if (($status & 0xff) != 0x7f) {
        delete $_->{$thread} for \%told, \%held;
    } elsif ($status >> 16 == $STOPPED) {
        delete $told{$thread};
        $held{$thread} = 1;
    } else {
        # A signal came first and is passed on. Stopping for it may have used up what the thread was told.
        syscall($ptrace, $INTERRUPT, $thread, 0, 0);
        syscall($ptrace, $CONT, $thread, 0, $status >> 8);
    }
    return 1;
}

$| = 1;
# A thread that waits for a disk stands still only when that has answered.
my $patience = 15;
$SIG{ALRM} = sub {
    my ($thread) = keys %told or refuse("they started new ones for $patience s");
    # The kernel's function in which it waits; 0 if it does not.
    my $place = first_line("/proc/$thread/wchan") || 'no call that waits';
    refuse("thread $thread did not within $patience s: does it wait for a disk? It is in $place");
};
alarm $patience;
while (my @next = next_threads()) {
    for my $thread (@next) {
        if (syscall($ptrace, $SEIZE, $thread, 0, 0) == 0) {
            syscall($ptrace, $INTERRUPT, $thread, 0, 0);
            $told{$thread} = 1;
        } else {
            my $why = "$!";
            refuse("process $thread cannot be traced: $why") if defined parent($thread);
        }
    }
    1 while %told && notice(0);
}
alarm 0;
refuse('they were ended, while they were to stand still') if !%held;
print 'held ', scalar(keys %held), "\n";
close STDOUT;
close STDERR;

while (%held) {
    select undef, undef, undef, 0.1;
    # Somebody else may end them, and others wait for their end.
    1 while notice($NOHANG);
    my ($heard, $now) = (first_line("$folder/heard"), first_line('/proc/uptime'));
    last if !defined $heard || $now - $heard > $silence;
}
