//! [`NativeTypes`] as a list, which `plan.yaml` stores. Each type is followed by its restrictions, as in `set`,
//! `grow-only-set`.

use super::native_types::{NativeType, NativeTypes};

const GROW_ONLY: &str = "grow-only-";
const KEYLESS: &str = "keyless-";

pub fn encode_types(types: &NativeTypes) -> Vec<String> {
    let mut list = Vec::new();
    for NativeType { name, is_grow_only, is_keyless } in &types.0 {
        list.push(name.clone());
        list.extend(is_grow_only.then(|| format!("{GROW_ONLY}{name}")));
        list.extend(is_keyless.then(|| format!("{KEYLESS}{name}")));
    }
    list
}

pub fn decode_types(list: &[String]) -> NativeTypes {
    let names = list.iter().filter(|it| !it.starts_with(GROW_ONLY) && !it.starts_with(KEYLESS));
    let native = |name: &String| NativeType {
        name: name.clone(),
        is_grow_only: is_restricted(list, GROW_ONLY, name),
        is_keyless: is_restricted(list, KEYLESS, name),
    };
    NativeTypes(names.map(native).collect())
}

impl From<Vec<String>> for NativeTypes {
    fn from(list: Vec<String>) -> NativeTypes {
        decode_types(&list)
    }
}

impl From<NativeTypes> for Vec<String> {
    fn from(types: NativeTypes) -> Vec<String> {
        encode_types(&types)
    }
}

fn is_restricted(list: &[String], restriction: &str, name: &str) -> bool {
    list.iter().any(|entry| entry.strip_prefix(restriction) == Some(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restrictions_survive_encoding() {
        let list = ["set", "grow-only-set", "keyless-set", "log", "counter", "keyless-counter"];
        let list = list.map(String::from);
        let types = decode_types(&list);
        let read: Vec<_> =
            types.0.iter().map(|it| (&*it.name, it.is_grow_only, it.is_keyless)).collect();
        assert_eq!(read, [("set", true, true), ("log", false, false), ("counter", false, true)]);
        assert_eq!(encode_types(&types), list);
    }
}
