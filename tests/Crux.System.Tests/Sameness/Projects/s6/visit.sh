# s6 must start the server again, while the container stays.
before=$(s6-svstat -p /run/service/redis)
s6-svc -wr -T 10000 -t /run/service/redis
[ "$(s6-svstat -p /run/service/redis)" != "$before" ]
for try in $(seq 50); do
    [ "$(redis-cli ping 2>&1)" != PONG ] || break
    sleep 0.1
done
redis-cli sadd visits "$1" >/dev/null
redis-cli sort visits alpha | xargs
stat -c '%n %u %a' /config/appendonlydir
