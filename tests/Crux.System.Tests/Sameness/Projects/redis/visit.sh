redis-cli ping | grep -o NOAUTH
export REDISCLI_AUTH=pear
redis-cli sadd visits "$1" >/dev/null
redis-cli sort visits alpha | xargs
stat -c '%n %u %a' /data/appendonlydir
