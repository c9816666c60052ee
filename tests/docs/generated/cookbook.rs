//! The cookbook: the questions and answers of the examples' index, as a table for each system.

use super::{header, read, row};

const DIRECTORY: &str = "examples/questions";

pub fn questions() -> String {
    let index = read(&format!("{DIRECTORY}/README.md"));
    let mut text = String::new();
    for section in index.split("\n## ").skip(1) {
        let mut items = section.split("\n- [");
        let title = items.next().unwrap().trim();
        text += &format!("\n## {title}\n\n{}", header(&["question", "answer"]));
        for item in items {
            let (question, rest) = item.split_once("](").expect(item);
            let (name, answer) = rest.split_once(')').expect(item);
            // Links to the manual are relative to the index, and the cookbook is in docs/.
            let answer = answer.replace("](../../docs/", "](");
            let answer = Vec::from_iter(answer.split_whitespace()).join(" ");
            text += &row(&[format!("[{question}](../{DIRECTORY}/{name})"), answer]);
        }
    }
    text
}
