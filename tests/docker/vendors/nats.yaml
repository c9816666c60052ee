services:
  red:
    image: ${IMAGE}
    command: >
      --name red --jetstream --store_dir /data --user app --pass example
      --cluster_name demo --cluster nats://0.0.0.0:6222 --routes nats://red:6222,nats://green:6222,nats://blue:6222
  green:
    image: ${IMAGE}
    command: >
      --name green --jetstream --store_dir /data --user app --pass example
      --cluster_name demo --cluster nats://0.0.0.0:6222 --routes nats://red:6222,nats://green:6222,nats://blue:6222
  blue:
    image: ${IMAGE}
    command: >
      --name blue --jetstream --store_dir /data --user app --pass example
      --cluster_name demo --cluster nats://0.0.0.0:6222 --routes nats://red:6222,nats://green:6222,nats://blue:6222
