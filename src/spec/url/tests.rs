use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;

fn parse(text: &str) -> Result<ParsedUrl, String> {
    ConnectionUrl::parse(text, &|_| None)
}

#[test]
fn the_spellings_of_client_libraries_have_one_form() {
    for (text, expected, password) in [
        ("postgres://app:a%40b@db:6432/shop", "postgres://app@db:6432/shop", "a@b"),
        ("postgresql+psycopg://a%40b@[::1],h:1", "postgres://a%40b@[::1]:5432,h:1", ""),
        ("jdbc:postgresql://h/shop?user=app&password=a@b", "postgres://app@h:5432/shop", "a@b"),
        ("postgres:///shop?host=h&port=1", "postgres://h:1/shop", ""),
        (
            "postgres://h?sslmode=require&sslrootcert=/ca",
            "postgres://h:5432?sslmode=verify-full&sslrootcert=/ca",
            "",
        ),
        ("mysql2://u:p@h/d?ssl-mode=VERIFY_CA", "mysql://u@h:3306/d?sslmode=verify-full", "p"),
        ("mariadb://u@h?useSSL=true", "mysql://u@h:3306?sslmode=require", ""),
        ("redis://p@h/2", "redis://h:6379/2", "p"),
        ("rediss://u:p@h?ssl=false", "redis://u:@h:6379?sslmode=verify-full", "p"),
        ("rediss://:p@h?ssl_cert_reqs=none", "redis://h:6379?sslmode=require", "p"),
        (
            "mongodb://u:p@a,b/?authSource=x&tls=true",
            "mongodb://u@a:27017,b:27017?authSource=x&sslmode=verify-full",
            "p",
        ),
        ("nats://token@a,nats://token@b:1", "nats://a:4222,b:1", "token"),
    ] {
        let parsed = parse(text).unwrap();
        assert_eq!(parsed.url.to_string(), expected);
        assert_eq!(parsed.password.unwrap_or_default(), password, "{text}");
        let again = parse(expected).unwrap();
        assert_eq!((again.url, again.password), (parsed.url, None));
    }
}

#[test]
fn an_option_is_applied_listed_or_rejected() {
    assert_eq!(parse("mongodb://h/?w=1&appName=a&tls=true").unwrap().ignored, ["w", "appName"]);
    for option in
        ["sslmode=verify", "sslcrl=a", "channel_binding=require", "host=/run", "sslcert=a"]
    {
        assert!(parse(&format!("postgres://h/d?{option}")).is_err(), "{option}");
    }
    for text in
        ["http://u@h:1", "u:p@h:1", "mongodb+srv://h", "redis://h/a", "nats://a@h,nats://b@h"]
    {
        assert!(parse(text).is_err(), "{text}");
    }
}

#[test]
fn the_url_takes_precedence_over_the_environment() {
    let variables = [("PGUSER", "env"), ("PGSSLMODE", "verify-full"), ("REDISCLI_AUTH", "p")];
    let environment = |name: &str| Some(variables.iter().find(|it| it.0 == name)?.1.into());
    for (text, expected) in [
        ("postgres://h:1", "postgres://env@h:1?sslmode=verify-full"),
        ("postgres://u@h:1?sslmode=require", "postgres://u@h:1?sslmode=require"),
        ("mysql://h:1", "mysql://h:1"),
        ("redis://u@h:1", "redis://u:@h:1"),
        ("redis://p@h:1", "redis://h:1"),
    ] {
        assert_eq!(ConnectionUrl::parse(text, &environment).unwrap().url.to_string(), expected);
    }
}

#[test]
fn a_password_without_percent_encoding_is_read_whole_or_rejected_without_a_quote() {
    let pieces = ["hush", "7", "@", ":", "/", "?", "#", "=", "&", ",", "[", " "];
    let mut read = 0;
    for seed in 0..5000 {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let length = random.random_range(1..9);
        let password = String::from_iter((0..length).map(|_| *pieces.choose(random).unwrap()));
        match parse(&format!("postgres://app:{password}@db:1/shop?sslmode=require")) {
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
