# Docker and Crux run this file as it is. Every key that Crux accepts is in it.
name: same

x-probe: &probe
  image: 127.0.0.1:5000/probe:1

services:
  plain:
    <<: *probe
    environment:
      LOOK: /odd
      PING: 10.77.0.3
      CALL: 10.77.0.3 own-machine
      LOOK_UP: neighbour.example
    extra_hosts: ["own-machine=${NODE}"]

  # The image has its own user, directory, variables, arguments, volume and health check.
  settings:
    image: 127.0.0.1:5000/settings:1
    platform: ""
    environment:
      LOOK: /of-image
      REPLACED: by the file
      REMOVED:
    healthcheck: {interval: 1s, timeout: 3m, retries: 5}

  process:
    <<: *probe
    user: "1234:2345"
    group_add: [extra, "4321"]
    working_dir: /made/up
    entrypoint: [/bin/calls, start, from the entry point]
    command: --requirepass ${PASSWORD} "two words" '' $$HOME
    hostname: custom
    domainname: example.org
    container_name: named
    init: true
    env_file: more.env
    environment:
      - EMPTY=
      - SPACES=  two  words
      - FROM_DOT_ENV=${PASSWORD}
      - dotted.name=1
      - LOOK=/made/up
    cap_add: [NET_ADMIN]
    labels: {purpose: test}
    label_file: labels
    annotations: {purpose: test}
    logging: {driver: json-file, options: {max-size: 1m}}
    pull_policy: missing
    attach: false
    develop: {watch: [{path: ./folder, action: sync, target: /folder}]}

  locked:
    <<: *probe
    user: app
    read_only: true
    cap_drop: [ALL]
    security_opt: [no-new-privileges:true]
    tmpfs:
      - /tmp
      - /filled
      - /run/app:size=4m,mode=0700,uid=70,gid=71,exec
    volumes:
      - {type: tmpfs, target: /long, tmpfs: {size: 2m, mode: 0o750}}
    environment: {LOOK: /tmp /filled /run/app /long, LOOK_UP: neighbour.example, CALL: 10.77.0.3}
    networks: [inner]
    ipc: private
    cgroup: private
    runtime: runc
    isolation: default
    privileged: false

  limited:
    <<: *probe
    mem_limit: 128m
    cpus: 0.5
    pids_limit: 100
    shm_size: 16m
    ulimits:
      nproc: 4000
      nofile: {soft: 1000, hard: 2000}
      core: 0
      rtprio: 0
      rttime: 1000000
    cap_drop: [NET_RAW, MKNOD, CHOWN]
    sysctls:
      net.core.somaxconn: 1000
      net.ipv4.ip_forward: 1
      net.ipv4.tcp_keepalive_time: 60
      net.ipv4.ip_local_port_range: 20000 30000
      net.ipv4.ip_unprivileged_port_start: 1024
      kernel.shmmax: 100000000
      kernel.sem: 250 32000 100 128
      fs.mqueue.msg_max: 20
    environment:
      SYSCTLS: >-
        net.core.somaxconn net.ipv4.ip_forward net.ipv4.tcp_keepalive_time net.ipv4.ip_local_port_range
        kernel.shmmax kernel.sem fs.mqueue.msg_max

  weighted:
    <<: *probe
    cpu_period: 100000
    cpu_quota: 75000
    cpu_shares: 512
    cpu_count: 0
    cpu_percent: 0
    cpu_rt_period: 0
    cpu_rt_runtime: 0
    mem_reservation: 32m
    memswap_limit: 512m
    mem_swappiness: 10
    oom_score_adj: 100
    oom_kill_disable: false
    blkio_config: {}
    scale: 1
    deploy:
      resources: {limits: {memory: 256m, pids: 200}}

  storage:
    <<: *probe
    volumes:
      - open:/open
      - filled:/filled
      - owned:/owned
      - fresh:/fresh
      - {type: volume, source: blank, target: /hidden, volume: {nocopy: true}}
      - ./index.js:/app/index.js
      - ./theirs.conf:/etc/theirs.conf:ro
      - ./start.sh:/app/start.sh:ro
      - ./folder:/etc/folder:ro
      - ./keys/own.key:/keys/own.key:ro
      - ./keys/group.key:/keys/group.key:ro
      - ${MOUNTS}/data:/data
      - ${MOUNTS}/films:/films:ro
      - /etc/localtime:/etc/localtime:ro
    devices: [/dev/zero:/dev/given]
    secrets: [token, {source: key, target: /keys/secret.key}]
    configs: [{source: text, target: /etc/text}, page]
    environment:
      LOOK: >-
        /open /filled /owned /fresh /hidden /app/index.js /app/start.sh /etc/theirs.conf /etc/folder /keys/own.key /keys/group.key
        /keys/secret.key /data /films /etc/localtime /run/secrets/token /etc/text /page

  borrower:
    <<: *probe
    user: app
    volumes_from: [lender:ro]
    volumes: ["./keys/own.key:/keys/own.key:ro", "./keys/root.key:/keys/root.key:ro", "mine:/fresh"]
    environment: {LOOK: /owned /fresh /keys/own.key /keys/root.key}

  lender:
    extends: {service: plain}
    volumes: ["lent:/owned"]
    environment: {LOOK: /owned, PING: "", CALL: "", LOOK_UP: ""}

  network:
    <<: *probe
    dns: [10.77.0.3]
    dns_search: [example]
    dns_opt: [timeout:2]
    extra_hosts: ["other=192.0.2.7", "six=2001:db8::7", "host.docker.internal:host-gateway"]
    mac_address: 02:00:00:00:00:07
    ports: ["8081:80"]
    expose: ["81"]
    links: [plain]
    depends_on:
      settings: {condition: service_healthy}
    environment:
      NAMES: other six
      LOOK_UP: special.example
      CALL: host.docker.internal

  beside:
    <<: *probe
    network_mode: service:network

  alone:
    <<: *probe
    network_mode: none
    stdin_open: true
    environment: {CALL: 10.77.0.3, LOOK_UP: neighbour.example}
    security_opt: [seccomp:unconfined]

  terminal:
    <<: *probe
    tty: true
    stdin_open: true

  exporter:
    <<: *probe
    network_mode: host
    pid: host
    hostname: chosen
    dns: 10.77.0.3
    extra_hosts: ["other=192.0.2.7"]
    volumes: ["/:/host:ro,rslave", "/proc:/host-proc:ro", "/sys:/host-sys:ro"]
    environment:
      ON_HOST_NETWORK: "1"
      LISTEN: "9100"
      VERSION: ${VERSION}
      NAMES: other
      LOOK_UP: special.example
      LOOK: /host/etc/passwd /host-sys/kernel/mm/transparent_hugepage/enabled

  life:
    image: 127.0.0.1:5000/life:1
    restart: always
    stop_signal: SIGRTMIN+3
    stop_grace_period: 5s
    tmpfs: [/memory]
    volumes: ["named:/named", /anonymous]
    environment: {VERSION: "${VERSION}"}
    healthcheck:
      test: /probe exec >/named/check.new && mv /named/check.new /named/check
      interval: 1s
      timeout: 2m
      start_period: 10m

  # It has no 'restart', and the image's stop signal.
  unwatched:
    image: 127.0.0.1:5000/life:1
    volumes: ["other:/named"]
    environment: {VERSION: "${VERSION}"}
    depends_on:
      job: {condition: service_completed_successfully}

  job:
    <<: *probe
    entrypoint: []
    command: [/bin/sh, -c, echo ran]

  # These five call each other. None declares a port.
  client:
    <<: *probe
    entrypoint: [/bin/peers, serve, client]
    links: ["server:linked"]

  # As the members of a cluster do, it and the next are healthy only once they have reached each other.
  server:
    <<: *probe
    entrypoint: [/bin/peers, serve, server]
    container_name: container
    hostname: chosen
    networks:
      default: {aliases: [alias]}
    healthcheck: {test: peer call sick 8000, interval: 1s, timeout: 1m, start_period: 10m}

  sick:
    <<: *probe
    entrypoint: [/bin/peers, serve, sick]
    networks: [default, back]
    healthcheck:
      test: test ! -e /sick && peer call server 8000
      interval: 1s
      timeout: 1m
      retries: 1
      start_period: 10m

  pool:
    <<: *probe
    entrypoint: [/bin/peers, serve, pool]
    deploy: {replicas: 2}

  stranger:
    <<: *probe
    entrypoint: [/bin/peers, serve, stranger]
    networks: [back]

  unused:
    <<: *probe
    profiles: [other]
    pull_refresh_after: 1h

networks:
  inner: {internal: true}
  back: {}

volumes: {open: {}, filled: {}, owned: {}, fresh: {}, blank: {}, lent: {}, mine: {}, named: {}, other: {}}

secrets:
  token: {environment: PASSWORD}
  key: {file: ./keys/own.key}

configs:
  text: {content: "one line\n"}
  page: {file: ./index.js}
