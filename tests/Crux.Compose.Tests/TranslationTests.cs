using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class TranslationTests
{
    [Fact]
    public void A_project_becomes_a_list_in_the_order_of_its_file()
    {
        var translation = Translate(
            """
            services:
              web:
                image: registry.example/shop:2
                restart: unless-stopped
                ports: ["8080:80"]
                depends_on: {migrate: {condition: service_completed_successfully}}
                logging: {driver: local}
              migrate:
                image: registry.example/shop:2
                command: manage migrate --all
                depends_on: {db: {condition: service_healthy}}
              db:
                image: registry.example/postgres:17
                environment: {POSTGRES_PASSWORD: "${DB_PASSWORD}"}
                volumes: ["data:/var/lib/db"]
                healthcheck: {test: pg_isready, interval: 5s}
            volumes: {data: }
            """,
            (".env", "DB_PASSWORD=pear")
        );

        Assert.Equal(
            """
            # From compose.yaml. Keep it in that folder as shop.khan.
            # Project: shop
            # Variables: DB_PASSWORD

            volume data

            run shop-web after shop-migrate {
              image "registry.example/shop:2"
              like docker
              network private
              host "web"
              join default as web
              port tcp80 = 80 publish 8080 ipv6
              ports all
              init off
              # 'logging' is ignored: Crux keeps the output itself, and 'crux logs' shows it.
            }

            once shop-migrate after shop-db {
              image "registry.example/shop:2"
              like docker
              args "manage" "migrate" "--all"
              network private
              host "migrate"
              join default
              init off
              rerun on change
            }

            run shop-db {
              image "registry.example/postgres:17"
              like docker
              network private
              host "db"
              join default as db
              ports all
              env POSTGRES_PASSWORD = "${secret.POSTGRES_PASSWORD}"
              mount data at "/var/lib/db" from image
              init off
              check exec "/bin/sh" "-c" "pg_isready" every 5s timeout 30s failures 3
              restart on-failure by default # it serves
            }

            """,
            translation.Text
        );
        Assert.Equal(
            [("shop-db", "POSTGRES_PASSWORD", "pear")],
            translation.Secrets.Select(it => (it.Api, it.Key, it.Value))
        );
        Assert.Equal(translation.Text, KhanFormatter.Format(translation.Text));
        Assert.Equal((new Place($"{Folder}/compose.yaml", 5), "web"), translation.Origins[12]);
    }

    [Theory]
    [InlineData("ports: ['127.0.0.1:81:80']", "port tcp80 = 80 publish 81 on 127.0.0.1")]
    [InlineData("ports: ['9000-9009:7000-7009/udp']", "port udp7000 = 7000-7009 udp publish 9000-9009 ipv6")]
    [InlineData("ports: [80]", "port tcp80 = 80 publish ipv6")]
    [InlineData("ports: ['80:80', '8080:80']", "port tcp80b = 80 publish 8080 ipv6")]
    [InlineData(
        "ports: [{target: 53, published: 5353, protocol: udp, mode: host}]",
        "port udp53 = 53 udp publish 5353 ipv6"
    )]
    [InlineData("expose: [9000]", "port tcp9000 = 9000")]
    [InlineData("entrypoint: /run.sh -v\ncommand: [a b]", "entrypoint \"/run.sh\" \"-v\"")]
    [InlineData("entrypoint: /run.sh -v\ncommand: [a b]", "args \"a b\"")]
    [InlineData("entrypoint: ''\ncommand: serve", "exec \"serve\"")]
    [InlineData("user: 1000:1000", "user \"1000:1000\"")]
    [InlineData("working_dir: /srv", "workdir \"/srv\"")]
    [InlineData("hostname: Front", "hostname \"Front\"")]
    [InlineData("extra_hosts: ['nas:10.0.0.9']", "host \"nas\" = \"10.0.0.9\"")]
    [InlineData("network_mode: none", "outbound off")]
    [InlineData("restart: 'no'", "restart never")]
    [InlineData("stop_signal: SIGRTMIN+3", "stop signal 37")]
    [InlineData("stop_signal: sigpwr", "stop signal PWR")]
    [InlineData("network_mode: host", "stop-first")]
    [InlineData("stop_signal: SIGINT\nstop_grace_period: 1m30s", "stop signal INT within 90s")]
    [InlineData(
        "healthcheck: {test: [CMD, ok, -q], timeout: 2s, retries: 9}",
        "check exec \"ok\" \"-q\" every 30s timeout 2s failures 9"
    )]
    [InlineData("healthcheck: {disable: true}", "check none")]
    [InlineData("tmpfs: /tmp:size=64m", "tmpfs \"/tmp\" 64MiB noexec")]
    [InlineData("shm_size: 1gb", "shm 1GiB")]
    [InlineData("init: true", "init on")]
    [InlineData("ulimits: {nofile: {soft: 1024, hard: 4096}}", "ulimit nofile 1024 hard 4096")]
    [InlineData("ulimits: {memlock: -1}", "ulimit memlock unlimited")]
    [InlineData("security_opt: ['seccomp:unconfined']", "seccomp off")]
    [InlineData("security_opt: ['no-new-privileges:true']", "file-capabilities off")]
    [InlineData("mem_limit: 512m", "memory 512MiB")]
    [InlineData("deploy: {resources: {limits: {cpus: '0.5'}}}", "cpu 0.5")]
    [InlineData("deploy: {update_config: {parallelism: 2, delay: 10s}}", "update 2 for 10s")]
    [InlineData(
        "deploy: {replicas: 3, placement: {max_replicas_per_node: 1, constraints: [node.labels.zone == a]}}",
        "run shop-web x3 where zone == \"a\" apart node"
    )]
    [InlineData("deploy: {mode: global}\nplatform: linux/arm64", "run shop-web on arch == \"arm64\"")]
    [InlineData("x-crux: [apart rack, restart unhealthy for 30s]", "run shop-web apart rack")]
    [InlineData("x-crux: restart never", "restart never")]
    [InlineData(
        "expose: [3000]\nlabels: ['traefik.http.routers.a.rule=Host(`shop.example`) && PathPrefix(`/api`)']",
        "route \"shop.example/api\" to tcp3000"
    )]
    [InlineData(
        "labels: {traefik.http.routers.a.rule: 'Host(`a.example`) || Host(`b.example`)', traefik.http.routers.a.entrypoints: web, "
            + "traefik.http.services.s.loadbalancer.server.port: 81}",
        "route \"http://b.example\" to tcp81"
    )]
    [InlineData(
        "labels: {caddy: shop.example, caddy.reverse_proxy: '{{upstreams 8080}}'}",
        "route \"shop.example\" to tcp8080"
    )]
    public void A_key_becomes_a_line(string keys, string line) => TranslateWeb(keys).Has(line);

    [Theory]
    [InlineData("volumes: ['/srv/films:/films:ro']", "mount \"/srv/films\" read-only")]
    [InlineData("devices: [/dev/dri]", "device \"/dev/dri\"")]
    [InlineData("cap_add: [CHOWN, NET_ADMIN]", "capability NET_ADMIN")]
    public void What_needs_consent_is_translated_and_names_the_line_for_the_node(string keys, string grant)
    {
        var translation = TranslateWeb(keys).Has();
        Assert.EndsWith($"/etc/crux/consent: {grant}", Assert.Single(translation.Messages).Text);
    }

    [Theory]
    [InlineData("privileged: true", "Name what the program needs")]
    [InlineData("volumes: ['/var/run/docker.sock:/var/run/docker.sock']", "no Docker socket")]
    [InlineData("ipc: host", "its own namespaces")]
    [InlineData("enviroment: {A: b}", "Did you mean 'environment'?")]
    [InlineData("healthcheck: {test: ok, intervall: 1s}", "Did you mean 'interval'?")]
    [InlineData("ports: ['http:80']", "is not a port")]
    [InlineData("ports: ['1000-9000:1000-9000']", "at most 256 ports")]
    [InlineData("ports: 80", "must be a list")]
    [InlineData("stop_signal: SIGSTOP", "a signal that ends a program")]
    [InlineData("dns: dns.example", "a list of addresses")]
    [InlineData("sysctls: [net.core.somaxconn]", "has no value")]
    [InlineData("mem_limit: lots", "must be a size")]
    [InlineData("depends_on: [db]", "no service of the project")]
    [InlineData("networks: [back]", "declares no network")]
    [InlineData("volumes: ['data:/data']", "declares no volume")]
    [InlineData("user: 'a b'", "is not a user")]
    [InlineData("command: ${MODE:?choose one}", "MODE needs a value (choose one)")]
    [InlineData("env_file: absent.env", "can't be read")]
    [InlineData(
        "labels: {traefik.http.routers.a.rule: Host(`a.example`), traefik.http.routers.a.middlewares: login@file}",
        "might expose"
    )]
    [InlineData(
        "labels: {traefik.http.routers.a.rule: '(Host(`a.example`) || Host(`b.example`)) && PathPrefix(`/p`)'}",
        "a host and a path prefix"
    )]
    [InlineData("labels: {caddy: a.example, caddy.basic_auth: x}", "has no counterpart")]
    public void A_refusal_has_its_line_and_its_reason(string keys, string words)
    {
        var translation = TranslateWeb(keys).Says(MessageKind.Error, words);
        Assert.Equal(("", 4), (translation.Text, Assert.Single(translation.Messages).Place.Line));
    }

    [Theory]
    [InlineData("dns: 172.30.0.53")]
    [InlineData("extra_hosts: ['names:172.30.0.53']")]
    public void What_names_the_fixed_address_of_another_service_is_refused(string keys) =>
        Translate(
                "services:\n  web: {image: a, "
                    + keys
                    + "}\n  unbound: {image: b, networks: {default: {ipv4_address: 172.30.0.53}}}"
            )
            .Says(MessageKind.Error, "the fixed address of 'unbound'");

    [Fact]
    public void All_problems_come_at_once_with_the_names_of_their_services()
    {
        var translation = Translate(
            "services:\n  my_web:\n    image: a\n    privileged: true\n    ports: [x]\n  db:\n    image: b\n    user: 'a b'\nvolums: {}"
        );
        Assert.Equal(
            [(4, "my_web"), (5, "my_web"), (8, "db"), (9, "")],
            translation.Messages.Select(it => (it.Place.Line, it.Service))
        );
    }

    [Theory]
    [InlineData("attach: true")]
    [InlineData("cpu_shares: 512")]
    [InlineData("security_opt: ['systempaths=unconfined']")]
    [InlineData("labels: {team: a}")]
    [InlineData("networks: {default: {ipv4_address: 10.0.0.5}}")]
    [InlineData("environment: {VERSION: 1.10}")]
    public void What_is_ignored_or_changed_gets_a_note_and_a_comment(string keys)
    {
        var translation = TranslateWeb(keys).Has();
        var note = Assert.Single(translation.Messages);
        Assert.Equal(MessageKind.Note, note.Kind);
        Assert.Contains($"# {note.Text[..20]}", translation.Text);
    }

    [Fact]
    public void Services_know_all_names_of_their_own_networks_and_no_others()
    {
        var list = KhanList.Read(
            Translate(
                """
                services:
                  proxy: {image: a, networks: [front], links: ["app:upstream"]}
                  app: {image: a, networks: {front: , back: {aliases: [api]}}}
                  db_1: {image: a, container_name: shop.db, networks: [back]}
                networks: {front: , back: {internal: true}}
                """
            ).Text
        );
        var networks = list.Services.ToDictionary(service => service.Name, service => service.Program.Network);
        var names = list.Services.ToDictionary(service => service.Name, list.Networks.NamesOf);

        Assert.Equal([("shop-app", "upstream"), ("shop-proxy", "proxy"), ("shop-app", "app")], names["shop-proxy"]);
        Assert.Equal(
            [
                ("shop-app", "app"),
                ("shop-app", "api"),
                ("shop-proxy", "proxy"),
                ("shop-db-1", "db_1"),
                ("shop-db-1", "shop.db"),
            ],
            names["shop-app"]
        );
        Assert.Equal(
            [("shop-db-1", "db_1"), ("shop-db-1", "shop.db"), ("shop-app", "app"), ("shop-app", "api")],
            names["shop-db-1"]
        );
        Assert.Equal(["shop-db-1"], networks.Where(it => it.Value.IsOutboundOff).Select(it => it.Key));
    }

    [Theory]
    [InlineData("blog", "run blog-db")]
    [InlineData("2nd_Shop", "run app-2nd-shop-db")]
    public void The_project_is_part_of_each_name(string name, string head) =>
        Translate($"name: {name}\nservices: {{db: {{image: a}}}}").Has(head);

    [Fact]
    public void A_service_in_the_network_of_another_runs_beside_it() =>
        Translate("services: {app: {image: a, network_mode: 'service:vpn'}, vpn: {image: b}}")
            .Has("run shop-app beside shop-vpn", "run shop-vpn");

    [Fact]
    public void A_build_keeps_secret_arguments_off_the_command_line()
    {
        var translation = TranslateWeb(
            "build: {context: app, target: prod, args: [MODE=fast, NPM_TOKEN]}",
            (".env", "NPM_TOKEN=plum")
        );
        var build = Assert.Single(translation.Has("image \"./shop-web.image.tar\"").Builds);

        string[] options =
        [
            "--tag=localhost/shop-web",
            "--build-arg=MODE=fast",
            "--build-arg=NPM_TOKEN",
            "--target=prod",
            "--tag=web",
        ];
        Assert.Equal([.. options, $"{Folder}/app"], build.Arguments);
        Assert.Equal("plum", Assert.Single(build.Variables).Value);
    }
}
