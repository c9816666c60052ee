//! No generated URL gets its password into an error or into the canonical form, which is all that is printed.

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::super::{has_password, is_url};
use super::parse;

/// `§` stands for the password.
const FORMS: [&str; 16] = [
    "postgres://app:§@db:1/shop?sslmode=require",
    "DB_URL='postgresql+psycopg://app:§@/shop?host=a:1&host=b:2'",
    "jdbc:postgresql://a:1,b:2/shop?user=app&password=§",
    "jdbc:mysql:replication://a,b/shop?password=§&user=app&useSSL=false",
    "host=a port=1 user=app password=§ dbname=shop",
    "Host=a;Username=app;Password=§;Database=shop",
    "app:§@tcp(db:1)/shop?parseTime=true",
    "mongodb://app:§@a:1,b:2/shop?w=1",
    "redis+sentinel://:§@a:1,b:2/jobs/0",
    "redis-sentinel://§@a:1/0#jobs",
    "sentinel://:§@a:1;sentinel://:§@b:2",
    "a:1,password=§,abortConnect=false",
    "nats://app:§@a:1, nats://app:§@b:2",
    "https://app:§@a:1,https://b:2",
    "amqp://app:§@db:1/shop",
    "ecto://app:§@db/shop",
];
const SEPARATORS: [&str; 13] = ["@", ":", "/", "?", "#", "=", "&", ",", ";", " ", "[", "'", "%"];

/// What a message or a stored run could show of it.
fn shown(text: &str) -> String {
    parse(text).map_or_else(|error| error, |parsed| parsed.url.to_string())
}

fn unencoded(random: &mut impl Rng) -> String {
    let length = random.random_range(1..9);
    let piece = |_| match random.random_range(0..4) {
        0 => "hush",
        1 => "7",
        _ => SEPARATORS.choose(random).copied().unwrap(),
    };
    (0..length).map(piece).collect()
}

#[test]
fn a_password_without_percent_encoding_is_read_whole_or_rejected_without_a_quote() {
    let mut read = 0;
    for seed in 0..5000 {
        let password = unencoded(&mut ChaCha8Rng::seed_from_u64(seed)).replace('%', "7");
        match parse(&FORMS[0].replace('§', &password)) {
            Ok(parsed) => {
                assert_eq!(parsed.password.as_ref(), Some(&password));
                assert_eq!(parsed.url.to_string(), "postgres://app@db:1/shop?sslmode=require");
                read += 1;
            }
            Err(error) => assert!(!error.contains("hush"), "{error}"),
        }
    }
    assert!(read > 4900, "{read}");
}

#[test]
fn no_part_of_such_a_password_is_shown_in_any_form() {
    let mut revealing = Vec::new();
    for form in FORMS {
        assert!(has_password(&form.replace('§', "hush")), "{form}");
        for seed in 0..200 {
            let mut password = unencoded(&mut ChaCha8Rng::seed_from_u64(seed));
            // In a login that is only a password, a colon ends a user, for the application too.
            password.retain(|c| c != ':' || !form.contains("//§"));
            let text = form.replace('§', &password);
            // Likewise, `password=a&hush=b` has an option `hush`.
            let may_have_option = !form.contains("§@") && password.contains('=');
            let mut shown = shown(&text);
            shown.truncate(
                shown.find("unapplied=").filter(|_| may_have_option).unwrap_or(shown.len()),
            );
            revealing.extend(shown.contains("hush").then(|| format!("{text} => {shown}")));
        }
    }
    assert!(revealing.is_empty(), "{revealing:#?}");
}

/// Every single separator is removed, doubled or replaced by every other.
#[test]
fn a_wrong_separator_does_not_reveal_the_password() {
    let (mut tried, mut revealing) = (0, Vec::new());
    for form in FORMS {
        for (at, old) in form.match_indices(|c: char| c.is_ascii_punctuation() || c == ' ') {
            let is_delimiter = form[at..].starts_with(":§") || form[..at + 1].ends_with("§@");
            for new in SEPARATORS.into_iter().chain(["", &old.repeat(2)]) {
                let text = [&form[..at], new, &form[at + 1..]].concat().replace('§', "hush");
                let is_hidden = is_url(&text) && !shown(&text).contains("hush");
                // With other delimiters of the login, a password can be a valid user or host.
                let moves_login = is_delimiter || new == "@" && form.contains("//§");
                let is_excused = is_hidden || moves_login && is_other_valid_url(&text);
                tried += 1;
                revealing.extend((!is_excused).then(|| format!("{text} => {}", shown(&text))));
            }
        }
    }
    assert!(tried > 2000 && revealing.is_empty(), "of {tried}: {revealing:#?}");
}

/// Whether it is a valid URL without a password, or with another one.
fn is_other_valid_url(text: &str) -> bool {
    let text = text.replace("amqp", "mysql").replace("ecto", "mysql");
    parse(&text).is_ok_and(|parsed| parsed.password.is_none_or(|it| it != "hush"))
}
