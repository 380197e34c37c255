echo DB_PASSWORD=pear >.env
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout server.key -out server.crt
chown 999:999 server.key
chmod 600 server.key
