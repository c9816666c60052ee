//! A Chromium tab, driven through the DevTools protocol: JSON messages, each ended by a NUL, on
//! descriptors 3 and 4.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdout, Command, Stdio};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::browser::{HEADLESS, browser_directory, chromium};
use crate::scene::eventually;

pub struct Tab {
    chromium: Child,
    messages: BufReader<ChildStdout>,
    session: Option<Value>,
    last_id: u64,
    /// Uncaught exceptions and violations of the content security policy.
    pub errors: Vec<Value>,
    _profile: TempDir,
}

impl Tab {
    pub fn open(url: &str) -> Tab {
        let profile = browser_directory();
        let mut chromium = Command::new("sh")
            .args(["-c", "exec \"$0\" \"$@\" 3<&0 4>&1 </dev/null >/dev/null 2>&1"])
            .arg(chromium())
            .args(HEADLESS)
            .arg("--remote-debugging-pipe")
            .arg(format!("--user-data-dir={}", profile.path().display()))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let messages = BufReader::new(chromium.stdout.take().unwrap());
        let errors = Vec::new();
        let mut tab =
            Tab { chromium, messages, session: None, last_id: 0, errors, _profile: profile };
        let target = tab.call("Target.createTarget", json!({ "url": "about:blank" }));
        let attach = json!({ "targetId": target["targetId"], "flatten": true });
        tab.session = Some(tab.call("Target.attachToTarget", attach)["sessionId"].take());
        tab.call("Runtime.enable", json!({}));
        tab.call("Log.enable", json!({}));
        tab.call("Page.navigate", json!({ "url": url }));
        tab
    }

    pub fn evaluate(&mut self, expression: &str) -> Value {
        let parameters =
            json!({ "expression": expression, "returnByValue": true, "awaitPromise": true });
        self.call("Runtime.evaluate", parameters)["result"]["value"].take()
    }

    /// The visible text of the first element that matches, with single spaces.
    pub fn text(&mut self, selector: &str) -> String {
        let element = format!("document.querySelector({selector:?})");
        let text = self.evaluate(&format!("{element}?.innerText ?? {element}?.textContent"));
        text.as_str().unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ")
    }

    #[track_caller]
    pub fn wait_for(&mut self, selector: &str, text: &str) {
        eventually(&format!("`{text}` in {selector}"), || self.text(selector).contains(text));
    }

    /// Clicks the centre of the first matching element with this text, and waits for its action.
    #[track_caller]
    pub fn click(&mut self, selector: &str, text: &str) {
        let centre = self.evaluate(&format!(
            "{{ const it = [...document.querySelectorAll({selector:?})]
                  .find((it) => it.textContent.includes({text:?}));
                it.scrollIntoView({{ block: 'center' }});
                const {{ x, y, width, height }} = it.getBoundingClientRect();
                [x + width / 2, y + height / 2] }}"
        ));
        assert!(centre.is_array(), "there is no {selector} with `{text}`");
        for kind in ["mousePressed", "mouseReleased"] {
            let (x, y) = (&centre[0], &centre[1]);
            let event = json!({ "type": kind, "x": x, "y": y, "button": "left", "clickCount": 1 });
            self.call("Input.dispatchMouseEvent", event);
        }
        eventually("the action's end", || {
            self.evaluate("!document.querySelector('.busy')") == true
        });
    }

    /// Presses a key, given by its name and its virtual key code.
    pub fn press(&mut self, key: &str, code: u32) {
        for kind in ["rawKeyDown", "keyUp"] {
            let event = json!({ "type": kind, "key": key, "windowsVirtualKeyCode": code });
            self.call("Input.dispatchKeyEvent", event);
        }
    }

    pub fn resize(&mut self, width: u32, height: u32) {
        let size =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", size);
    }

    /// The number of matching elements that are displayed.
    pub fn count(&mut self, selector: &str) -> u64 {
        let all = format!("[...document.querySelectorAll({selector:?})]");
        self.evaluate(&format!("{all}.filter((it) => it.checkVisibility()).length"))
            .as_u64()
            .unwrap()
    }

    fn call(&mut self, method: &str, parameters: Value) -> Value {
        self.last_id += 1;
        let mut request = json!({ "id": self.last_id, "method": method, "params": parameters });
        if let Some(session) = &self.session {
            request["sessionId"] = session.clone();
        }
        let _ = self.chromium.stdin.as_mut().unwrap().write_all(format!("{request}\0").as_bytes());
        loop {
            let mut bytes = Vec::new();
            self.messages.read_until(0, &mut bytes).unwrap();
            assert!(bytes.pop().is_some(), "Chromium exited unexpectedly");
            let mut message: Value = serde_json::from_slice(&bytes).unwrap();
            if message["id"] == self.last_id {
                return message["result"].take();
            }
            let is_blocked = message["params"]["entry"]["source"] == "security";
            if is_blocked || message["method"] == "Runtime.exceptionThrown" {
                self.errors.push(message);
            }
        }
    }
}

impl Drop for Tab {
    fn drop(&mut self) {
        // `wait` closes the pipe, at which Chromium exits with all its processes.
        let _ = self.chromium.wait();
    }
}
