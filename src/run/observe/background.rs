//! A task with a thread and a runtime of its own, so that faults and clients never wait for it.

use std::io;
use std::thread::{self, JoinHandle};

use tokio::sync::oneshot;

/// Runs until it is dropped.
pub struct Background {
    running: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

impl Background {
    pub fn start(name: &str, task: impl AsyncFnOnce() + Send + 'static) -> io::Result<Background> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (stop, stopped) = oneshot::channel();
        let work = move || {
            runtime.block_on(async move {
                tokio::select! {
                    () = task() => {}
                    _ = stopped => {}
                }
            });
            runtime.shutdown_background();
        };
        let thread = thread::Builder::new().name(name.into()).spawn(work)?;
        Ok(Background { running: Some((stop, thread)) })
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.running.take() {
            drop(stop);
            // A panic on the thread has been printed.
            let _ = thread.join();
        }
    }
}
