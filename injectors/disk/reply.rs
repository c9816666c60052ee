//! Replies to the kernel. Each request has a reply type of its own, hence the macros.

/// Responds with the value, or with the error.
macro_rules! answer {
    ($shared:expr, $reply:ident, $result:expr, $value:pat => $answer:expr) => {
        match $result {
            Ok($value) => $answer,
            Err(error) => $reply.error($shared.failed(error)),
        }
    };
}

/// Passes a change through the gate, and then responds as `answer!` does.
macro_rules! change {
    ($shared:expr, $reply:ident, ($call:expr, $paths:expr), $apply:expr, $value:pat => $answer:expr) => {{
        let shared = std::sync::Arc::clone($shared);
        let (call, paths): (_, Vec<_>) = ($call.into(), $paths.into_iter().collect());
        let apply = Box::new(move |call, paths: &[std::path::PathBuf]| {
            let result: std::io::Result<_> = $apply(&shared);
            let is_ok = result.is_ok();
            shared.observe(call, paths, is_ok);
            let send = Box::new(move || answer!(shared, $reply, result, $value => $answer));
            $crate::disk::gate::Response { is_ok, send }
        });
        $shared.gate.submit($crate::disk::gate::Change { call, paths, apply });
    }};
}

pub(super) use {answer, change};
