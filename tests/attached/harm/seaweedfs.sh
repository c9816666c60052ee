TARGET='driver: seaweedfs
nodes: { n1: "127.0.0.1:8333" }'
OPTIONAL=weed

serve() {
    echo '{"identities": [{"name": "splitbrain", "actions": ["Admin", "Read", "List", "Write"],
           "credentials": [{"accessKey": "splitbrain", "secretKey": "splitbrain-secret"}]}]}' > s3.json
    exec weed server -dir . -ip 127.0.0.1 -master.peers none -master.volumeSizeLimitMB 8 -volume.max 99 -s3 -s3.config s3.json
}

# The filer has a directory per bucket.
filer() { curl -sSf -m 30 -H 'Accept: application/json' "http://127.0.0.1:8888/buckets/$1"; }

s3() {
    curl -sSf -m 30 --aws-sigv4 aws:amz:us-east-1:s3 -u splitbrain:splitbrain-secret \
        -H "x-amz-content-sha256: $(printf %s "${3-}" | sha256sum | cut -c -64)" \
        -H 'Content-Type: text/plain' -X "$1" "http://127.0.0.1:8333/$2" ${3+-d "$3"}
}

is_ready() {
    s3 PUT logs || true
    s3 PUT logs/k1 theirs
}

fill() {
    for bucket in registers splitbrain-theirs; do
        s3 PUT $bucket
        s3 PUT $bucket/k1 theirs
    done
}

entries() { filer "$1?limit=999" | grep -o '"FullPath":"[^"]*' | sed 's,.*/,,' | grep -v '^\.'; }

dump() {
    for bucket in $(entries ''); do
        echo "$bucket"
        for key in $(entries "$bucket/"); do echo "$bucket $key $(filer "$bucket/$key")"; done
    done
}

precreate() { s3 DELETE registers/k1; }
