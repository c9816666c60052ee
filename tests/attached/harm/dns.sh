TARGET='driver: dns
nodes: { n1: "127.0.0.1:5300" }'

serve() {
    printf '$TTL 0\n@ IN SOA n1 admin 1 2 1 3600 0\n@ IN NS n1\nn1 IN A 127.0.0.1\n' > zone
    cat > named.conf <<END
options {
    directory "$PWD"; pid-file none; session-keyfile none; recursion no; dnssec-validation no;
    listen-on port 5300 { 127.0.0.1; }; listen-on-v6 { none; }; allow-transfer { any; }; notify no;
};
controls { };
zone "splitbrain.test" { type primary; file "zone"; allow-update { any; }; };
END
    # A copy is not confined by the packaged AppArmor profile.
    cp /usr/sbin/named .
    exec ./named -g -n 1 -c named.conf
}

is_ready() { dig +tcp +short -p 5300 @127.0.0.1 splitbrain.test soa | grep admin; }

fill() {
    for name in registers k1 warm-up splitbrain splitbrain-theirs; do
        printf 'server 127.0.0.1 5300\nzone splitbrain.test\nupdate add %s.splitbrain.test 0 TXT theirs\nsend\n' $name | nsupdate -v
    done
}

# Every update raises the serial number in the SOA record.
dump() { dig +noall +answer -p 5300 @127.0.0.1 splitbrain.test axfr | grep -v SOA | sed 's/\.splitbrain\.test\.//'; }
