//! Recipes that have a server's sources among their `files`. They are joined at compile time, so that the
//! sources stay ordinary files that can be linted.

/// The line that opens a YAML block, and the block's content.
type Source = (&'static str, &'static str);

/// A target's `cluster.yaml`, followed by these files of its `server` directory. `opening` starts the field
/// `files`, unless the recipe ends with it.
macro_rules! recipe {
    ($target:literal, $opening:literal, [$($name:literal),*]) => {{
        const HEAD: &str = concat!(include_str!(concat!("../", $target, "/cluster.yaml")), $opening);
        const SOURCES: &[Source] =
            &[$((concat!("  ", $name, ": |\n"), include_str!(concat!("../", $target, "/server/", $name)))),*];
        const LENGTH: usize = assemble::<0>(HEAD, SOURCES).length;
        const BYTES: &[u8] = &assemble::<LENGTH>(HEAD, SOURCES).bytes;
        match std::str::from_utf8(BYTES) {
            Ok(recipe) => recipe,
            Err(_) => panic!("only ASCII is added to the sources"),
        }
    }};
}

pub(crate) const CRDT: &str = recipe!(
    "crdt",
    "files:\n",
    ["main.cjs", "store.cjs", "peers.cjs", "yjs.cjs", "automerge.cjs", "last-write.cjs"]
);
pub(crate) const VARNISH: &str = recipe!("varnish", "", ["origin.py"]);

/// Counts all bytes and keeps the first `N`.
struct Buffer<const N: usize> {
    bytes: [u8; N],
    length: usize,
}

impl<const N: usize> Buffer<N> {
    const fn push(&mut self, mut bytes: &[u8]) {
        while let [byte, rest @ ..] = bytes {
            if self.length < N {
                self.bytes[self.length] = *byte;
            }
            self.length += 1;
            bytes = rest;
        }
    }

    /// Indents the source and doubles its braces, which would otherwise be placeholders.
    const fn push_block(&mut self, mut source: &[u8]) {
        let mut previous = b'\n';
        while let [byte, rest @ ..] = source {
            if previous == b'\n' && *byte != b'\n' {
                self.push(b"    ");
            }
            match *byte {
                brace @ (b'{' | b'}') => self.push(&[brace, brace]),
                other => self.push(&[other]),
            }
            (previous, source) = (*byte, rest);
        }
    }
}

const fn assemble<const N: usize>(head: &str, mut sources: &[Source]) -> Buffer<N> {
    let mut buffer = Buffer { bytes: [0; N], length: 0 };
    buffer.push(head.as_bytes());
    while let [(opening, source), rest @ ..] = sources {
        buffer.push(opening.as_bytes());
        buffer.push_block(source.as_bytes());
        sources = rest;
    }
    buffer
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recipe_contains_its_sources_with_escaped_braces() {
        for (recipe, name, source) in [
            (CRDT, "main.cjs", include_str!("../crdt/server/main.cjs")),
            (CRDT, "last-write.cjs", include_str!("../crdt/server/last-write.cjs")),
            (VARNISH, "origin.py", include_str!("../varnish/server/origin.py")),
        ] {
            let recipe: serde_json::Value = serde_yaml::from_str(recipe).unwrap();
            assert_eq!(recipe["files"][name], source.replace('{', "{{").replace('}', "}}"));
        }
    }
}
