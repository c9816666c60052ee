mod passwords;

use super::*;

fn parse(text: &str) -> Result<ParsedUrl, String> {
    ConnectionUrl::parse(text, &|_| None)
}

fn parse_with(text: &str, variables: &[(&str, &str)]) -> ParsedUrl {
    let environment = |name: &str| Some(variables.iter().find(|it| it.0 == name)?.1.into());
    ConnectionUrl::parse(text, &environment).unwrap()
}

/// Each line has a connection string, its canonical form and its password.
fn assert_forms(table: &str) {
    for line in table.trim().lines() {
        let columns = Vec::from_iter(line.split(" | ").map(str::trim));
        let parsed = parse(columns[0]).unwrap_or_else(|error| panic!("{line}: {error}"));
        assert_eq!(parsed.url.to_string(), columns[1], "{line}");
        assert_eq!(parsed.password.as_deref(), columns.get(2).copied(), "{line}");
        let again = parse(columns[1]).unwrap();
        assert_eq!((again.url, again.password), (parsed.url, None), "{line}");
        assert!(is_url(columns[0]), "{line}");
    }
}

#[test]
fn the_database_is_recognised_within_a_scheme() {
    assert_forms(
        "postgres://app:a%40b@db:6432/shop | postgres://app@db:6432/shop | a@b
         postgresql+psycopg://a%40b@[::1],h:1 | postgres://a%40b@[::1]:5432,h:1
         jdbc:postgresql://h/shop?user=app&password=a@b | postgres://app@h:5432/shop | a@b
         r2dbc:pool:postgresql://u:p@h | postgres://u@h:5432 | p
         postgis://h | postgres://h:5432
         jdbc:mariadb:sequential://a,b:1/d?user=u | mysql://u@a:3306,b:1/d
         jdbc:mysql:loadbalance://a,b/d | mysql://a:3306,b:3306/d
         jdbc:mysql:replication://a,b/d | mysql://a:3306,b:3306/d?unapplied=replication
         redis://p@h/2 | redis://h:6379/2 | p
         rediss+cluster://h | redis://h:6379?sslmode=verify-full
         tls://h | nats://h:4222?sslmode=verify-full
         https://u:p@a:1,https://b:2/ | https://u@a:1,b:2 | p
         zk://a,b/x/y | zookeeper://a:2181,b:2181/x/y
         pymemcache://a | memcached://a:11211",
    );
}

#[test]
fn the_hosts_of_the_application_are_kept_beside_those_of_the_members() {
    assert_forms(
        "postgres://a:1,b:2/shop?via=proxy,[::1]:3 | postgres://a:1,b:2/shop?via=proxy:5432,%5B::1%5D:3
         http://a:1,b:2?via=a:1 | http://a:1,b:2?via=a:1
         zookeeper://a:1,b:2/shop?via=b:2 | zookeeper://a:1,b:2/shop?via=b:2",
    );
    let [direct, proxied] =
        ["", "?via=c:3"].map(|it| parse(&format!("redis://a:1{it}")).unwrap().url);
    assert_eq!([direct.application_hosts(), proxied.application_hosts()], [["a:1"], ["c:3"]]);
    assert_eq!(direct.options_variable(), proxied.options_variable());
}

#[test]
fn every_form_for_sentinels_has_their_port_and_group() {
    assert_forms(
        "redis+sentinel://u:p@a,b:1/jobs/3 | redis://u:@a:26379,b:1/3?master_name=jobs | p
         redis+sentinel://a/jobs | redis://a:26379?master_name=jobs
         rediss-sentinel://p@a/3?timeout=1s#jobs | redis://a:26379/3?master_name=jobs&sslmode=verify-full&unapplied=timeout | p
         sentinel://:p@a/3;sentinel://:p@b/3 | redis://a:26379,b:26379/3 | p
         redis://a?master_name=jobs&addr=b:1 | redis://a:26379,b:1?master_name=jobs
         a, b:1,serviceName=jobs,password=p | redis://a:26379,b:1?master_name=jobs | p",
    );
}

#[test]
fn keywords_lists_and_wrappers_are_read() {
    assert_forms(
        r#"host=a,::1 port=1,2 dbname = d user=u password='p \' q' | postgres://u@a:1,[::1]:2/d | p ' q
           Host=a;Database=d;Username=u;Password="p;""";SSL Mode=Require; | postgres://u@a:5432/d?sslmode=require | p;"
           Server=a;Uid=u;Pwd=p | mysql://u@a:3306 | p
           pgsql:host=a;dbname=d | postgres://a:5432/d
           u:p%41@/@tcp(a:1)/d?parseTime=true | mysql://u@a:1/d?unapplied=parseTime | p%41@/
           mysql://u:p%41@tcp(a)/d?tls=true | mysql://u@a:3306/d?sslmode=verify-full | pA
           postgres:///d?host=a&port=1 | postgres://a:1/d
           postgres://u@/d?host=a:1&host=b | postgres://u@a:1,b:5432/d
           postgres:///d?host=a,b&port=1,2 | postgres://a:1,b:2/d
           postgres://a:1?port=2 | postgres://a:2
           nats://token@a,nats://token@b:1 | nats://a:4222,b:1 | token
           nats://u:p@a, nats://b | nats://u:@a:4222,b:4222 | p
           redis://h/0/cache | redis://h:6379/0?unapplied=namespace
           export DB_URL="postgres://u:p@h/d" | postgres://u@h:5432/d | p
           postgres://h/d # test | postgres://h:5432/d
           postgres://h?user=u&amp;password=p | postgres://u@h:5432 | p"#,
    );
}

#[test]
fn tls_is_as_strict_as_the_client_would_be() {
    assert_forms(
        "postgres://h?sslmode=require&sslrootcert=/ca | postgres://h:5432?sslmode=verify-ca&sslrootcert=/ca
         postgres://h?sslrootcert=/ca | postgres://h:5432?sslmode=verify-full&sslrootcert=/ca
         jdbc:postgresql://h?ssl&user=u | postgres://u@h:5432?sslmode=verify-full
         mysql2://u:p@h/d?ssl-mode=VERIFY_CA | mysql://u@h:3306/d?sslmode=verify-full | p
         mariadb://u@h?useSSL=true | mysql://u@h:3306?sslmode=require
         mariadb://u@h?sslMode=trust | mysql://u@h:3306?sslmode=require
         rediss://u:p@h?ssl=false | redis://u:@h:6379?sslmode=verify-full | p
         rediss://:p@h?ssl_cert_reqs=none | redis://h:6379?sslmode=require | p
         mysql://u@h?ssl_disabled=true | mysql://u@h:3306?sslmode=disable
         mysql://u@h?ssl_ca=/ca&ssl_verify_cert=true | mysql://u@h:3306?sslmode=verify-ca&sslrootcert=/ca
         mysql://u@h?ssl_ca=/ca&ssl_verify_cert=true&ssl_verify_identity=true | mysql://u@h:3306?sslmode=verify-full&sslrootcert=/ca
         mariadb://u@h?sslMode=verify-full&serverSslCert=/ca | mysql://u@h:3306?sslmode=verify-full&sslrootcert=/ca
         mysql://u@h?auth_plugin=mysql_native_password | mysql://u@h:3306?unapplied=auth_plugin
         postgres://h?sslmode=require&sslnegotiation=direct | postgres://h:5432?sslmode=require&unapplied=sslnegotiation
         rediss://h/#insecure | redis://h:6379?sslmode=require
         mongodb://a/?tlsCAFile=/ca&tlsAllowInvalidHostnames=true | mongodb://a:27017?sslmode=verify-ca&sslrootcert=/ca
         mongodb://u:p@a,b/?authSource=x&tls=true | mongodb://u@a:27017,b:27017?authSource=x&sslmode=verify-full | p",
    );
}

#[test]
fn options_that_decide_a_verdict_choose_settings_and_others_keep_only_their_names() {
    assert_forms(
        r"mongodb://h/?w=1&appName=a&journal=true | mongodb://h:27017?w=1&journal=true&unapplied=appName
          postgres://h?target_session_attrs=any | postgres://h:5432?unapplied=target_session_attrs
          postgres://h?options=-c+a%3D1&currentSchema=s | postgres://h:5432?options=-c%20a%3D1%20-c%20search_path%3Ds
          postgres://h?options=-cdefault_transaction_isolation=repeatable\%20read | postgres://h:5432?default_transaction_isolation=repeatable-read",
    );
    for (text, expected) in [
        ("mongodb://h/?w=0", ("write-concern", "1", true)),
        ("mongodb://h/?w=majority", ("write-concern", "majority", false)),
        ("mongodb://h/?readConcernLevel=linearizable", ("read-concern", "linearizable", false)),
        ("mongodb://h/?readPreference=secondaryPreferred", ("read-preference", "nearest", true)),
        ("jdbc:postgresql://h?targetServerType=primary", ("read", "primary", false)),
        ("host=a,b target_session_attrs=any", ("read", "own", true)),
        (
            "u@tcp(h)/?transaction_isolation=%27READ-COMMITTED%27",
            ("isolation", "read-committed", false),
        ),
        ("redis://h?route_randomly=true", ("read", "replica", true)),
    ] {
        let choice = parse(text).unwrap().url.choices.remove(0);
        assert_eq!(
            (choice.setting, &*choice.value, choice.difference.is_some()),
            expected,
            "{text}"
        );
    }
}

#[test]
fn an_error_has_the_cause_or_what_to_write() {
    for (text, expected) in [
        ("postgres://h/d?sslmode=verify", "could weaken"),
        ("postgres://h/d?sslcrl=a", "could weaken"),
        ("postgres://h/d?ssl_min_protocol_version=TLSv1.3", "could weaken"),
        ("mysql://h/d?auth_plugin=authentication_kerberos_client", "could weaken"),
        ("postgres://h/d?channel_binding=require", "could weaken"),
        ("postgres://h/d?host=/run", "Unix sockets"),
        ("u@unix(/run/s)/d", "Unix sockets"),
        ("postgres://h/d?sslcert=a", "needs both"),
        ("postgres://h/d?sslmode=require&sslcert=ca.pem", "use `sslrootcert`"),
        ("postgres://${HOST}/d", "not expanded"),
        ("host=a,b,c port=1,2", "one for each host"),
        ("jdbc:postgresql://h/d;user=u", "write `postgres://USER"),
        ("jdbc:postgresql:shop", "write `postgres://USER"),
        ("ecto://u:p@h/d", "write `postgres://u@h:5432/d` or `mysql://u@h:3306/d`"),
        ("Server=h;Database=d", "Write `postgres://"),
        ("amqp://u:p@h/%2f", "`--target rabbitmq --attach h:5672`"),
        ("PLAINTEXT://h:1", "`--target kafka --attach h:1`"),
        ("u:p@h:1", "names no kind of server"),
        ("mongodb+srv://h", "List the hosts"),
        ("redis://h/a", "number of a database"),
        ("memcached://u:p@h", "neither logins nor TLS"),
        ("nats://a@h,nats://b@h", "differ"),
        ("http://a,https://b", "differ"),
    ] {
        let error = parse(text).err().unwrap_or_default();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn the_url_takes_precedence_over_the_environment() {
    let variables = [
        ("PGUSER", "env"),
        ("PGSSLMODE", "verify-full"),
        ("REDISCLI_AUTH", "p"),
        ("ETCDCTL_CACERT", "/ca"),
        ("ETCDCTL_USER", "root:p"),
    ];
    for (text, expected) in [
        ("postgres://h:1", "postgres://env@h:1?sslmode=verify-full"),
        ("postgres://u@h:1?sslmode=require", "postgres://u@h:1?sslmode=require"),
        ("mysql://h:1", "mysql://h:1"),
        ("redis://u@h:1", "redis://u:@h:1"),
        ("redis://p@h:1", "redis://h:1"),
        ("etcd://h:1", "https://root@h:1?sslrootcert=/ca"),
        ("http://u@h:1", "http://u@h:1"),
    ] {
        let url = parse_with(text, &variables).url;
        assert_eq!(url.to_string(), expected);
        assert_eq!(parse_with(expected, &variables).url, url);
    }
}

#[test]
fn a_stored_password_is_used_only_for_its_own_login() {
    let file = "# h:1:d:u:comment\nh:1:d:u\nh:1:d:u:a\\:b\n*:2:*:u:other port\n";
    let in_file = |text| parse(text).unwrap().url.password_in_file(file);
    assert_eq!(in_file("postgres://u@h:1/d").unwrap(), "a:b");
    assert_eq!(in_file("postgres://u@a:3,b:2").unwrap(), "other port");
    assert_eq!([in_file("postgres://v@h:1/d"), in_file("postgres://u@h:1/e")], [None, None]);

    let login = |name: &str| (name == "ETCDCTL_USER").then(|| "root:a:b".to_string());
    let stored = |text| parse(text).unwrap().url.stored_password(&login);
    assert_eq!([stored("http://root@h"), stored("http://u@h")], [Some("a:b".into()), None]);
}
