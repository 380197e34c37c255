echo REDIS_PASSWORD=pear >.env
