name: habits
services:
  db:
    image: postgres:15
    command: sh -c 'until [ -e /dev/shm/go ]; do sleep 0.2; done; exec httpd -f -p 5432 -h /etc'
    stop_signal: SIGKILL
  migrate:
    image: postgres:15
    command: sh -c 'until nc db 5432 </dev/null; do echo waiting; sleep 0.3; done; wget -qO- db:5432/group; sleep 1d'
    stop_signal: SIGKILL
  app:
    image: nginx:1.22
    command: sh -c 'hostname >/run/index.html; exec httpd -f -p 8000 -h /run'
    stop_signal: SIGKILL
  nginx:
    image: nginx:1.22
    configs: [{source: site, target: /etc/nginx/conf.d/site.conf}]
    ports: ["8080:80"]
    depends_on: [app]
configs:
  site:
    content: |
      upstream app { server app:8000; }
      server { listen 80; location / { proxy_pass http://app; } }
