# shellcheck shell=bash disable=SC2016,SC2154
# What tests/freeze-release has a release store. For a new kind of stored data, add a part here and one to 'describe' of steps.sh.

is_since() { printf '%s\n' "$1" "$version" | sort --check=quiet --version-sort; }

# An OCI layout of a few hundred bytes, whose program waits for ever, or exits with 0 if it has an argument.
make_image() {
    mkdir -p "$scratch"/root/{data,seed,etc}
    echo 'a file of the image' >"$scratch/root/seed/note"
    cc -static -nostdlib -s -Wl,-n,--build-id=none -x assembler -o "$scratch/root/wait" - <<'ASM'
        .globl _start
_start: cmpq $1, (%rsp); jne done
        mov $34, %eax; syscall
done:   mov $60, %eax; xor %edi, %edi; syscall
ASM
    tar --create --file "$scratch/layer.tar" --directory "$scratch/root" .
    python3 - "$scratch/layer.tar" <<'PYTHON'
import hashlib, json, os, sys
os.makedirs('image/blobs/sha256')
def add(kind, content):
    digest = hashlib.sha256(content).hexdigest()
    open('image/blobs/sha256/' + digest, 'wb').write(content)
    return {'mediaType': 'application/vnd.oci.image.' + kind, 'digest': 'sha256:' + digest, 'size': len(content)}
layer = add('layer.v1.tar', open(sys.argv[1], 'rb').read())
config = {'architecture': 'amd64', 'os': 'linux', 'config': {'Entrypoint': ['/wait'], 'StopSignal': 'SIGKILL'},
          'rootfs': {'type': 'layers', 'diff_ids': [layer['digest']]}}
manifest = {'schemaVersion': 2, 'mediaType': 'application/vnd.oci.image.manifest.v1+json',
            'config': add('config.v1+json', json.dumps(config).encode()), 'layers': [layer]}
json.dump({'schemaVersion': 2, 'manifests': [add('manifest.v1+json', json.dumps(manifest).encode())]}, open('image/index.json', 'w'))
json.dump({'imageLayoutVersion': '1.0.0'}, open('image/oci-layout', 'w'))
PYTHON
}

# write_inside SERVICE FILE TEXT, as the container's root would.
write_inside() {
    local root
    root=$(process_of "$1")/root
    echo "$3" >"$root$2"
    chown --reference "$root$(dirname "$2")" "$root$2"
}

fill_records() {
    crux operator add night --role trust
    crux trust deny thief vault1 --operator-key night.operator
    crux info put shop/motd 'a value'
    echo 'a file' | crux files put /dev/stdin >file.sum
    echo 'a secret of vault1' | crux secret set vault1 password
    crux manifest set vault1 colour=red
    crux manifest set vault1 colour=blue
    echo 'a secret of box1' | crux secret set box1 password
}

fill_services() {
    local snapshot=''
    ! is_since 0.3.0 || snapshot='snapshot every "0 0 29 2 *" keep 3'
    printf '#!/bin/sh\nexec /bin/sleep 7500\n' >wait.sh
    printf '#!/bin/sh\nexit 3\n' >crash.sh
    chmod 755 wait.sh crash.sh
    crux publish wait.sh --as web1_1
    crux publish wait.sh --as flaky1_1
    cat >shop.khan <<KHAN
run web1 x2
run flaky1
run vault1 {
  exec "/bin/sleep" "7500"
  volume data
  env DATA = "\${volume.data}"
  env PASSWORD = "\${secret.password}"
  $snapshot
}
run box1 {
  image "./image"
  volume data at "/data"
  env PASSWORD = "\${secret.password}"
  $snapshot
}
KHAN
    crux apply shop.khan --wait
    crux exec vault1 -- sh -c 'cd "$DATA"; echo a note >note; chmod 640 note; ln -s note link; mkdir deep; truncate -s 1M deep/holes'
    write_inside box1 /data/note 'a note of box1'

    crux publish wait.sh --as web1_2
    crux update web1 --wait
    crux publish crash.sh --as flaky1_2
    crux update flaky1 --wait || true
}

fill_jobs() {
    cat >jobs.khan <<'KHAN'
once migrate1 { exec "/bin/true" }
every "0 0 29 2 *" run report1 { exec "/bin/true" }
KHAN
    crux apply jobs.khan --wait
    crux job run report1 --wait
}

fill_horde() {
    crux horde create bank --nodes all --instances 2
    crux horde operator add ada --role deploy --horde bank
    echo 'run teller1 { exec "/bin/sleep" "7500" }' >bank.khan
    echo 'run teller2 x2 { exec "/bin/sleep" "7500" }' >more-tellers.khan
    crux apply bank.khan --horde bank --operator-key ada.operator --wait
}

fill_objects() {
    local -r bucket=http://127.0.0.1:9000/things
    json "'user = \"%s:%s\"' % (it['accessKey'], it['secretKey'])" s3 key new ci >s3.curl
    retry s3 -X PUT "$bucket"
    s3 -X PUT -d 'an object' -H 'x-amz-meta-colour: green' -H 'content-type: text/plain' "$bucket/plain"
    local upload tag
    upload=$(s3 -X POST "$bucket/parts?uploads=" | grep -oP '<UploadId>\K[^<]*')
    tag=$(s3 -X PUT -d 'an object in parts' -o /dev/null -w '%header{etag}' "$bucket/parts?partNumber=1&uploadId=$upload")
    s3 -d "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$tag</ETag></Part></CompleteMultipartUpload>" "$bucket/parts?uploadId=$upload"
    is_since 0.3.0 || return 0

    # Records go into pages once those with keys of their own have 8 MiB, and stay there when the others are deleted.
    local -r padding="content-disposition: $(printf '%06000d' 0)"
    s3 -X PUT -d filler -H "$padding" "$bucket/filler[1-1400]"
    s3 -X PUT -d 'an object in a page' -H "$padding" -H 'x-amz-tagging: shelf=top' "$bucket/paged[1-3]"
    s3 -X DELETE "$bucket/filler[1-1400]"
    touch tags
}

fill_project() {
    printf 'version: 0.1\nstorage: {filesystem: {rootdirectory: %s}}\nhttp: {addr: "127.0.0.1:5000"}\n' "$scratch/registry" >"$scratch/registry.yml"
    docker-registry serve "$scratch/registry.yml" >"$scratch/registry.log" 2>&1 &
    registry=$!
    retry skopeo copy -q --dest-tls-verify=false oci:image docker://127.0.0.1:5000/wait:1
    mkdir -p blog/uploads
    echo 'an upload' >blog/uploads/note
    echo 'a setting' >blog/web.conf
    echo 'DB_PASSWORD=pear' >blog/.env
    cat >blog/compose.yaml <<'YAML'
services:
  db:
    image: 127.0.0.1:5000/wait:1
    environment: {DB_PASSWORD: "${DB_PASSWORD}"}
    volumes: ["data:/data", "/seed"]
    x-crux: ['snapshot every "0 0 29 2 *" keep 3']
  migrate:
    image: 127.0.0.1:5000/wait:1
    command: [once]
  web:
    image: 127.0.0.1:5000/wait:1
    environment: {DB_PASSWORD: "${DB_PASSWORD}"}
    volumes: ["./uploads:/uploads", "./web.conf:/etc/web.conf:ro"]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes:
  data:
YAML
    crux apply blog/compose.yaml --wait
    write_inside blog-db /data/note 'a row'
}

fill_certificates() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 \
        -subj /CN=own.example -addext subjectAltName=DNS:own.example -keyout own.key -out own.pem
    crux ingress cert put own.pem --key own.key
    cat >front.khan <<'KHAN'
ingress on name == "node1"
run front1 {
  exec "/bin/sleep" "7500"
  port http
  route "shop.internal" to http
  route "own.example" to http
}
KHAN
    crux apply front.khan --wait
    retry served_certificate shop.internal
}

# Two revisions of a project whose services share a named volume, with a shipped file, a shipped secret and a large folder.
fill_revisions() {
    mkdir -p wiki/site
    echo 'the first setting' >wiki/app.conf
    echo 'a token' >wiki/token
    chmod 600 wiki/token
    echo 'a page' >wiki/site/page
    head -c 2M /dev/zero >wiki/site/padding
    echo 'APP_PASSWORD=plum' >wiki/.env
    cat >wiki/compose.yaml <<'YAML'
services:
  app:
    image: 127.0.0.1:5000/wait:1
    restart: always
    environment: {APP_PASSWORD: "${APP_PASSWORD}"}
    volumes: ["media:/data", "./app.conf:/etc/app.conf:ro", "./token:/etc/token:ro", "./site:/site:ro"]
    deploy: {update_config: {monitor: 1s}}
  reader:
    image: 127.0.0.1:5000/wait:1
    volumes: ["media:/data:ro"]
    cpus: 0.1
volumes:
  media:
YAML
    crux apply wiki/compose.yaml --wait
    # The container's own mount maps the owners, and has none for the machine's root.
    local -r volume=state/launcher/volumes/wiki.0/media
    echo 'a picture' >$volume/note
    chown --reference $volume $volume/note
    echo 'the second setting' >wiki/app.conf
    echo 'APP_PASSWORD=quince' >wiki/.env
    crux apply wiki/compose.yaml --wait
}

# A service with guards, and one that sleeps.
fill_routes() {
    echo "ann:$(openssl passwd -apr1 sesame)" | crux secret set guarded1 users
    cat >doors.khan <<'KHAN'
run guarded1 {
  exec "/usr/bin/python3" "-m" "http.server" "${port.http}"
  file "index.html" = "behind a guard"
  port http
  check tcp on http
  route "http://guarded.internal" to http { password "${secret.users}" }
  route "http://closed.internal" to http { allow "192.0.2.1" }
}
run sleeper1 {
  exec "/usr/bin/python3" "-m" "http.server" "${port.http}"
  file "index.html" = "awake"
  port http
  route "http://sleeper.internal" to http
  sleep after 2s
}
KHAN
    crux apply doors.khan --wait
    retry has_count sleeper1
}

has_count() { crux info list crux/placement/counts/ | grep -q "$1"; }

has_archive() { compgen -G "state/flock/tests/lab/logs/$1/*.zst"; }

# Nothing listens at the receiver's address.
fill_alerts_and_logs() {
    crux alert add hook http://127.0.0.1:9/hook --kind backup
    echo 'once talker1 { exec "/bin/echo" "a line to keep" }' >talker.khan
    crux apply talker.khan --wait
    crux delete talker --wait
    retry has_archive talker1
}

fill_backups() {
    crux info backup info.backup
    is_since 0.3.0 || return 0
    mkdir repository
    crux backup target set /mnt/repository --every '0 0 29 2 *'
    crux backup now
}

fill() {
    retry crux flock seal --solo
    retry crux lists
    make_image
    fill_records
    fill_services
    fill_jobs
    fill_horde
    fill_objects
    if is_since 0.3.0; then
        fill_project
        fill_certificates
    fi
    if is_since 0.4.0; then
        fill_revisions
        fill_routes
        fill_alerts_and_logs
    fi
    fill_backups
}
