# The project of daily.sh.
name: daily

x-box: &box
  image: 127.0.0.1:5000/daily:1
  stop_grace_period: 1s

services:
  web:
    <<: *box
    user: app
    group_add: ["99"]
    command: sh -c 'echo "$$HOSTNAME" >/data/host; httpd -f -p 8080 -h /data'
    ports: ["8080:8080"]
    environment: {PASSWORD: "${PASSWORD}"}
    volumes: ["data:/data"]

  bare:
    image: 127.0.0.1:5000/bare:1
    stop_grace_period: 1s

  wrapped:
    <<: *box
    entrypoint: [busybox, env, WRAPPED=by compose]
    command: [busybox, sleep, "7000"]

  replaced:
    <<: *box
    entrypoint: []
    command: [busybox, sleep, "7000"]

volumes:
  data:
