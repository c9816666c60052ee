//! Snapshots and transcripts.

use std::process::Output;

/// Standard error, standard output, and the exit code unless it is 0.
pub fn transcript(output: &Output) -> String {
    let text = String::from_utf8([&output.stderr[..], &output.stdout].concat()).unwrap();
    if output.status.success() { text } else { format!("{text}[{}]\n", output.status) }
}

/// Compares a text with its file in `snapshots/GROUP/`.
pub fn assert_snapshot(group: &str, name: &str, text: &str) {
    let words: Vec<_> =
        name.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let mut settings = insta::Settings::new();
    settings.set_snapshot_path(format!("snapshots/{group}"));
    settings.set_prepend_module_to_snapshot(false);
    settings.set_omit_expression(true);
    settings.bind(|| insta::assert_snapshot!(words.join("-"), text));
}
