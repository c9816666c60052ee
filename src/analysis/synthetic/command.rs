//! An invented run of the user's command.

use splitbrain_checkers::history::Time;
use splitbrain_spec::command::UserCommand;
use splitbrain_store::command::{CommandRecord, CommandStatus, Ended};

use crate::judge::checks::command::CommandRun;
use crate::run_data::RunData;

/// A consistent run with faults from 5 s to 13 s and from 16 s on, and a command that ended so.
pub fn run(millisecond: u64, status: CommandStatus) -> RunData {
    let mut data = super::consistent();
    let time = Time(millisecond * 1_000_000);
    let ended = Ended { time, status, connections: Some(1), reached_node: Some(true) };
    let command = CommandRun {
        command: UserCommand::new(&["pytest".into()], None).unwrap(),
        record: Some(CommandRecord { started: Time(0), ended: Some(ended), earlier: Vec::new() }),
        output: Vec::new(),
        must_see_all_faults: true,
        may_be_idle: false,
        has_schedule: true,
        is_sole_client: false,
        fault_starts: data.cluster.windows.iter().map(|window| window.began).collect(),
    };
    data.findings.push(command.check(&data.cluster.windows));
    data.plan.command = Some(command.command.clone());
    data.diagnosis.command = Some(command);
    super::decided(data)
}
