# Pauses processes and their descendants for as long as this program runs.
#
#   perl THIS [--container] MACHINE FOLDER SILENCE PROCESS...
#
# It uses ptrace, so the kernel resumes them when the tracer exits for any reason. It exits when the
# heartbeat in FOLDER is more than SILENCE seconds old.
#
# With `--container` it runs in the PID namespace of a container, whose init is the server. SIGUSR1 then
# kills the paused processes, which a signal from there could not do to init.
#
# Prints `held NUMBER` once all threads have stopped, or an error.
use strict;

my $in_container = $ARGV[0] eq '--container' && shift;
my ($machine, $folder, $silence, @roots) = @ARGV;
my $calls = { x86_64 => [101, 61], aarch64 => [117, 260] }->{$machine}
    or refuse("ptrace is not supported on $machine");
my ($ptrace, $wait) = @$calls;
my ($CONT, $SEIZE, $INTERRUPT) = (7, 0x4206, 0x4207);
my ($SETOPTIONS, $EXITKILL) = (0x4200, 0x100000);
my ($NOHANG, $WALL) = (1, 0x40000000);
my $STOPPED = 128;    # PTRACE_EVENT_STOP
# Threads that were interrupted, and those that have stopped.
my (%told, %held);

sub refuse { print "@_\n"; exit 1 }

sub first_line {
    # An empty return would shift the other values in list context.
    open my $file, '<', $_[0] or return undef;
    return scalar <$file>;
}

sub entries {
    opendir my $folder, $_[0] or return;
    return grep { /^\d+$/ } readdir $folder;
}

# The parent of a process or thread; undefined if it has exited or is a zombie.
sub parent {
    # `ID (NAME) STATE PARENT ...`
    my ($parent) = (first_line("/proc/$_[0]/stat") // '') =~ /\) [^ZX] (\d+) [^)]*$/;
    return $parent;
}

# The running threads of the oldest generation. Parents come first: one in vfork cannot stop until
# its child has called exec.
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
    # With socket activation, init may hold the listening socket.
    refuse('its descendants include init or the tracer itself')
        if exists $family{1} && !$in_container || exists $family{$$};
    return map { $_ + 0 } @next;
}

# Records the next thread that stops or exits; false if there is none. It never waits for a specific
# one, because a main thread's exit is reported only after all other threads have exited.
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
        # Forward a signal that arrived first. Its stop may have consumed the interrupt, so repeat
        # that.
        syscall($ptrace, $INTERRUPT, $thread, 0, 0);
        syscall($ptrace, $CONT, $thread, 0, $status >> 8);
    }
    return 1;
}

$| = 1;
# A thread in disk I/O stops only when the I/O completes.
my $patience = 15;
$SIG{ALRM} = sub {
    my ($thread) = keys %told or refuse("it kept starting new threads for $patience s");
    # The kernel function that it is blocked in; 0 if it is not blocked.
    my $place = first_line("/proc/$thread/wchan") || 'no blocking call';
    refuse("thread $thread did not stop within $patience s and may be waiting for a disk. It is in $place");
};
alarm $patience;
while (my @next = next_threads()) {
    for my $thread (@next) {
        if (syscall($ptrace, $SEIZE, $thread, 0, 0) == 0) {
            syscall($ptrace, $INTERRUPT, $thread, 0, 0);
            $told{$thread} = 1;
        } else {
            my $why = "$!";
            refuse("cannot trace process $thread: $why") if defined parent($thread);
        }
    }
    1 while %told && notice(0);
}
alarm 0;
refuse('its processes have exited') if !%held;
$SIG{USR1} = sub {
    syscall($ptrace, $SETOPTIONS, $_ + 0, 0, $EXITKILL) for keys %held;
    exit;
} if $in_container;
print 'held ', scalar(keys %held), "\n";
close STDOUT;
close STDERR;

while (%held) {
    select undef, undef, undef, 0.1;
    # Reap threads that were killed, because their parents wait for that.
    1 while notice($NOHANG);
    my ($heard, $now) = (first_line("$folder/heard"), first_line('/proc/uptime'));
    last if !defined $heard || $now - $heard > $silence;
}
