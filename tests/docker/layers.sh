# shellcheck shell=bash disable=SC2154
# Builds `docker save` archives in the current directory, from the Debian packages unpacked in $packages.

# copy PATH...: from the packages to the same path of the current layer.
copy() {
    local path
    for path; do
        mkdir -p ".$(dirname "$path")"
        cp -R "$packages$path" ".$path"
    done
}

# program PATH [NAME]: from the packages to /usr/local/bin.
program() {
    install -D "$packages$1" "usr/local/bin/${2:-$(basename "$1")}"
}

# Adds the shared libraries that the current layer's programs and modules load.
add_libraries() {
    local triplet library
    triplet=$(uname -m)-linux-gnu
    { find . -type f \( -perm -u+x -o -name '*.so' \) -print0 |
        LD_LIBRARY_PATH=$packages/usr/lib/$triplet:$packages/lib/$triplet xargs -0 ldd 2>/dev/null || true; } |
        awk '/^\t/ { for (i = 1; i <= NF; i++) if ($i ~ /^\//) print $i }' | sort -u |
        while read -r library; do
            [[ $library == "$PWD"/* ]] || install -D "$library" ".${library#"$packages"}"
        done
}

# archive OWNER TAR-ARGUMENT...
archive() {
    tar --create --sort=name --mtime=@1700000000 --numeric-owner --owner="$1" --group="$1" "${@:2}"
}

# layer NAME: writes NAME.layer with the files of layer_NAME.
layer() {
    mkdir "$1"
    (cd "$1" && "layer_$1" && add_libraries && archive 0 -- *) >"$1.layer"
}

# owned NAME OWNER DIRECTORY...: writes NAME.layer with empty directories of that owner.
owned() {
    mkdir "$1"
    (cd "$1" && mkdir -p "${@:3}" && archive "$2" --no-recursion "${@:3}") >"$1.layer"
}

# image NAME CONFIG LAYER...: writes ../NAME.tar. CONFIG has the fields of the image's `config` object.
# The image is tagged $tag, or local/NAME:latest.
image() {
    local name=$1 config=$2 layer digest digests=() files=()
    mkdir "$name.image"
    for layer in "${@:3}"; do
        digest=$(sha256sum <"$layer.layer" | cut -d' ' -f1)
        mkdir "$name.image/$digest"
        ln "$layer.layer" "$name.image/$digest/layer.tar"
        digests+=("\"sha256:$digest\"")
        files+=("\"$digest/layer.tar\"")
    done
    local IFS=,
    config="{\"architecture\":\"$(dpkg --print-architecture)\",\"os\":\"linux\",\"config\":{$config},
        \"rootfs\":{\"type\":\"layers\",\"diff_ids\":[${digests[*]}]}}"
    digest=$(printf %s "$config" | sha256sum | cut -d' ' -f1)
    printf %s "$config" >"$name.image/$digest.json"
    echo "[{\"Config\":\"$digest.json\",\"RepoTags\":[\"${tag:-local/$name:latest}\"],\"Layers\":[${files[*]}]}]" \
        >"$name.image/manifest.json"
    (cd "$name.image" && archive 0 -- *) >"../$name.tar"
}

layer_base() {
    mkdir -p etc tmp root var/run
    chmod 1777 tmp
    echo 'hosts: files dns' >etc/nsswitch.conf
    printf '%s\n' root:x:0:0::/root:/bin/sh postgres:x:70:70::/var/lib/postgresql:/bin/sh \
        redis:x:999:999::/data:/bin/sh nonroot:x:65532:65532::/data:/bin/false >etc/passwd
    printf '%s\n' root:x:0: postgres:x:70: redis:x:999: nonroot:x:65532: >etc/group
}

layer_etcd() {
    program /usr/bin/etcd
    program /usr/bin/etcdctl
}
