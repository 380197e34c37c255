# shellcheck shell=sh
# What tests/freeze-release and FrozenStateTests both run, in /mnt. What 'describe' prints is frozen with each release,
# so a new part of it must be silent unless the release has left a file for it.
export CRUX__OPERATOR_KEY=/mnt/lab.operator no_proxy='*'

crux() { command crux --timeout 60s "$@"; }

retry() {
    for _ in $(seq 200); do
        if "$@" >/dev/null 2>&1; then return; fi
        sleep 0.3
    done
    "$@"
}

# json EXPRESSION COMMAND...: a Python expression of the command's answer, which is 'it'.
json() {
    expression=$1
    shift
    crux "$@" --json 2>/dev/null | python3 -c "import json, sys; it = json.load(sys.stdin); print($expression)"
}

s3() { curl -sSf -K /mnt/s3.curl --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }

pid_of() { json "[one['pid'] for one in it['instances'] if one['state'] == 'serving'][0]" ps "$@"; }

# The folder in /proc of a container's program, which is a descendant of the instance's process.
process_of() {
    pid=$(pid_of "$1")
    while child=$(pgrep --oldest --parent "$pid"); do pid=$child; done
    echo "/proc/$pid"
}

# inside SERVICE FILE...: the password of a container, and its files with their modes.
inside() {
    retry pid_of "$1"
    process=$(process_of "$1")
    echo "$1: $(tr '\0' '\n' <"$process/environ" | grep PASSWORD)"
    shift
    for file in "$@"; do
        # A file of the list is an absolute link.
        path=$process/root$(readlink "$process/root$file" || echo "$file")
        echo "$file $(stat -c %a "$path") $(cat "$path")"
    done
}

served_certificate() { openssl s_client -connect 10.77.0.1:443 -servername "$1" </dev/null 2>/dev/null | openssl x509; }

describe_records() {
    echo '== lists'
    for list in shop jobs; do crux lists "$list"; done
    echo '== rollouts'
    json "sorted((one['to'], one['state']) for one in it['updates'] if one['to'] in ('web1_2', 'flaky1_2'))" update status
    echo '== jobs'
    for job in migrate1 report1; do json "[run['state'] for run in it['jobs'][0]['runs']]" jobs "$job"; done
    echo '== manifests, group info and files'
    crux manifest get vault1 | grep -o 'red\|blue'
    crux manifest get vault1 --at 2 | grep -o 'red\|blue'
    crux info get shop/motd
    crux files get "$(cat file.sum)" --out got >/dev/null
    cat got
    rm got
    echo '== operators and rules'
    json "[(one['name'], one['role']) for one in it['operators']]" operator list
    json "sorted((one['effect'], one['from']) for one in it['rules'] if 'thief' in one['from'])" trust rules
    echo '== hordes'
    crux lists bank --horde bank
    crux plan more-tellers.khan --horde bank 2>&1 | grep -o over-quota | uniq
    json "[(one['name'], one['role']) for one in it['operators']]" horde operator list --horde bank
}

describe_instances() {
    echo '== instances'
    for service in web1 flaky1 vault1; do
        retry pid_of "$service"
        json "sorted({one['instance'] for one in it['instances']})" ps "$service"
    done
    retry pid_of teller1 --horde bank
    json "[one['instance'] for one in it['instances']]" ps teller1 --horde bank
    echo '== volumes and secrets'
    # shellcheck disable=SC2016
    crux exec vault1 -- sh -c 'cd "$DATA"; echo "$PASSWORD"; touch note; stat -c "%N %a %s" note link deep/holes; cat link'
    inside box1 /data/note
}

describe_objects() {
    echo '== S3'
    retry s3 http://127.0.0.1:9000/things
    for key in $(s3 'http://127.0.0.1:9000/things?list-type=2' | grep -oP '<Key>\K[^<]*'); do
        echo "$key: $(s3 "http://127.0.0.1:9000/things/$key")"
        s3 -I "http://127.0.0.1:9000/things/$key" | tr -d '\r' | grep -i '^etag\|^x-amz-meta\|^content-type' | sort
    done
    crux info list crux/s3/ | grep -o 'crux/s3/v./\(objects\|pages\)' | uniq -c
    [ ! -e tags ] || s3 'http://127.0.0.1:9000/things/paged1?tagging=' | grep -o '<Tag>.*</Tag>'
}

describe_project() {
    echo '== Compose'
    crux lists blog
    inside blog-db /data/note /seed/note
    inside blog-web /uploads/note /etc/web.conf
    json "[run['state'] for run in it['jobs'][0]['runs']]" jobs blog-migrate
}

describe_certificates() {
    echo '== certificates'
    crux ingress ca | tee flock.pem
    retry served_certificate shop.internal
    served_certificate shop.internal | openssl verify -no_check_time -verify_hostname shop.internal -CAfile flock.pem
    retry served_certificate own.example
    served_certificate own.example
}

describe_revisions() {
    echo '== revisions, named volumes and shipped files'
    crux history wiki | grep -oE '^Revision [0-9]+|changed wiki-app'
    inside wiki-app /data/note /etc/app.conf /etc/token /site/page
    inside wiki-reader /data/note
    json "sorted(one['id'] for one in it['volumes'] if one['id'].startswith('wiki'))" volume ls
}

page() {
    host=$1
    shift
    curl -s --max-time 30 -H "Host: $host" "$@" http://10.77.0.1/
}

describe_routes() {
    echo '== guards and counts'
    retry page guarded.internal -f -u ann:sesame
    page guarded.internal -u ann:sesame -w '\n'
    page guarded.internal -u ann:wrong -o /dev/null -w '%{http_code}\n'
    page closed.internal -o /dev/null -w '%{http_code}\n'
    retry page sleeper.internal -f
    page sleeper.internal -w '\n'
    echo '== receivers'
    json "[(one['name'], one['type'], one['kinds']) for one in it['receivers']]" alert ls
}

# No backup has these.
describe_node() {
    [ -e talker.khan ] || return 0
    echo '== logs and blocks of addresses'
    crux logs talker1 --all | grep -o 'a line to keep'
    crux info list crux/network/blocks/ | grep -o 'crux/network/blocks/[^ ]*'
}

describe() {
    retry crux lists shop
    describe_instances
    describe_records
    describe_objects
    [ ! -e blog ] || describe_project
    [ ! -e own.pem ] || describe_certificates
    [ ! -e wiki ] || describe_revisions
    [ ! -e doors.khan ] || describe_routes
}
