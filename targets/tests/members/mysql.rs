use serde_json::json;

use super::{Servers, check_ids};

/// conda-forge's builds, as in the recipe of `mysql-group`.
const PATH: &str = "for program in ibd2sdi mysql_config_editor; do \
                    PATH=$(dirname $(realpath $(command -v $program))):$PATH; done";

/// Group communication needs the address of an interface, so it uses 127.0.0.1.
#[tokio::test]
#[ignore = "long: make test-all"]
async fn mysql_itself_lists_a_replica_and_then_its_group() {
    let mut servers = Servers::new(10);
    for port in [3306, 3307] {
        servers.start(&format!(
            "{PATH}; set -- unshare --user --map-user=1000 --map-group=1000 mysqld --no-defaults \
             --datadir=$PWD/{port} --innodb-redo-log-capacity=8M; \"$@\" --initialize-insecure && \
             exec \"$@\" --bind-address={{ip}} --port={port} --socket=$PWD/{port}.sock --mysqlx=OFF \
             --server-id={port} --gtid-mode=ON --enforce-gtid-consistency=ON \
             --plugin-load-add=group_replication.so --loose-group-replication-start-on-boot=OFF \
             --loose-group-replication-local-address=127.0.0.1:1{port} \
             --loose-group-replication-group-seeds=127.0.0.1:13306 --report-host={{ip}}"
        ));
    }
    let sql = async |port: u16, statements: &str| {
        let client = format!("mysql --no-defaults -S {port}.sock -u root");
        servers.run(&format!("{{ {PATH}; }} && {client} -e \"{statements}\"")).await
    };
    let login = |user: &str| {
        splitbrain_targets::make_driver("mysql", &json!({ "user": user }), &[].into()).unwrap()
    };
    let (admin, app) = (login("admin"), login("app"));
    sql(3306, "CREATE USER admin, app; GRANT ALL ON *.* TO admin").await;
    let source = "SOURCE_HOST = '{ip}', SOURCE_USER = 'admin', SOURCE_AUTO_POSITION = 1";
    sql(3307, &format!("CHANGE REPLICATION SOURCE TO {source}; START REPLICA")).await;
    let (source, replica) = ("source 3306 data clients", "replica 3307 data clients");
    check_ids(&[
        servers.expect(&admin, 3306, &[&format!("self {source}"), replica]).await,
        servers.expect(&admin, 3307, &[source, &format!("self {replica}")]).await,
    ]);
    let error = servers.ask(&app, 3306).await.unwrap_err();
    assert!(error.contains("GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.*"), "{error}");
    sql(3306, "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO app").await;
    servers.expect(&app, 3307, &[source, &format!("self {replica}")]).await;

    let group = "SET GLOBAL group_replication_group_name = '5b117b2a-1a00-4000-8000-000000000001'";
    let bootstrap = "GLOBAL group_replication_bootstrap_group = ON";
    sql(3306, &format!("{group}, {bootstrap}; START GROUP_REPLICATION")).await;
    sql(3307, &format!("STOP REPLICA; {group}; START GROUP_REPLICATION USER = 'admin'")).await;
    let (first, second) = ("member 3306 votes data clients", "member 3307 votes data clients");
    check_ids(&[
        servers.expect(&admin, 3306, &[&format!("self {first}"), second]).await,
        servers.expect(&admin, 3307, &[first, &format!("self {second}")]).await,
    ]);
    let error = servers.ask(&app, 3306).await.unwrap_err();
    assert!(error.contains("GRANT SELECT ON performance_schema."), "{error}");
}
