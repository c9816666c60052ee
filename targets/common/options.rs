//! The options that a server [reports](crate::driver::Driver::options).

use splitbrain_checkers::history::Name;

/// One server's response to a query for its options.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerOptions {
    /// The node that responded. For a sentinel's options, that may be a supporting node.
    pub node: Name,
    /// Names and values as the server spells them. It may have more than the requested ones.
    pub values: Vec<(String, String)>,
    /// Why some or all are missing, such as a missing privilege.
    pub error: Option<String>,
}

impl ServerOptions {
    /// The values of `node`, or the error that prevented reading any.
    pub fn new(node: &Name, values: Result<Vec<(String, String)>, String>) -> ServerOptions {
        let error = values.as_ref().err().cloned();
        ServerOptions { node: node.clone(), values: values.unwrap_or_default(), error }
    }
}
