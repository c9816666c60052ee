//! The next step for each cause, where no [exact change](super::changes) is known.

use splitbrain_faults::{Trouble, Unverified};

use super::Cause::{self, *};

const TEST_FAULTS: &str =
    "check the host with `splitbrain doctor`, and run again with a longer fault";

pub(super) fn of(cause: &Cause) -> &'static str {
    match cause {
        Interrupted => "run again, and let it finish",
        Unfinished => "wait for the run to finish, or run again if it was killed",
        FailFast => "run again without `--fail-fast`",
        HarnessError => "fix that error and run again; the run's directory has the logs",
        FullDisk => "free some disk space, or choose another disk with `--results`",
        LowMemory => "run `splitbrain report` with more memory, or run again with `--soak`",
        DamagedRecording => "restore the run's files, or check the free disk space and run again",

        UnverifiedFault(reason) => reason.as_ref().map_or(TEST_FAULTS, of_fault),
        SkippedFault => "give that fault a phase of its own, after a `healthy` phase",
        SilentTrigger => "compare `when` with the logs in nodes/, or lengthen that phase",
        SilentFileTrigger => "use a file and a call that the run's crash-points.jsonl lists",
        OutsideData => "configure each server to keep its files in its own `{data}`",
        NoCanaries => "put all faults into `phases`",
        MissingVoters => "add the missing members to the nodes",
        MissingOperator => "name the operator's pods with `--operator`, or add `--failover=false`",
        IdleManager => {
            "see its log, and add what it depends on with `--supporting`; if it is not meant to fail over, \
             run `splitbrain report` with `--failover=false`"
        }
        NoSynchronousStandby => {
            "with `synchronous_mode`, Patroni promotes only a standby that `patronictl list` showed as Sync \
             or Quorum Standby before the partition; lengthen the healthy phase before it until there is one, \
             and see Patroni's log"
        }
        UnknownManager => {
            "add its failover manager with `--supporting`; if it has none, run `splitbrain report` with \
             `--failover=false`"
        }
        Bypass => {
            "if they take no part in failovers, run `splitbrain report` with `--failover=false` or \
             `--applications NAME`; otherwise make them nodes"
        }

        ShortPartition(_) => "lengthen the partition, or raise `--rate`",
        PendingFailover(_) => {
            "lengthen the partition, or add `--failover=false` if there is no failover"
        }
        SparedRole => {
            "isolate each role in a phase of its own, with `isolate: leader` and `isolate: follower`"
        }
        NoFailover => "the target has no failover, so limit `recovery` instead",
        ShortBaseline | FewBaselineOperations { .. } => {
            "add a longer `healthy` phase before the first fault"
        }
        ShortFault => "lengthen the fault",
        ShortRest => "add a longer `healthy` phase between the faults",
        ShortRecovery => "add a longer `healthy` phase after the last fault",
        StoredPlan => "run the workload itself again, with `durable` among its checks",
        ShortSettle => "end the workload's `phases` with a longer `settle`",
        FewOperations { .. } => "lengthen the phases, or raise `--rate`",
        NoFault => "add a fault to `phases`",
        NoCapPartition => {
            "make `partition: { isolate: one }` the first fault, in a phase of its own"
        }
        SparedLeader => "aim a fault at the leader, as in `kill: leader`",
        NoMatchingRound => "run again with a longer `--soak` or `--round`",
        UntestedSchedule => "see why the schedule has no result, or select others with `--only`",

        FailingRequests => "find out why requests fail with `splitbrain driver-test`",
        UnservedAddress => "check that address, or give `--attach` the URL of one member",
        RejectedWrites => "fix that error; if it is a conflict, use more `keys` or lower `--rate`",
        LargeObjects => "keep the objects small with more `keys` or a lower `value-size`",
        NoContention => "raise `--rate`, so that the clients compete",
        UnseenWrites => "check with `splitbrain driver-test` that reads return what was written",
        MissingOperations => {
            "use a `type` and `operations` with the reads and writes that it needs"
        }
        MovingClients => "run again with `--routing sticky`",
        Timeouts => "raise the workload's `timeout` above the limit",
        HighLoad => "run again with a lower `--rate`",
        LoweredRate => "run again with this limit in `--expect`, which keeps the planned rate",
        SparseRequests => "raise `--rate`, or use fewer `keys`",
        BusyHost => "run again on an idle host, or lower `--rate`",

        MissingCheck(_) => "add that check to `check`",
        UndecidedModel => {
            "add the `operations` or the `settle` time that the check lacks; if it reached a limit, use \
             fewer `clients` or more `keys`"
        }
        FailedInvariant => {
            "to report a violation, print it and exit with 0; otherwise fix that error"
        }
        UnansweredDequeues => {
            "keep an item in the queue until its consumer acknowledges it, or check `at-most-once`"
        }
        HiddenLoss => "use `type: set`, in which no write hides the loss of another",
        HiddenDivergence => "put `settle` directly after that fault, and use several `keys`",
        Anomaly => "check `linearizable`, and fix the violations first",
        NoReplicas => "give the target a `replica-read`, or check `durable` instead of agreement",
        FailedFinalReads => {
            "read the node's log in nodes/; if it recovers slowly, lengthen `settle`"
        }
        UnobservedSide => "put a front end on each side of the partition",
        UnobservedLeader => {
            "give the target a `primary` that responds promptly, or `primary: false` if it has no leader"
        }
        UnclearElection => "count the elections in the logs in nodes/, or run again",
        EmptyScope => "restrict the limit to nodes and operations that the faults leave in service",
        CoarsePolls => "run again on an idle host, or raise the limit above the measured time",
        Overdrafts => "use `type: list-append`, because a refused transfer may be an overdraft",
        UnsteadyLatency => "run again on an idle host",
        UnsampledMemory => "pass the limit to `run`, which then samples the nodes that it starts",

        UnhealthyNode => "read the node's log; if it recovers slowly, raise `ready.within`",
        DamagedNode => "look for the cause in the node's log, in the run's nodes/ directory",
        EarlyCommand => {
            "keep the command running until the file $SPLITBRAIN_DONE exists, or use `--after-recovery`"
        }
        IdleCommand => {
            "connect the command to $SPLITBRAIN_ADDRESSES; only published ports are on localhost"
        }
        UnfinishedCommand => "read the run's command.log, and make the command pass without faults",
        SingleProcess => {
            "let several processes load the file at once, without a fixed port or a lock"
        }
    }
}

fn of_fault(reason: &Unverified) -> &'static str {
    use Unverified::*;
    match reason {
        NothingWiped => "keep the data in `{data}`, or omit `wipe` for an in-memory store",
        NothingTruncated { .. } => "truncate a file that the run's crash-points.jsonl lists",
        CommandFailed { .. } => "append `|| true` to the command if that is expected",
        NoDiskCall { trouble: Trouble::Full } => {
            "write more during the fault, as with `value-size: 64KiB`: a server may have reserved space in advance"
        }
        NoDiskCall { .. } => {
            "lengthen the fault, and check that the server's files are in `{data}`"
        }
        NoPacket { .. } => "raise that option, or lengthen the fault",
        NoHttp => {
            "select a link with plain HTTP/1, or use `lost-responses` for TLS and other protocols"
        }
        NoLinkEvidence { .. } => {
            "select links whose nodes are up and exchange traffic during the fault, lengthen it, or run `splitbrain doctor`"
        }
        NoPartition { .. } => TEST_FAULTS,
        EarlyRestart => {
            "stop the socket unit, timer or monitor that starts the server, and run again"
        }
        NoClockChange => "raise the skew, or lengthen the fault",
        Untraced { .. } => {
            "run it on Linux 5.5 or later, where `splitbrain doctor` allows clock faults"
        }
        NoDiskWrite => {
            "write to `{data}` or a container's files after the start, or use `kill` for an in-memory store"
        }
        SharedVolume { .. } => {
            "cut the power of all its writers in one fault, or mount it with `:ro` where it is only read"
        }
        NoAdminEffect { .. } => {
            "check the target's `admin` command, and run it without other faults"
        }
        FinishedJob => "label that service `splitbrain.job`, so that `one` does not select it",
        NoLockHolder => "use more `keys` or a shorter `hold`, or pause the clients of all nodes",
        NotRejoined { .. } => of(&UnhealthyNode),
    }
}
